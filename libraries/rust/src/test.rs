use crate::serve::serve;
use crate::{AnyTable, Claim, Env, Fault, Result, Value};
use std::cell::RefCell;
use std::collections::HashSet;
use std::fs::File;
use std::os::unix::io::{AsFd, FromRawFd};
use std::process::{self, Command, Stdio};
use std::time::Duration;
use std::{env, io, thread};

const VERSION: &str = env!("CARGO_PKG_VERSION");

thread_local! {
    /// The names under which the running test has checked a store.
    static CHECKED: RefCell<HashSet<String>> = RefCell::default();
}

extern "C" {
    fn dup2(from: i32, to: i32) -> i32;
}

/// Describes a store and its test. By default it runs for ten seconds, without faults, and touches only keys with a new prefix.
#[derive(Clone, Debug, Default)]
#[must_use = "a Test does nothing before check or serve"]
pub struct Test {
    pub(crate) is_disposable: bool,
    pub(crate) has_folder: bool,
    pub(crate) has_clock: bool,
    pub(crate) detects_corruption: bool,
    pub(crate) lag: Duration,
    case: String,
    flags: Vec<String>,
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

    /// Any flag of `causalcheck fuzz`, such as `"--clients=2"`. The next methods set the usual ones.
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

    pub fn strict(self) -> Self {
        self.flag("--strict")
    }

    fn list_flag(self, name: &str, words: Value) -> Self {
        match words.items() {
            [] => self,
            words => self.flag(format!("--{name}={}", Vec::from_iter(words.iter().map(Value::text)).join(","))),
        }
    }

    /// Tests the stores that `open` returns, one for each run. Call it on the thread of a `#[test]`.
    ///
    /// The stores live in child processes, which run the same test up to this call.
    /// The program is `$CAUSALCHECK`, or `causalcheck` in `PATH`.
    ///
    /// # Panics
    ///
    /// With a shrunk counterexample, or if the store could not be tested.
    #[track_caller]
    pub fn check<T: AnyTable>(self, open: impl Fn(&Env) -> Result<T> + Sync) {
        if let Err(message) = self.try_check(&|env| open(env).map(T::into_methods)) {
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

    fn try_check(&self, open: crate::store::Opener) -> Result {
        let thread = thread::current();
        let function = thread
            .name()
            .filter(|name| *name != "main")
            .ok_or("check has to run on the thread of a #[test]; before Rust 1.67 that needs --test-threads=2 or more")?;
        let name = format!("{}::{function}{}", target_name()?, self.case);
        if !CHECKED.with(|checked| checked.borrow_mut().insert(name.clone())) {
            return Err("a test can call check only once, unless each call has its own Test::case".into());
        }
        match env::var("CAUSALCHECK_SERVE") {
            Ok(served) if served == name => {
                // SAFETY: the program opened these descriptors for this test, and the process exits before it gets here again.
                // Their clones are closed on exec, and so are kept from the processes that the store starts.
                let [requests, responses] = [3, 4].map(|descriptor| unsafe { File::from_raw_fd(descriptor) }.try_clone());
                serve(self, open, requests?, responses?)?;
                process::exit(0)
            }
            Ok(_) => Ok(()),
            Err(_) => self.run_program(&name, function),
        }
    }

    fn run_program(&self, name: &str, function: &str) -> Result {
        let program = variable("CAUSALCHECK").unwrap_or_else(|| "causalcheck".into());
        let package = variable("CARGO_PKG_NAME").map(|package| format!(" -p {package}")).unwrap_or_default();
        let filter = ["--exact", function, "--include-ignored", "--nocapture"];
        let again = format!("--again=cargo test{package} --tests -- {}", filter.join(" "));
        let mut command = Command::new(&program);
        command.args(["test", &format!("--name={name}"), &again, &format!("--library-version={VERSION}")]).args(&self.flags);
        command.arg("--").arg(env::current_exe()?).args(filter).arg("--test-threads=2");
        if variable("CAUSALCHECK_DEBUG").is_some() {
            command.stdin(Stdio::inherit()).stderr(Stdio::inherit());
        }
        let output = command.output().map_err(|error| {
            format!(
                "cannot start the program {program}: {error}\n\
                 Install a release file with `pip install causalcheck-*.whl`, or set CAUSALCHECK to the program's path."
            )
        })?;
        let message = String::from_utf8_lossy(&output.stdout) + String::from_utf8_lossy(&output.stderr);
        if output.status.success() {
            println!("{message}");
            Ok(())
        } else if message.contains("unknown command 'test'") {
            Err(format!("the program {program} is older than the library, which needs version {VERSION}").into())
        } else {
            Err(format!("{message}({})", output.status).into())
        }
    }
}

fn variable(name: &str) -> Option<String> {
    env::var(name).ok().filter(|value| !value.is_empty())
}

/// The name of the test binary without Cargo's hash. Two files in tests/ may have functions of the same name.
fn target_name() -> io::Result<String> {
    let program = env::current_exe()?;
    let file = program.file_name().unwrap_or_default().to_string_lossy();
    Ok(file.rsplit_once('-').map_or(&*file, |(target, _)| target).into())
}
