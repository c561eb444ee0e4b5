use crate::byte_keys::key;
use crate::error::{misuse, Result};
use crate::json::{object, Value};
use crate::lock;
use crate::methods::{bytes, verb_of, Methods, Reply, Stop};
use std::collections::HashMap;
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;
use std::{mem, slice, thread};

const PROMISED_LAG_MS: i64 = 2000;
const UNPROMISED_LAG_MS: i64 = 20;
const MAX_EVENTS: usize = 100_000;

/// One notification of a watch.
#[derive(Clone, Copy, Debug)]
pub struct Change<'a> {
    pub key: &'a [u8],
    /// `None` for a delete.
    pub value: Option<&'a [u8]>,
    pub revision: Option<u64>,
}

/// Receives the notifications of one watch, from any thread.
#[derive(Clone)]
pub struct Watcher {
    log: Arc<Mutex<Log>>,
    subscription: usize,
    after: Option<u64>,
    target: Value,
    /// Set if the watch is `readable`. It is weak because the store holds its watchers.
    table: Weak<Methods>,
}

#[derive(Default)]
struct Log {
    unreported: Vec<Value>,
    reported: usize,
    latest: HashMap<Vec<u8>, Value>,
    revision: Option<u64>,
    /// The number of the open or next subscription. The notifications of earlier ones are late.
    subscription: usize,
    ended: HashMap<usize, String>,
    stop: Option<Stop>,
    has_timed_out: bool,
}

impl Watcher {
    /// The revision behind which a resumed watch begins.
    pub fn after(&self) -> Option<u64> {
        self.after
    }

    /// Reports that the store has ended the watch, which then owes nothing more.
    pub fn end(&self, reason: impl ToString) {
        lock(&self.log).ended.insert(self.subscription, reason.to_string());
    }

    /// Reports the next record of a log.
    pub fn deliver(&self, record: impl AsRef<[u8]>) {
        self.notify(&[Change { key: self.target.bytes(), value: Some(record.as_ref()), revision: None }]);
    }

    /// Reports the changes that came in one message.
    pub fn notify(&self, changes: &[Change]) {
        let is_late = lock(&self.log).subscription != self.subscription;
        let reads: Vec<_> = changes.iter().map(|change| if is_late { None } else { self.read(change.key) }).collect();
        let mut log = lock(&self.log);
        assert!(log.unreported.len() < MAX_EVENTS, "the notifications of a watch do not end");
        if log.ended.contains_key(&self.subscription) {
            return;
        }
        for (i, (change, read)) in changes.iter().zip(reads).enumerate() {
            let value = Value::from(change.value.map(bytes));
            if !is_late {
                log.latest.insert(change.key.to_vec(), value.clone());
                log.revision = change.revision.or(log.revision);
            }
            log.unreported.push(object! {
                "key": key(change.key), "value": value, "revision": change.revision, "read": read, "joined": i > 0, "late": is_late
            });
        }
    }

    /// A read that fails says nothing about the version.
    fn read(&self, changed: &[u8]) -> Option<Vec<Value>> {
        self.table.upgrade()?.value("get", &[bytes(changed)]).ok().map(|value| vec![value])
    }
}

/// Records the notifications of a subscription, and of those that resume it.
pub struct Watch {
    pub client: String,
    method: String,
    target: Value,
    contract: Value,
    log: Arc<Mutex<Log>>,
}

impl Watch {
    pub fn new(client: &str, method: &str, target: &Value, contract: &Value) -> Self {
        Self {
            client: client.into(),
            method: method.into(),
            target: target.clone(),
            contract: contract.clone(),
            log: Arc::default(),
        }
    }

    fn is(&self, promise: &str) -> bool {
        self.contract["watch"].items().contains(&promise.into())
    }

    pub fn revision(&self) -> Option<u64> {
        lock(&self.log).revision
    }

    pub fn subscribe(&self, table: &Arc<Methods>) -> Result {
        if self.is("readable") && !table.is_shared {
            return misuse("a readable watch needs Table::shared, because it reads during another call");
        }
        self.close()?;
        let subscription = lock(&self.log).subscription;
        let reads = if self.is("readable") { Arc::downgrade(table) } else { Weak::new() };
        let watcher = Watcher {
            log: Arc::clone(&self.log),
            subscription,
            after: self.revision(),
            target: self.target.clone(),
            table: reads,
        };
        if let Reply::Subscribed(stop) = table.call(&self.method, slice::from_ref(&self.target), Some(watcher))? {
            lock(&self.log).stop = Some(stop);
        }
        Ok(())
    }

    pub fn close(&self) -> Result {
        let stop = lock(&self.log).stop.take();
        stop.map_or(Ok(()), |stop| stop())?;
        lock(&self.log).subscription += 1;
        Ok(())
    }

    /// Those since its last call.
    pub fn notifications(&self) -> Value {
        let mut log = lock(&self.log);
        let (first, events) = (log.reported, mem::take(&mut log.unreported));
        log.reported += events.len();
        object! {"first": first, "events": events, "ended": log.ended.get(&log.subscription).cloned()}
    }

    fn awaits(&self, key: &Value, value: &Value) -> bool {
        let log = lock(&self.log);
        let is_open = log.stop.is_some() && !log.ended.contains_key(&log.subscription);
        is_open && !log.has_timed_out && log.latest.get(key.bytes()).unwrap_or(&Value::Null) != value
    }

    /// Waits until the last notification of `key` has the value that a read returns.
    pub fn catch_up(&self, table: &Methods, key: &Value) -> Result<Value> {
        let value = match verb_of(&self.method) {
            "subscribe" => table.value("read", slice::from_ref(key))?.items().last().map(|row| row.at(1).clone()).into(),
            _ => table.value("get", slice::from_ref(key))?,
        };
        let lag_ms = match self.contract["lag_ms"].int() {
            0 if self.contract["watch"].given().is_none() || self.is("complete") || self.is("latest") => PROMISED_LAG_MS,
            0 => UNPROMISED_LAG_MS,
            declared => declared,
        };
        // Counting sleeps, and not time, keeps a stall of this process from looking like silence.
        for _ in (0..lag_ms).take_while(|_| self.awaits(key, &value)) {
            thread::sleep(Duration::from_millis(1));
        }
        let is_behind = self.awaits(key, &value);
        lock(&self.log).has_timed_out |= is_behind;
        Ok(self.notifications().merged(object! {"timed_out": is_behind}))
    }
}
