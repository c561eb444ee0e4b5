//! The open store of one run, with its connections and handles. Several threads may call it.

use crate::answer::Attempt;
use crate::arguments::Decode;
use crate::error::{misuse, skipped, Result};
use crate::json::{object, Value};
use crate::methods::{verb_of, Methods, Reply};
use crate::watch::Watch;
use crate::{lock, Env};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::sync::{Arc, Mutex, RwLock};
use std::time::Duration;

pub type Opener<'a> = &'a (dyn Fn(&Env) -> Result<Methods> + Sync);
/// For each client that has connected or has been given a token: its latest one. The nodes of a network share them.
pub type Tokens = Arc<Mutex<BTreeMap<String, Option<Value>>>>;
type Registry<K, V> = Mutex<BTreeMap<K, Arc<V>>>;

pub struct Call<'a> {
    pub client: &'a str,
    pub method: &'a str,
    pub arguments: &'a [Value],
    /// Null, a namespace, or the number of a handle.
    pub on: &'a Value,
    pub handle: i64,
    /// Only on a node, where the call may finish later.
    pub attempt: Option<&'a Attempt>,
}

impl<'a> Decode<'a> for Call<'a> {
    fn decode(call: &'a Value) -> Self {
        let (client, method) = (call.at(0).text(), call.at(1).text());
        Call { client, method, arguments: call.at(3).items(), on: call.at(4), handle: call.at(5).int(), attempt: None }
    }
}

#[derive(Default)]
struct Connection {
    namespaces: BTreeMap<String, Arc<Methods>>,
    table: Option<Arc<Methods>>,
}

impl Connection {
    fn table_for(&mut self, namespace: &Value) -> Result<Arc<Methods>> {
        let table = self.table.clone().ok_or_else(skipped)?;
        let name = match namespace {
            Value::Text(name) => name,
            _ => return Ok(table),
        };
        if !self.namespaces.contains_key(name) {
            self.namespaces.insert(name.clone(), table.open("namespace", std::slice::from_ref(namespace))?.into());
        }
        Ok(Arc::clone(&self.namespaces[name]))
    }

    fn close(&mut self, keep_token: impl FnOnce(Value)) -> Result {
        self.namespaces.clear();
        let table = self.table.take().unwrap_or_default();
        if table.has("token") {
            keep_token(table.value("token", &[])?);
        }
        table.release()
    }
}

/// A snapshot, cursor or transaction.
struct Handle {
    table: Option<Methods>,
    has_position: bool,
}

impl Handle {
    fn call(&mut self, call: &Call, store: &Store) -> Result<Value> {
        match call.method {
            "close" | "rollback" => self.table.take().ok_or_else(skipped)?.release().map(Value::from),
            method if matches!(verb_of(method), "commit" | "rollback") => {
                self.table.take().ok_or_else(skipped)?.value(method, &[])
            }
            "invariant.$ways" => self.table.as_ref().map(Methods::verbs).ok_or_else(skipped),
            method if matches!(verb_of(method), "next" | "prev") && !self.has_position => Err(skipped()),
            method => {
                let table = self.table.as_ref().filter(|table| table.has(method)).ok_or_else(skipped)?;
                let result = table.start(method, call.arguments, call.attempt).and_then(|reply| store.keep(call, reply));
                self.has_position = matches!(result, Ok(Value::List(_)));
                result
            }
        }
    }
}

pub struct Store<'a> {
    pub env: Env,
    pub contract: Value,
    pub connects: bool,
    pub overlaps: bool,
    pub is_timed: bool,
    open: Opener<'a>,
    /// Every call but `reopen` holds it for reading.
    reopening: RwLock<()>,
    root: Mutex<Connection>,
    /// By `close_while_busy`.
    is_closed: AtomicBool,
    clients: Registry<String, Mutex<Connection>>,
    tokens: Tokens,
    /// With the client of each.
    handles: Registry<i64, (String, Mutex<Handle>)>,
    receipts: Mutex<BTreeMap<i64, Value>>,
    /// They outlast a reopening, to be resumed.
    watches: Registry<i64, Watch>,
}

impl<'a> Store<'a> {
    pub fn new(open: Opener<'a>, env: Env) -> Result<Self> {
        Ok(Self::of(open(&env)?.into(), open, env, Tokens::default()))
    }

    pub fn of(table: Arc<Methods>, open: Opener<'a>, env: Env, tokens: Tokens) -> Self {
        let connects = table.has("connect") || table.has("connectWithToken");
        Self {
            env,
            contract: object! {}.merged(table.contract.clone()),
            connects,
            overlaps: connects || table.is_shared,
            is_timed: table.has("putExpiring") || table.has("expire") || table.contract["ttl_ms"].int() > 0,
            open,
            reopening: RwLock::default(),
            root: Mutex::new(Connection { table: Some(table), ..Connection::default() }),
            is_closed: AtomicBool::new(false),
            clients: Mutex::default(),
            tokens,
            handles: Mutex::default(),
            receipts: Mutex::default(),
            watches: Mutex::default(),
        }
    }

    /// It is empty after a failed reopening.
    pub fn table(&self) -> Arc<Methods> {
        lock(&self.root).table.clone().unwrap_or_default()
    }

    pub fn call(&self, call: &Call) -> Result<Value> {
        if call.method == "reopen" {
            let _alone = self.reopening.write();
            self.close()?;
            lock(&self.root).table = Some((self.open)(&self.env)?.into());
            return Ok(Value::Null);
        }
        let _open = self.reopening.read();
        match verb_of(call.method) {
            _ if matches!(call.on, Value::Number(_)) => self.call_numbered(call, call.on.int()),
            _ if call.method == "invariant.$ways" => Ok(self.table_for(call.client, call.on)?.verbs()),
            "wait" => {
                self.env.wait(Duration::decode(&call.arguments[0]));
                Ok(Value::Null)
            }
            "reconnect" => self.reconnect(call.client, call.arguments[0].text()).map(Value::from),
            "close" if call.method == "close.store" => self.close().map(Value::from),
            "close" => self.close_while_busy(call.method).map(Value::from),
            "generate" => self.table().value(call.method, call.arguments),
            "watch" | "watchPrefix" | "subscribe" => self.add_watch(call).map(Value::from),
            _ => self.keep(call, self.table_for(call.client, call.on)?.start(call.method, call.arguments, call.attempt)?),
        }
    }

    /// Calls only the store's own `close`, and leaves the rest to the next reopening.
    fn close_while_busy(&self, method: &str) -> Result {
        let table = self.table();
        let is_wanted = method == "close.whileBusy" && self.contract["concurrent_close"].is_true() && table.has("close");
        if !is_wanted || self.is_closed.swap(true, SeqCst) {
            return Err(skipped());
        }
        table.release()
    }

    /// The result of a call that was `Pending`.
    pub fn finish(&self, call: &Call, reply: Reply) -> Result<Value> {
        if !matches!(call.on, Value::Number(_)) || matches!(reply, Reply::Table(_)) {
            return self.keep(call, reply);
        }
        if let Some(entry) = lock(&self.handles).get(&call.on.int()) {
            lock(&entry.1).has_position = matches!(reply, Reply::Value(Value::List(_)));
        }
        reply.into_value()
    }

    /// Keeps the handle or receipt that the call returns.
    fn keep(&self, call: &Call, reply: Reply) -> Result<Value> {
        let verb = verb_of(call.method);
        match reply {
            Reply::Value(results) if verb == "transact" && results.items().len() != call.arguments[0].items().len() => {
                misuse("transact has to return a result for each step")
            }
            Reply::Value(Value::Bytes(_)) if verb == "dequeue" && self.table().has("ack") => {
                misuse("ack needs dequeue_with_receipt")
            }
            Reply::Value(value) => Ok(value),
            Reply::Table(made) if verb == "begin" && !(made.has("put") && made.has("commit")) => {
                made.release().and(misuse("begin has to return a table with put and commit"))
            }
            Reply::Table(made) => {
                let handle = Handle { table: Some(made), has_position: verb == "iterate" };
                lock(&self.handles).insert(call.handle, Arc::new((call.client.into(), handle.into())));
                Ok(Value::Null)
            }
            Reply::Message { value, receipt } => {
                lock(&self.receipts).insert(call.handle, receipt);
                Ok(value)
            }
            Reply::Subscribed(_) | Reply::Later => unreachable!("watches go through add_watch, and a pending call is an error"),
        }
    }

    fn call_numbered(&self, call: &Call, number: i64) -> Result<Value> {
        let watch = lock(&self.watches).get(&number).cloned();
        if let Some(watch) = watch {
            return self.call_watch(call, &watch);
        }
        if matches!(verb_of(call.method), "ack" | "nack") {
            let receipt = lock(&self.receipts).remove(&number).ok_or_else(skipped)?;
            return self.table_for(call.client, &Value::Null)?.start(call.method, &[receipt], call.attempt)?.into_value();
        }
        let entry = lock(&self.handles).get(&number).cloned().ok_or_else(skipped)?;
        let mut handle = lock(&entry.1);
        handle.call(call, self)
    }

    fn add_watch(&self, call: &Call) -> Result {
        let watch = Watch::new(call.client, call.method, &call.arguments[0], &self.contract);
        watch.subscribe(&self.table_for(call.client, &Value::Null)?)?;
        let old = lock(&self.watches).insert(call.handle, watch.into());
        old.map_or(Ok(()), |old| old.close())
    }

    fn call_watch(&self, call: &Call, watch: &Watch) -> Result<Value> {
        let table = || self.table_for(&watch.client, &Value::Null);
        match call.method {
            "notifications" => Ok(watch.notifications()),
            "catchUp" => watch.catch_up(&*table()?, &call.arguments[0]),
            "close" => watch.close().map(Value::from),
            "resume" if watch.revision().is_some() => watch.subscribe(&table()?).map(Value::from),
            _ => Err(skipped()),
        }
    }

    fn with_connection<T>(&self, client: &str, action: impl FnOnce(&mut Connection) -> T) -> T {
        let entry = Arc::clone(lock(&self.clients).entry(client.into()).or_default());
        let mut connection = lock(&entry);
        action(&mut connection)
    }

    /// Connects the client and opens the namespace when they are first used.
    fn table_for(&self, client: &str, namespace: &Value) -> Result<Arc<Methods>> {
        if !self.connects {
            return lock(&self.root).table_for(namespace);
        }
        self.with_connection(client, |connection| {
            if connection.table.is_none() {
                let token = lock(&self.tokens).entry(client.into()).or_default().clone();
                let method = if self.table().has("connectWithToken") { "connectWithToken" } else { "connect" };
                connection.table = Some(self.table().open(method, &[client.into(), token.into()])?.into());
            }
            connection.table_for(namespace)
        })
    }

    /// Hands the token of `giver` to the next connection of `client`, and returns whether there is one.
    fn reconnect(&self, client: &str, giver: &str) -> Result<bool> {
        if client != giver && lock(&self.tokens).contains_key(client) {
            return Err(skipped()); // it would lose its own session
        }
        self.disconnect(giver)?;
        let token = lock(&self.tokens).get(giver).cloned().flatten();
        Ok(token.map(|token| self.set_token(client, token)).is_some())
    }

    fn set_token(&self, client: &str, token: Value) {
        lock(&self.tokens).insert(client.into(), Some(token));
    }

    fn close_connection(&self, client: &str) -> Result {
        self.with_connection(client, |connection| connection.close(|token| self.set_token(client, token)))
    }

    pub fn disconnect(&self, client: &str) -> Result {
        self.release_handles(|owner| self.connects && owner == client).and(self.close_connection(client))
    }

    /// Goes on after an error, and returns the first one.
    fn release_handles(&self, is_chosen: impl Fn(&str) -> bool) -> Result {
        let mut result = Ok(());
        for watch in newest_first(&self.watches).iter().filter(|watch| is_chosen(&watch.client)) {
            result = result.and(watch.close());
        }
        for handle in newest_first(&self.handles).iter().filter(|handle| is_chosen(&handle.0)) {
            result = result.and(lock(&handle.1).table.take().unwrap_or_default().release());
        }
        result
    }

    pub fn close(&self) -> Result {
        let mut result = self.release_handles(|_| true);
        let clients = Vec::from_iter(lock(&self.clients).keys().rev().cloned());
        for client in clients {
            result = result.and(self.close_connection(&client));
        }
        lock(&self.receipts).clear();
        if self.is_closed.swap(false, SeqCst) {
            lock(&self.root).table = None;
        }
        result.and(lock(&self.root).close(drop))
    }

    /// Makes a call that the crate itself needs.
    pub fn ask(&self, client: &str, method: &str, arguments: &[Value]) -> Result<Value> {
        self.call(&Call { client, method, arguments, on: &Value::Null, handle: 0, attempt: None })
    }

    /// Removes a key that the crate itself has written, by whichever verb can.
    pub fn remove_key(&self, key: &str) -> Result {
        let steps = &self.contract["steps"];
        let transacts = steps.given().is_none() || steps.items().iter().any(|step| step.text() == "delete");
        let mut verbs = ["delete", "remove", "take", "deleteMany", "batch"].into_iter().chain(transacts.then_some("transact"));
        let verb = verbs.find(|verb| self.table().has(verb));
        let argument = match verb {
            Some("deleteMany") => Value::from_iter([key]),
            Some("batch" | "transact") => Value::from_iter([object! {"op": "delete", "key": key}]),
            _ => key.into(),
        };
        verb.map_or(Ok(()), |verb| self.ask("A", verb, &[argument]).map(drop))
    }
}

/// A copy, so that the registry is not locked while the store is called.
fn newest_first<K, V>(registry: &Registry<K, V>) -> Vec<Arc<V>> {
    lock(registry).values().rev().cloned().collect()
}
