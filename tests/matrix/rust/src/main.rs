//! matrix HOST WRONG ROW...: a correct store with these rows of the matrix, of which WRONG answers wrongly. See matrix_test.py.

mod points;
mod state;

use causalcheck::{AnyTable, Contract, Env, Param, Result, Shared, Step, Table, Test};
use state::{State, NEVER};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::{Duration, UNIX_EPOCH};
use std::{env, fs, io};

thread_local! {
    static ARGUMENTS: Vec<String> = env::args().collect();
}

fn is_host(host: &str) -> bool {
    ARGUMENTS.with(|arguments| arguments[1] == host)
}

fn is_wrong(row: &str) -> bool {
    ARGUMENTS.with(|arguments| arguments[2] == row)
}

fn offers(row: &str) -> bool {
    env::args().skip(3).any(|offered| offered == row)
}

#[derive(Clone)]
struct Store {
    env: Env,
    /// With what the file holds.
    state: Arc<Mutex<(State, Vec<u8>)>>,
    space: String,
    is_persistent: bool,
    is_drawn: bool,
}

type Verbs = Table<Shared<Store>, str>;

impl Store {
    /// The file has two copies, so that damage shows.
    fn open(env: &Env) -> Result<Self> {
        let state = match fs::read(env.folder().join("state")) {
            Ok(file) if file[..file.len() / 2] != file[file.len() / 2..] => return Err("the file is damaged".into()),
            Ok(file) if !is_wrong("reopen") => State::from_bytes(&file[..file.len() / 2])?,
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error.into()),
            _ => State::default(),
        };
        Ok(Self {
            env: env.clone(),
            state: Arc::new(Mutex::new((state, Vec::new()))),
            space: String::new(),
            is_persistent: is_host("folder") || offers("reopen"),
            is_drawn: !offers("option") || env.draw("mode", &["usual", "other"]) == "other",
        })
    }

    fn save(&self, bytes: &[u8]) -> io::Result<()> {
        let (folder, new) = (self.env.folder(), self.env.folder().join("new"));
        let sync = |path| if is_host("folder") { fs::File::open(path)?.sync_all() } else { Ok(()) };
        fs::write(&new, bytes.repeat(2))?;
        sync(&*new)?;
        fs::rename(&new, folder.join("state"))?;
        sync(folder)
    }

    /// Locks and saves the store. If `row` is wrong, the call goes to an empty store.
    fn on<T>(&self, row: &str, call: impl FnOnce(&mut State) -> T) -> Result<T> {
        if is_wrong(if self.space.is_empty() { row } else { "namespace" }) && self.is_drawn {
            return Ok(call(&mut State::default()));
        }
        let (state, saved) = &mut *self.state.lock().unwrap();
        (state.space, state.now) = (self.space.clone(), self.env.now().duration_since(UNIX_EPOCH)?);
        let result = call(state);
        if let Some(bytes) = self.is_persistent.then(|| state.to_bytes()).filter(|bytes| bytes != saved) {
            saved.clear();
            self.save(&bytes)?;
            *saved = bytes;
        }
        Ok(result)
    }

    fn table(self, rows: impl IntoIterator<Item = impl AsRef<str>>) -> Verbs {
        rows.into_iter().fold(Table::shared(self).text(), |table, row| with_row(table, row.as_ref()))
    }
}

fn cursor_over(rows: Vec<(String, String)>) -> impl AnyTable {
    fn go(name: &str, to: usize, (rows, at): &mut (Vec<(String, String)>, usize)) -> Result<Option<(String, String)>> {
        *at = to;
        Ok(rows.get(to).filter(|_| !is_wrong(name)).cloned())
    }
    Table::exclusive((rows, usize::MAX))
        .seek(|cursor, key| go("seek", cursor.0.partition_point(|row| row.0.as_bytes() < key), cursor))
        .next(|cursor| go("next", cursor.1.wrapping_add(1), cursor))
        .prev(|cursor| go("prev", cursor.1.wrapping_sub(1), cursor))
}

fn transaction_on(store: Store) -> impl AnyTable {
    type Open = (Store, BTreeMap<String, Option<String>>);
    fn write((_, own): &mut Open, key: &str, value: Option<&str>) -> Result {
        own.insert(key.into(), value.map(String::from));
        Ok(())
    }
    fn end((store, own): Open, applies: bool) -> Result {
        store.on("", |s| own.iter().filter(|_| applies).for_each(|(key, value)| s.set(key, value.as_deref(), NEVER)))
    }
    Table::exclusive((store, BTreeMap::new()))
        .text()
        .put(|open, key, value| write(open, key, Some(value)))
        .delete(|open, key| write(open, key, None))
        .get(|(store, own), key| own.get(key).cloned().map_or_else(|| store.on("begin", |s| s.get(key)), Ok))
        .commit(|open| end(open, !is_wrong("commit")))
        .rollback(|open| end(open, is_wrong("rollback")))
        .way("second", |table| table.commit(|open| end(open, !is_wrong("commit") && !is_wrong("commitWay"))))
}

fn ack(s: &mut State, receipt: &str) {
    s.acks += 1;
    if is_wrong("ack") && s.acks % 2 == 1 {
        s.taken.remove(receipt);
    } else {
        s.queue.retain(|value| value != receipt);
    }
}

fn with_exchange(table: Verbs) -> Verbs {
    const PARAMS: &[Param] = &[Param::Key, Param::Value];
    table.operation("exchange", PARAMS, |db, a| db.on("operation", |s| s.exchange(a[0].text(), Some(a[1].text())))).reference(
        || {
            Table::exclusive(State::default()).operation(
                "exchange",
                PARAMS,
                |s, a| Ok(s.exchange(a[0].text(), Some(a[1].text()))),
            )
        },
    )
}

fn with_row(table: Verbs, row: &str) -> Verbs {
    match row {
        "reopen" => table,
        "operation" => with_exchange(table),
        "way" => with_plain_row(table, "has").way("second", |table| with_plain_row(table, "way")),
        "namespace" => table.namespace(|db, space| Ok(Store { space: space.into(), ..db.clone() }.table(["put", "get"]))),
        "begin" => table.begin(|db| Ok(transaction_on(db.clone()))),
        "maintain" => table.maintain(|db| db.on("", |s| s.erase(|_| is_wrong("maintain")))),
        "sync" => table.sync(|db| db.on("", |s| s.erase(|_| is_wrong("sync")))),
        "invariant" => table.invariant(|_| if is_wrong("invariant") { Err("broken".into()) } else { Ok(()) }),
        "ack" => table.ack(|db, receipt| db.on("", |s| ack(s, receipt))),
        _ => with_plain_row(table, row),
    }
}

fn with_plain_row(table: Verbs, row: &str) -> Verbs {
    macro_rules! rows {
        ($($row:literal $verb:ident($state:ident $(, $argument:ident)*) $call:expr;)*) => {
            match row {
                $($row => table.$verb(|db, $($argument),*| db.on($row, |$state| $call)),)*
                _ => panic!("add {row} to {}", file!()),
            }
        };
    }
    rows! {
        "put" put(s, key, value) s.set(key, Some(value), NEVER);
        "get" get(s, key) s.get(key);
        "delete" delete(s, key) s.set(key, None, NEVER);
        "has" has(s, key) s.get(key).is_some();
        "way" has(s, key) s.get(key).is_some();
        "option" has(s, key) s.get(key).is_some();
        "remove" remove(s, key) s.exchange(key, None).is_some();
        "take" take(s, key) s.exchange(key, None);
        "putIf" put_if(s, key, value, expected) s.put_if(key, value, expected);
        "putIfAbsent" put_if_absent(s, key, value) s.put_if(key, Some(value), None);
        "getOrPut" get_or_put(s, key, value) if s.put_if(key, Some(value), None) { value.into() } else { s.get(key).unwrap() };
        "increment" increment(s, key, amount) s.increment(key, amount);
        "append" append(s, key, text) drop(s.apply(Step::Append(key, text)));
        "putExpiring" put_expiring(s, key, value, ttl) s.set(key, Some(value), ttl);
        "expire" expire(s, key, ttl) s.set(key, s.get(key).as_deref(), ttl);
        "timeToLive" time_to_live(s, key) s.left(key).filter(|left| *left < NEVER / 2);
        "getMany" get_many(s, keys) keys.iter().map(|key| s.get(key)).collect();
        "hasMany" has_many(s, keys) keys.iter().map(|key| s.get(key).is_some()).collect();
        "putMany" put_many(s, pairs) pairs.iter().for_each(|(key, value)| s.set(key, Some(value), NEVER));
        "deleteMany" delete_many(s, keys) keys.iter().for_each(|key| s.set(key, None, NEVER));
        "batch" batch(s, writes) writes.into_iter().for_each(|write| drop(s.apply(Step::Write(write))));
        "transact" transact(s, steps) steps.into_iter().map(|step| s.apply(step)).collect();
        "list" list(s, prefix) s.keys(|key| key.starts_with(prefix));
        "scan" scan(s, range) s.scan(range);
        "count" count(s, range) s.scan(range).len();
        "size" size(s) s.keys(|_| true).len();
        "keys" keys(s) s.keys(|_| true);
        "values" values(s) s.rows(|_| true).into_iter().map(|row| row.1).collect();
        "entries" entries(s) s.rows(|_| true);
        "keysWith" keys_with(s, value) s.keys(|key| s.get(key).as_deref() == Some(value));
        "clear" clear(s) s.erase(|_| true);
        "deleteRange" delete_range(s, range) s.erase(|key| range.contains(key));
        "deletePrefix" delete_prefix(s, prefix) s.erase(|key| key.starts_with(prefix));
        "snapshot" snapshot(s) Table::shared(BTreeMap::from_iter(s.rows(|_| true))).text().get(|rows, key| Ok(rows.get(key).cloned()))
            .way("second", |table| table.get(|rows, key| Ok(rows.get(key).filter(|_| !is_wrong("handleWay")).cloned())));
        "iterate" iterate(s, range) Table::exclusive(s.scan(range).into_iter()).next(|rows| Ok(rows.next()));
        "cursor" cursor(s) cursor_over(s.rows(|_| true));
        "enqueue" enqueue(s, value) s.queue.push(value.into());
        "dequeue" dequeue_with_receipt(s) s.dequeue();
        "nack" nack(s, receipt) s.taken.retain(|value| value != receipt);
        "length" length(s) s.waiting().count();
        "watch" watch(s, key, watcher) s.watch(key, str::eq, watcher);
        "watchPrefix" watch_prefix(s, prefix, watcher) s.watch(prefix, |key, prefix| key.starts_with(prefix), watcher);
    }
}

fn main() -> Result {
    let test = match env::args().nth(1).as_deref() {
        Some("points") => return points::serve(),
        Some("folder") => Test::new().folder(),
        Some("shared") => Test::new(),
        _ => Test::new().disposable(),
    };
    test.clock().serve(|env| {
        let (store, lag) = (Store::open(env)?, Duration::from_millis(if offers("enqueue") { 0 } else { 20 }));
        let contract = Contract::new().persistent(store.is_persistent).duplicates(false).watch(&["complete"]).lag(lag);
        let table = store.table(env::args().skip(3)).contract(contract);
        Ok(if is_host("connect") { table.connect(|db, _| Ok(db.clone().table(env::args().skip(3)))) } else { table })
    })
}
