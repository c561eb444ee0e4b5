use causalcheck::{Change, Range, Result, Step, StepResult, Watcher, Write};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Weak};
use std::time::Duration;

pub const NEVER: Duration = Duration::from_secs(1 << 32);

type Covers = Box<dyn Fn(&str) -> bool + Send>;

#[derive(Default)]
pub struct State {
    /// The namespace and the time of the current call.
    pub space: String,
    pub now: Duration,
    pub queue: Vec<String>,
    pub taken: BTreeSet<String>,
    pub acks: usize,
    data: BTreeMap<(String, String), (String, Duration)>,
    watches: Vec<(Covers, Weak<Watcher>)>,
}

impl State {
    fn entry(&self, key: &str) -> Option<&(String, Duration)> {
        self.data.get(&(self.space.clone(), key.into())).filter(|(_, until)| *until > self.now)
    }

    pub fn get(&self, key: &str) -> Option<String> {
        self.entry(key).map(|(value, _)| value.clone())
    }

    pub fn left(&self, key: &str) -> Option<Duration> {
        self.entry(key).map(|(_, until)| *until - self.now)
    }

    pub fn set(&mut self, key: &str, value: Option<&str>, ttl: Duration) {
        let (changes, place) = (value.is_some() || self.entry(key).is_some(), (self.space.clone(), key.into()));
        match value {
            Some(value) => self.data.insert(place, (value.into(), self.now + ttl)),
            None => self.data.remove(&place),
        };
        for watcher in self.watches.iter().filter(|(covers, _)| changes && covers(key)).filter_map(|watch| watch.1.upgrade()) {
            watcher.notify(&[Change { key: key.as_bytes(), value: value.map(str::as_bytes), revision: None }]);
        }
    }

    pub fn exchange(&mut self, key: &str, value: Option<&str>) -> Option<String> {
        let old = self.get(key);
        self.set(key, value, NEVER);
        old
    }

    pub fn update(&mut self, key: &str, value: &str) {
        self.set(key, Some(value), self.left(key).unwrap_or(NEVER));
    }

    pub fn increment(&mut self, key: &str, amount: i64) -> i64 {
        let sum = self.get(key).and_then(|old| old.parse().ok()).unwrap_or(0) + amount;
        self.update(key, &sum.to_string());
        sum
    }

    pub fn put_if(&mut self, key: &str, value: Option<&str>, expected: Option<&str>) -> bool {
        (self.get(key).as_deref() == expected).then(|| self.set(key, value, NEVER)).is_some()
    }

    pub fn rows(&self, keeps: impl Fn(&str) -> bool) -> Vec<(String, String)> {
        let own = self.data.iter().filter(|((space, key), (_, until))| *space == self.space && *until > self.now && keeps(key));
        own.map(|((_, key), (value, _))| (key.clone(), value.clone())).collect()
    }

    pub fn keys(&self, keeps: impl Fn(&str) -> bool) -> Vec<String> {
        self.rows(keeps).into_iter().map(|(key, _)| key).collect()
    }

    pub fn scan(&self, range: Range<str>) -> Vec<(String, String)> {
        range.arrange(self.rows(|key| !range.is_empty() && range.contains(key)).into_iter())
    }

    pub fn erase(&mut self, is_chosen: impl Fn(&str) -> bool) {
        self.keys(is_chosen).iter().for_each(|key| self.set(key, None, NEVER));
    }

    pub fn apply(&mut self, step: Step<str>) -> StepResult<String> {
        match step {
            Step::Get(key) => return StepResult::Value(self.get(key)),
            Step::Scan(range) => return StepResult::Rows(self.scan(range)),
            Step::Append(key, text) => self.update(key, &(self.get(key).unwrap_or_default() + text)),
            Step::Write(Write::Put(key, value)) => self.set(key, Some(value), NEVER),
            Step::Write(Write::Delete(key)) => self.set(key, None, NEVER),
        }
        StepResult::Written
    }

    pub fn watch(&mut self, target: &str, covers: fn(&str, &str) -> bool, watcher: Watcher) -> impl FnOnce() -> Result {
        let (target, watcher) = (target.to_string(), Arc::new(watcher));
        self.watches.push((Box::new(move |key| covers(key, &target)), Arc::downgrade(&watcher)));
        move || {
            drop(watcher);
            Ok(())
        }
    }

    pub fn waiting(&self) -> impl Iterator<Item = &String> {
        self.queue.iter().filter(|value| !self.taken.contains(*value))
    }

    pub fn dequeue(&mut self) -> Option<(String, String)> {
        let first = self.waiting().next()?.clone();
        self.taken.insert(first.clone());
        Some((first.clone(), first))
    }

    /// Records end with 0xff and fields are separated by 0xfe, which no UTF-8 has.
    pub fn to_bytes(&self) -> Vec<u8> {
        let record = |fields: &[&String]| Vec::from_iter(fields.iter().map(|field| field.as_bytes())).join(&0xfe);
        let rows =
            self.data.iter().map(|((space, key), (value, until))| record(&[space, key, value, &until.as_millis().to_string()]));
        Vec::from_iter(rows.chain(self.queue.iter().map(|value| record(&[value]))).chain([b"end".to_vec()])).join(&0xff)
    }

    pub fn from_bytes(bytes: &[u8]) -> Result<Self> {
        let mut state = Self::default();
        for record in bytes.strip_suffix(b"end").ok_or("the file is damaged")?.split_inclusive(|byte| *byte == 0xff) {
            let fields = record[..record.len() - 1].split(|byte| *byte == 0xfe).map(|field| Ok(std::str::from_utf8(field)?));
            match fields.collect::<Result<Vec<_>>>()?[..] {
                [space, key, value, until] => {
                    state.data.insert((space.into(), key.into()), (value.into(), Duration::from_millis(until.parse()?)));
                }
                ref message => state.queue.push(message.concat()),
            }
        }
        Ok(state)
    }
}
