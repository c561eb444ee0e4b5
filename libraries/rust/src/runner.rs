//! Runs a check under `cargo test`. The first process starts the program, which starts the same test again to serve the store.

use crate::cargo::{shell_word, Build};
use crate::serve::serve;
use crate::store::Opener;
use crate::{lock, panics, variable, Result, Test};
use std::cell::RefCell;
use std::collections::HashSet;
use std::fs::File;
use std::io::{self, Write};
use std::os::unix::io::FromRawFd;
use std::path::PathBuf;
use std::process::{Command, Output, Stdio};
use std::sync::Mutex;
use std::{env, thread};

const VERSION: &str = env!("CARGO_PKG_VERSION");
const OWN_THREAD: &str = "CAUSALCHECK_RUST_OWN_THREAD";

thread_local! {
    /// The names under which the running test has checked a store.
    static CHECKED: RefCell<HashSet<String>> = RefCell::default();
}

static START_FOLDER: Mutex<Option<PathBuf>> = Mutex::new(None);

/// Runs before `main`, because any test may change the working directory.
#[used]
#[cfg_attr(target_os = "linux", link_section = ".init_array")]
static RECORD_START_FOLDER: extern "C" fn() = {
    extern "C" fn record() {
        *lock(&START_FOLDER) = env::current_dir().ok();
    }
    record
};

pub fn check(test: &Test, open: Opener) -> Result {
    let thread = thread::current();
    let function = thread
        .name()
        .filter(|name| *name != "main")
        .ok_or("check has to run on the thread of a #[test]; before Rust 1.67 that needs --test-threads=2 or more")?;
    let name = format!("{}::{function}{}", target_name()?, test.case);
    let (is_new, count) = CHECKED.with(|checked| {
        let mut checked = checked.borrow_mut();
        (checked.insert(name.clone()), checked.len())
    });
    match (variable("CAUSALCHECK_SERVE"), variable("CAUSALCHECK_ONLY")) {
        (Some(served), _) if served == name && is_new => Ok(serve_test(test, open)?),
        (Some(_), _) => Ok(()),
        _ if !is_new => Err("a test can call check only once, unless each call has its own Test::case".into()),
        (_, Some(only)) if only != name => {
            writeln!(io::stderr(), "{name}: warning: not checked, because CAUSALCHECK_ONLY names another test")?;
            Ok(())
        }
        // Without CAUSALCHECK_ONLY, a replay is that of the first check, which could not know that others follow.
        (_, None) if count > 1 && variable("CAUSALCHECK_REPLAY").is_some() => Ok(()),
        _ => {
            let has_siblings = count > 1 || !test.case.is_empty();
            Campaign { test, name: &name, function, has_siblings, reports_verdict: true, needs_own_thread: false }.run()
        }
    }
}

/// The test goes on afterwards, so that its guards are dropped and its verdict counts.
fn serve_test(test: &Test, open: Opener) -> io::Result<()> {
    // SAFETY: the program opened these descriptors for this name, which gets here once.
    // Their clones are closed on exec, and so are kept from the processes that the store starts.
    let [requests, responses] = [3, 4].map(|descriptor| unsafe { File::from_raw_fd(descriptor) }.try_clone());
    let (requests, responses) = (requests?, responses?);
    // The program takes the end of the responses for the end of the process, so they stay open until then.
    std::mem::forget(responses.try_clone()?);
    let answer = || serve(test, open, requests, responses);
    match variable(OWN_THREAD) {
        Some(_) => thread::scope(|scope| panics::join(scope.spawn(answer))),
        None => answer(),
    }
}

struct Campaign<'a> {
    test: &'a Test,
    name: &'a str,
    function: &'a str,
    has_siblings: bool,
    reports_verdict: bool,
    needs_own_thread: bool,
}

impl Campaign<'_> {
    /// A test cannot ask for its attributes. Two of them show in the way that the second process fails, and need another attempt.
    fn run(self) -> Result {
        let program = variable("CAUSALCHECK").unwrap_or_else(|| "causalcheck".into());
        let Output { status, stdout, stderr } = self.command(&program)?.output().map_err(|error| {
            format!(
                "cannot start the program {program}: {error}\n\
                 Unpack a release archive and add its bin folder to PATH, or set CAUSALCHECK to the program's path."
            )
        })?;
        let (summary, warning) = (String::from_utf8_lossy(&stdout), String::from_utf8_lossy(&stderr));
        let mentions = |text: &str| summary.contains(text) || warning.contains(text);
        if status.success() {
            println!("{summary}");
            if !warning.is_empty() {
                write!(io::stderr(), "{}: {warning}", self.name)?; // unlike eprintln!, this is not captured
            }
            Ok(())
        } else if !self.needs_own_thread
            && (mentions("Cannot start a runtime from within") || mentions("Cannot drop a runtime in"))
        {
            // The thread of a #[tokio::test] may not block. Other tests keep their thread, whose context the store may need.
            Self { needs_own_thread: true, ..self }.run()
        } else if self.reports_verdict && mentions("test did not panic as expected") {
            // #[should_panic] is about the result of the check, which only this process has.
            Self { reports_verdict: false, ..self }.run()
        } else {
            Err(format!("{summary}{warning}({status})").into())
        }
    }

    fn command(&self, program: &str) -> Result<Command> {
        let (executable, own) = (env::current_exe()?, own_arguments());
        let build = Build::of(&executable);
        let folder = lock(&START_FOLDER).clone().map_or_else(env::current_dir, Ok)?;
        let filter = ["--exact", self.function, "--include-ignored", "--nocapture"].map(String::from);
        let only = if self.has_siblings { format!("CAUSALCHECK_ONLY={} ", shell_word(self.name)) } else { String::new() };
        let mut command = Command::new(program);
        command.args(["test", "--language=rust", &format!("--library-version={VERSION}"), &format!("--name={}", self.name)]);
        command.arg(format!("--again={only}{}", build.command(&[&filter, &own[..]].concat())));
        command.arg("--root").arg(variable("CARGO_MANIFEST_DIR").map_or_else(|| folder.clone(), PathBuf::from));
        command.args(build.words().iter().chain(&own).map(|word| format!("--build={}", shell_word(word))));
        command.args(self.reports_verdict.then_some("--reports-verdict")).args(self.test.is_strict.then_some("--strict"));
        command.args(self.test.needs_s3.then_some("--s3"));
        command.args(&self.test.flags).arg("--").arg(executable).args(filter).arg("--test-threads=2").args(own);
        command.current_dir(folder).envs(self.needs_own_thread.then_some((OWN_THREAD, "1")));
        if variable("RUST_BACKTRACE").is_none() {
            // A panic prints its frames. Errors capture none, because that is slow.
            command
                .env("RUST_BACKTRACE", "1")
                .env("RUST_LIB_BACKTRACE", variable("RUST_LIB_BACKTRACE").unwrap_or_else(|| "0".into()));
        }
        if variable("CAUSALCHECK_DEBUG").is_some() {
            command.stdin(Stdio::inherit()).stderr(Stdio::inherit());
        }
        Ok(command)
    }
}

/// The runner refuses unknown flags, so a test's own arguments pose as filters: `engine=disk`, or anything after a second `--`.
fn own_arguments() -> Vec<String> {
    let mut words = Vec::from_iter(env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned()));
    let rest = words.split_off(words.iter().position(|word| word == "--").unwrap_or(words.len()));
    words.into_iter().filter(|word| word.contains('=') && !word.starts_with('-')).chain(rest).collect()
}

/// The name of the test binary without Cargo's hash. Two files in tests/ may have functions of the same name.
fn target_name() -> io::Result<String> {
    let program = env::current_exe()?;
    let file = program.file_name().unwrap_or_default().to_string_lossy();
    Ok(file.rsplit_once('-').map_or(&*file, |(target, _)| target).into())
}
