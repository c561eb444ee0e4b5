//! The store of ../../README.md.

#[allow(dead_code)]
#[path = "../../../../../libraries/rust/src/byte_keys.rs"]
mod byte_keys;
#[allow(dead_code, unused_imports, unused_macros)]
#[path = "../../../../../libraries/rust/src/json.rs"]
mod json;

use causalcheck::*;
use json::Value;
use std::collections::HashMap;
use std::io::{self, Write};
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::time::{Duration, SystemTime};
use std::{env, fs, process, thread};

const MESSAGE: &str = "planted failure";
const CENTURY: Duration = Duration::from_secs(100 * 365 * 86_400);

fn variable(name: &str) -> Value {
    Value::parse(&env::var(name).unwrap()).unwrap()
}

fn millis(value: &Value) -> Duration {
    Duration::from_millis(value.text().trim_end_matches("ms").parse().unwrap_or(value.int() as u64))
}

/// Returns whether the write is lost.
fn planted(spec: &Value, at: &str) -> Result<bool> {
    match spec["failure"].text() {
        _ if spec["at"].text() != at => Ok(false),
        "lost" => Ok(true),
        "error" => Err(MESSAGE.into()),
        "timeout-text" => Err(format!("{MESSAGE}: bad timeout setting").into()),
        "rejected" => Err(Rejected(MESSAGE.into()).into()),
        "ECONNRESET" => Err(io::Error::from_raw_os_error(104).into()),
        "EHOSTUNREACH" => Err(io::Error::from_raw_os_error(113).into()),
        "panic" => panic!("{MESSAGE}"),
        "assertion" => {
            assert_eq!(at, "", "{MESSAGE}");
            Ok(false)
        }
        "background" => Ok(thread::spawn(|| panic!("{MESSAGE}")).join().is_ok()),
        "abort" => {
            eprintln!("{MESSAGE}");
            process::abort()
        }
        "hang" => loop {
            thread::park();
        },
        other => panic!("unknown failure {other}"),
    }
}

#[derive(Default)]
struct Store {
    spec: Value,
    clock: Option<Env>,
    log: Option<fs::File>,
    /// The value, the time of its put, and its last use.
    rows: HashMap<String, (String, SystemTime, usize)>,
    uses: usize,
    /// With the time from which each is visible.
    messages: Vec<(String, SystemTime)>,
}

impl Store {
    fn open(env: &Env) -> Result<Self> {
        let options = variable("STORE_OPTIONS");
        let mut store =
            Self { spec: variable("STORE"), clock: options["clock"].is_true().then(|| env.clone()), ..Self::default() };
        planted(&store.spec, "open")?;
        if options["folder"].is_true() {
            let file = env.folder().join("log");
            store.log = Some(fs::File::options().create(true).append(true).open(&file)?);
            for pair in String::from_utf8_lossy(&fs::read(file)?).lines().map_while(Value::parse) {
                store.insert(pair.at(0).text(), pair.at(1).text());
            }
        }
        Ok(store)
    }

    fn now(&self) -> SystemTime {
        self.clock.as_ref().map_or_else(SystemTime::now, Env::now)
    }

    fn insert(&mut self, key: &str, value: &str) {
        self.uses += 1;
        self.rows.insert(key.into(), (value.into(), self.now(), self.uses));
        if (1..self.rows.len() as i64).contains(&self.spec["capacity"].int()) {
            let oldest = self.rows.values().map(|row| row.2).min();
            self.rows.retain(|_, row| Some(row.2) != oldest);
        }
    }

    fn put(&mut self, key: &str, value: &str) -> Result {
        let is_third = self.rows.len() == 2 && !self.rows.contains_key(key);
        if (is_third && planted(&self.spec, "put")?) || (value.contains('\'') && planted(&self.spec, "quote")?) {
            return Ok(());
        }
        if let Some(log) = &mut self.log {
            log.write_all(format!("{}\n", Value::from_iter([key, value])).as_bytes())?;
        }
        self.insert(key, value);
        Ok(())
    }

    fn peek(&mut self, key: &str) -> Result<Option<String>> {
        let ttl = self.spec["ttl_ms"].given().map_or(CENTURY, millis);
        Ok(self.rows.get(key).filter(|row| self.now() < row.1 + ttl).map(|row| row.0.clone()))
    }

    fn get(&mut self, key: &str) -> Result<Option<String>> {
        self.uses += 1;
        self.rows.entry(key.into()).and_modify(|row| row.2 = self.uses);
        self.peek(key)
    }

    fn enqueue(&mut self, value: &str) -> Result {
        self.messages.push((value.into(), self.now() + millis(&self.spec["delay_ms"])));
        Ok(())
    }

    fn dequeue(&mut self) -> Result<Option<(String, String)>> {
        let now = self.now();
        Ok(self.messages.iter_mut().enumerate().find(|(_, message)| message.1 <= now).map(|(i, message)| {
            message.1 = now + self.spec["redelivery_ms"].given().map_or(CENTURY, millis);
            (message.0.clone(), i.to_string())
        }))
    }

    fn ack(&mut self, receipt: &str) -> Result {
        self.messages[receipt.parse::<usize>()?].1 += CENTURY;
        Ok(())
    }
}

/// The one of `choices` that the library spells as `name`.
fn word<T: Copy + Into<causalcheck::Value>>(name: &Value, choices: &[T]) -> T {
    *choices.iter().find(|&&choice| choice.into().text() == name.text()).expect("an unknown word")
}

fn words<T: Copy + Into<causalcheck::Value>>(names: &Value, choices: &[T]) -> Vec<T> {
    names.items().iter().map(|name| word(name, choices)).collect()
}

fn texts(list: &Value) -> Vec<&str> {
    list.items().iter().map(Value::text).collect()
}

fn with_option(test: Test, name: &str, value: &Value) -> Test {
    match name {
        _ if *value == Value::Bool(false) => test,
        "disposable" => test.disposable(),
        "folder" => test.folder(),
        "clock" => test.clock(),
        "s3" => test.s3(),
        "strict" => test.strict(),
        "detects_corruption" => test.detects_corruption(),
        "runs" => test.runs(value.int() as u64),
        "seed" => test.seed(value.int() as u64),
        "clients" => test.clients(value.int() as usize),
        "jobs" => test.jobs(value.int() as usize),
        "lag_ms" => test.lag(millis(value)),
        "time" => test.time(millis(value)),
        "shrink_time" => test.shrink_time(millis(value)),
        "call_timeout" => test.call_timeout(millis(value)),
        "corpus" => test.corpus(value.text()),
        "known" => test.known(value.text()),
        "out" => test.out(value.text()),
        "file_system" => test.file_system(word(value, &[FileSystem::Journal, FileSystem::Posix])),
        "faults" => test.faults(&words(value, &[Fault::DropAnswer, Fault::Crash, Fault::PowerLoss])),
        "claims" => test.claims(&words(value, &[Claim::Linearizable, Claim::NoLostUpdates])),
        "untested" => test.untested(&texts(value)),
        "flags" => texts(value).into_iter().fold(test, Test::flag),
        _ => panic!("unknown option {name}"),
    }
}

fn dictionary(lists: &Value) -> Dictionary {
    let sizes: Vec<_> = lists["sizes"].items().iter().map(|size| size.int() as usize).collect();
    let durations: Vec<_> = lists["durations"].items().iter().map(millis).collect();
    Dictionary::new().keys(&texts(&lists["keys"])).values(&texts(&lists["values"])).sizes(&sizes).durations(&durations)
}

fn with_field(contract: Contract, name: &str, value: &Value) -> Contract {
    match name {
        "consistency" => contract.consistency(word(value, &[Consistency::Causal, Consistency::Linearizable])),
        "scope" => contract.scope(word(value, &[Scope::Key, Scope::All])),
        "keys" => contract.keys(&texts(value)),
        "values" => contract.values(word(value, &[Values::Text, Values::Bytes])),
        "siblings" => contract.siblings(value.is_true()),
        "restarts" => contract.restarts(value.is_true()),
        "concurrent_close" => contract.concurrent_close(value.is_true()),
        "sorted" => contract.sorted(value.is_true()),
        "ranges" => contract.ranges(&texts(value)),
        "steps" => contract.steps(&texts(value)),
        "cursors" => contract.cursors(word(value, &[Cursors::Snapshot, Cursors::Live])),
        "atomic" => contract.atomic(&texts(value)),
        "isolated" => contract.isolated(value.is_true()),
        "persistent" => contract.persistent(value.is_true()),
        "durability" => contract.durability(word(value, &[Durability::Write, Durability::Sync])),
        "survives" => contract.survives(&texts(value)),
        "evicts" => contract.evicts(value.is_true()),
        "capacity" => contract.capacity(value.int() as usize),
        "eviction" => contract.eviction(word(value, &[Eviction::Lru, Eviction::Fifo])),
        "ttl_ms" => contract.ttl(millis(value)),
        "exact_expiry" => contract.exact_expiry(&texts(value)),
        "updates_keep_ttl" => contract.updates_keep_ttl(value.is_true()),
        "queue" => contract.queue(word(value, &[QueueOrder::Fifo])),
        "duplicates" => contract.duplicates(value.is_true()),
        "offsets" => contract.offsets(word(value, &[Offsets::Sparse])),
        "retention" => contract.retention(value.is_true()),
        "single_topic" => contract.single_topic(value.is_true()),
        "redelivery_ms" => contract.redelivery(millis(value)),
        "lag_ms" => contract.lag(millis(value)),
        "watch" => contract.watch(&texts(value)),
        "detects_corruption" => contract.detects_corruption(&texts(value)),
        "points" => contract.points(&texts(value)),
        "dictionary" => contract.dictionary(dictionary(value)),
        "untested" => contract.untested(&texts(value)),
        _ => panic!("unknown field {name}"),
    }
}

fn read<T: Default>(name: &str, with: fn(T, &str, &Value) -> T) -> T {
    match variable(name) {
        Value::Object(fields) => fields.iter().fold(T::default(), |made, (name, value)| with(made, name, value)),
        _ => panic!("{name} is no object"),
    }
}

struct Teardown {
    has_opened: AtomicBool,
}

impl Drop for Teardown {
    fn drop(&mut self) {
        if self.has_opened.load(SeqCst) {
            planted(&variable("STORE"), "teardown").unwrap();
        }
    }
}

#[test]
fn store() {
    let teardown = Teardown { has_opened: false.into() };
    read("STORE_OPTIONS", with_option).check(|env| {
        teardown.has_opened.store(true, SeqCst);
        let table = Table::exclusive(Store::open(env)?).text().contract(read("STORE_CONTRACT", with_field));
        if variable("STORE")["queue"].is_true() {
            return Ok(table.enqueue(Store::enqueue).dequeue_with_receipt(Store::dequeue).ack(Store::ack));
        }
        Ok(table
            .put(Store::put)
            .way("plain", |table| table.get(Store::get))
            .way("peek", |table| table.get(Store::peek))
            .size(|store| Ok(store.rows.len()))
            .close(|store| planted(&store.spec, "close").map(drop)))
    });
}
