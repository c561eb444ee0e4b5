use crate::serve::serve;
use crate::{runner, AnyTable, Claim, Env, Fault, FileSystem, Result, Value};
use std::io;
use std::os::unix::io::AsFd;
use std::path::Path;
use std::time::Duration;

extern "C" {
    fn dup2(from: i32, to: i32) -> i32;
}

/// For [`Test::jobs`]: one job on each idle processor.
pub const AUTO_JOBS: usize = usize::MAX;

/// Describes a store and its test. By default it runs for ten seconds, without faults, and touches only keys with a new prefix.
#[derive(Clone, Debug, Default)]
#[must_use = "a Test does nothing before check or serve"]
pub struct Test {
    pub(crate) is_disposable: bool,
    pub(crate) has_folder: bool,
    pub(crate) needs_s3: bool,
    pub(crate) has_clock: bool,
    pub(crate) detects_corruption: bool,
    pub(crate) lag: Duration,
    pub(crate) is_strict: bool,
    pub(crate) untested: Vec<Value>,
    pub(crate) case: String,
    pub(crate) flags: Vec<String>,
}

impl Test {
    pub fn new() -> Self {
        Self::default()
    }

    /// The test may destroy all data that the store can reach. Each store has to be new and empty.
    pub fn disposable(self) -> Self {
        Self { is_disposable: true, ..self }
    }

    /// The store keeps all its data in [`Env::folder`]. This allows crashes and disk faults, and implies `disposable`.
    pub fn folder(self) -> Self {
        Self { has_folder: true, ..self.disposable() }
    }

    /// The store keeps all its data in the bucket of [`Env::s3`], which the test serves. Each client is a process, and the
    /// test schedules its requests. This implies `disposable`.
    pub fn s3(self) -> Self {
        Self { needs_s3: true, ..self }
    }

    /// The store reads the time from [`Env::now`], so that expiry is checked without waiting.
    pub fn clock(self) -> Self {
        Self { has_clock: true, ..self }
    }

    /// Damage to the files never loses a write silently.
    pub fn detects_corruption(self) -> Self {
        Self { detects_corruption: true, ..self }
    }

    /// How long replicas may take to converge.
    pub fn lag(self, lag: Duration) -> Self {
        Self { lag, ..self }
    }

    /// Tells apart several checks in one test function.
    pub fn case(self, name: &str) -> Self {
        Self { case: format!("/{name}"), ..self }
    }

    /// Any flag of `causalcheck fuzz`, such as `"--keep-going"`. The next methods set the usual ones.
    pub fn flag(mut self, flag: impl Into<String>) -> Self {
        self.flags.push(flag.into());
        self
    }

    pub fn time(self, time: Duration) -> Self {
        self.flag(format!("--time={}ms", time.as_millis()))
    }

    pub fn runs(self, runs: u64) -> Self {
        self.flag(format!("--runs={runs}"))
    }

    pub fn seed(self, seed: u64) -> Self {
        self.flag(format!("--seed={seed}"))
    }

    pub fn faults(self, faults: &[Fault]) -> Self {
        self.list_flag("faults", faults.iter().copied().collect())
    }

    pub fn claims(self, claims: &[Claim]) -> Self {
        self.list_flag("claim", claims.iter().copied().collect())
    }

    /// Fails the test if something that the table offers was not tested.
    pub fn strict(self) -> Self {
        Self { is_strict: true, ..self }
    }

    /// The gaps that `strict` accepts.
    pub fn untested(mut self, gaps: &[&str]) -> Self {
        self.untested.extend(gaps.iter().copied().map(Value::from));
        self
    }

    /// A file of failures that are accepted for now.
    pub fn known(self, file: impl AsRef<Path>) -> Self {
        self.flag(format!("--known={}", file.as_ref().display()))
    }

    /// A directory for saved failures.
    pub fn corpus(self, folder: impl AsRef<Path>) -> Self {
        self.flag(format!("--corpus={}", folder.as_ref().display()))
    }

    pub fn out(self, folder: impl AsRef<Path>) -> Self {
        self.flag(format!("--out={}", folder.as_ref().display()))
    }

    pub fn clients(self, count: usize) -> Self {
        self.flag(format!("--clients={count}"))
    }

    /// A number, or [`AUTO_JOBS`].
    pub fn jobs(self, count: usize) -> Self {
        self.flag(if count == AUTO_JOBS { "--jobs=auto".into() } else { format!("--jobs={count}") })
    }

    pub fn file_system(self, model: FileSystem) -> Self {
        self.flag(format!("--file-system={}", Value::from(model).text()))
    }

    pub fn shrink_time(self, time: Duration) -> Self {
        self.flag(format!("--shrink-time={}ms", time.as_millis()))
    }

    pub fn call_timeout(self, time: Duration) -> Self {
        self.flag(format!("--call-timeout={}ms", time.as_millis()))
    }

    fn list_flag(self, name: &str, words: Value) -> Self {
        match words.items() {
            [] => self,
            words => self.flag(format!("--{name}={}", Vec::from_iter(words.iter().map(Value::text)).join(","))),
        }
    }

    /// Tests the stores that `open` returns, one for each run. Call it on the thread of a `#[test]`.
    ///
    /// The stores live in child processes, which run the same test.
    /// The program is `$CAUSALCHECK`, or `causalcheck` in `PATH`.
    ///
    /// # Panics
    ///
    /// With a shrunk counterexample, or if the store could not be tested.
    #[track_caller]
    pub fn check<T: AnyTable>(self, open: impl Fn(&Env) -> Result<T> + Sync) {
        if let Err(message) = runner::check(&self, &|env| open(env).map(T::into_methods)) {
            panic!("{message}");
        }
    }

    /// Makes this program an adapter for `causalcheck fuzz exec:PROGRAM` or a cluster file.
    /// What the program prints from now on goes to standard error.
    pub fn serve<T: AnyTable>(self, open: impl Fn(&Env) -> Result<T> + Sync) -> Result {
        if !self.flags.is_empty() {
            return Err(format!("serve runs no campaign; pass {} to causalcheck fuzz", self.flags.join(" ")).into());
        }
        let responses = io::stdout().as_fd().try_clone_to_owned()?;
        // SAFETY: dup2 touches no memory, and both descriptors stay open.
        if unsafe { dup2(2, 1) } < 0 {
            return Err(io::Error::last_os_error().into());
        }
        Ok(serve(&self, &|env| open(env).map(T::into_methods), io::stdin(), responses.into())?)
    }
}
