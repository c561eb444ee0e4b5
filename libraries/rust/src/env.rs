use crate::json::{object, Value};
use crate::lock;
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// What a store is made from. A store that is reopened gets the same again. Clones share one clock.
#[derive(Clone, Debug, Default)]
pub struct Env {
    pub(crate) folder: PathBuf,
    pub(crate) name: String,
    pub(crate) chosen: Value,
    /// The choices of each option.
    pub(crate) drawn: Arc<Mutex<BTreeMap<String, Value>>>,
    /// How far the clock has been moved, if it may be.
    pub(crate) offset: Option<Arc<Mutex<Duration>>>,
}

/// Where a table with [`Test::s3`](crate::Test::s3) finds its bucket.
#[derive(Clone, Debug)]
pub struct S3Access {
    /// Each client has its own.
    pub endpoint: String,
    /// It is new and empty in each run, and the same for all clients.
    pub bucket: String,
    pub region: String,
    pub access_key_id: String,
    pub secret_access_key: String,
}

/// In a client of the S3 endpoint: the name of the store that `hello` makes.
pub fn first_s3_name() -> Option<String> {
    std::env::var("CAUSALCHECK_S3_CLIENT").ok()
}

impl Env {
    /// A directory that is empty at the start of each run.
    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// A new name, for a table, queue or prefix on a server.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The bucket that the test serves.
    ///
    /// # Panics
    ///
    /// Without [`Test::s3`](crate::Test::s3).
    pub fn s3(&self) -> S3Access {
        assert!(first_s3_name().is_some(), "env.s3() needs Test::s3");
        let variable = |name| std::env::var(format!("AWS_{name}")).unwrap_or_default();
        S3Access {
            endpoint: variable("ENDPOINT_URL"),
            bucket: self.name.clone(),
            region: variable("REGION"),
            access_key_id: variable("ACCESS_KEY_ID"),
            secret_access_key: variable("SECRET_ACCESS_KEY"),
        }
    }

    /// This run's choice for one of the store's own options. Shrinking returns to the first.
    /// Draw every option every time, before returning the table.
    pub fn draw<T: Clone + Debug>(&self, name: &str, choices: &[T]) -> T {
        let texts = choices.iter().map(|choice| format!("{choice:?}"));
        let shown = texts.map(|text| Value::parse(&text).unwrap_or_else(|| object! {"$": text}));
        lock(&self.drawn).insert(name.into(), shown.collect());
        choices[self.chosen[name].int() as usize].clone()
    }

    /// The time on the clock that the test moves; see [`Test::clock`](crate::Test::clock).
    pub fn now(&self) -> SystemTime {
        SystemTime::now() + self.offset.as_ref().map_or(Duration::ZERO, |offset| *lock(offset))
    }

    pub(crate) fn now_ms(&self) -> u64 {
        self.now().duration_since(UNIX_EPOCH).unwrap_or_default().as_millis() as u64
    }

    pub(crate) fn wait(&self, duration: Duration) {
        match &self.offset {
            Some(offset) => *lock(offset) += Duration::from_secs_f64(duration.as_secs_f64().ceil()),
            None => std::thread::sleep(duration),
        }
    }
}

pub fn fresh_name() -> String {
    format!("causalcheck{:x}{:x}", UNIX_EPOCH.elapsed().unwrap_or_default().as_nanos(), std::process::id())
}
