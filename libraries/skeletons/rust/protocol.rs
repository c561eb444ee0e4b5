//! CausalCheck's exec protocol (docs/spec/exec-protocol.md) for a key-value store.

use serde_json::{json, Value};
use std::collections::HashSet;
use std::fs::File;
use std::io::{self, Write};
use std::os::unix::io::AsFd;
use std::panic::{catch_unwind, AssertUnwindSafe};
use std::sync::{Arc, Mutex};
use std::thread;

/// The store under test. It is called from several threads at once.
pub trait Store: Send + Sync + 'static {
    fn put(&self, key: &str, value: &[u8]) -> Result<()>;
    fn get(&self, key: &str) -> Result<Option<Vec<u8>>>;
    /// Succeeds if the key is absent, too.
    fn delete(&self, key: &str) -> Result<()>;

    /// Whether `put_if` is implemented.
    const HAS_PUT_IF: bool = false;

    /// Writes `value` only if the key holds `expected`, and returns whether it wrote. For both,
    /// `None` means that the key is absent.
    fn put_if(&self, _key: &str, _value: Option<&[u8]>, _expected: Option<&[u8]>) -> Result<bool> {
        Err(Error::Unknown("put_if is not implemented".into()))
    }
}

#[derive(Debug)]
pub enum Error {
    /// The call may have happened, or may yet: a timeout, a lost connection.
    Unknown(String),
    /// The call certainly did not happen, and never will.
    Rejected(String),
    /// The store reports damaged data, such as a wrong checksum.
    #[allow(dead_code)]
    Undecodable(String),
}

impl<E: std::fmt::Display> From<E> for Error {
    fn from(error: E) -> Self {
        Error::Unknown(error.to_string())
    }
}

pub type Result<T> = std::result::Result<T, Error>;

/// A binary payload stays in base64 behind this mark, so that the store is only ever given UTF-8.
const BINARY_MARK: &str = "causalcheck-base64:";

fn value_of(payload: &Value) -> Option<Vec<u8>> {
    match payload.as_str() {
        Some(text) => Some(text.into()),
        None => Some([BINARY_MARK, payload["base64"].as_str()?].concat().into()),
    }
}

fn entry_of(value: Vec<u8>) -> Value {
    let text = String::from_utf8_lossy(&value);
    match text.strip_prefix(BINARY_MARK) {
        Some(base64) => json!({ "payload": { "base64": base64 } }),
        None => json!({ "payload": text }),
    }
}

fn perform<S: Store>(store: &S, request: &Value, key: &str) -> Result<Value> {
    let value = value_of(&request["payload"]).filter(|_| request["delete"] != true);
    match request["op"].as_str().unwrap_or_default() {
        "open" => {}
        "close" => return Ok(json!({ "resume": "" })),
        "poll" => return Ok(json!({ "entry": store.get(key)?.map(entry_of) })),
        "drain" => return Ok(json!({ "entries": Vec::from_iter(store.get(key)?.map(entry_of)) })),
        "commit" => match value {
            Some(value) => store.put(key, &value)?,
            None => store.delete(key)?,
        },
        "commit_if" => {
            let expected = value_of(&request["if"]["payload"]);
            if !store.put_if(key, value.as_deref(), expected.as_deref())? {
                return Err(Error::Rejected("the key holds another value".into()));
            }
        }
        op => return Err(Error::Rejected(format!("unsupported operation {op}"))),
    }
    Ok(json!({}))
}

fn respond(output: &Mutex<File>, request: &Value, result: Result<Value>) -> Result<()> {
    let (outcome, mut response) = match result {
        Ok(fields) => ("ok", fields),
        Err(Error::Undecodable(_)) if request["op"] == "drain" => {
            ("ok", json!({ "entries": [{ "unreadable": true }] }))
        }
        Err(Error::Undecodable(text)) => ("info", json!({ "text": text, "undecodable": true })),
        Err(Error::Unknown(text)) => ("info", json!({ "text": text })),
        Err(Error::Rejected(text)) => ("fail", json!({ "text": text })),
    };
    response["id"] = request["id"].clone();
    response["outcome"] = outcome.into();
    let line = format!("{response}\n");
    Ok(output.lock()?.write_all(line.as_bytes())?)
}

fn hello<S: Store>(declaration: &Value) -> Value {
    let mut hello = json!({ "protocol": 2, "keeps": "latest", "deletes": "nothing" });
    if S::HAS_PUT_IF {
        hello["powers"] = json!(["commit_if"]);
    }
    for (name, value) in declaration.as_object().into_iter().flatten() {
        hello[name] = value.clone();
    }
    hello
}

/// Deletes the keys of a run. The next run has other keys, so it can start even if this fails.
fn clean_up(store: &impl Store, written: &mut HashSet<String>) {
    if let Err(error) = written.drain().try_for_each(|key| store.delete(&key)) {
        eprintln!("cannot clean up after a run: {error:?}");
    }
}

/// Takes standard output for the responses, and sends all other output to standard error.
fn take_stdout() -> io::Result<File> {
    extern "C" {
        fn dup2(from: i32, to: i32) -> i32;
    }
    let output = io::stdout().as_fd().try_clone_to_owned()?;
    // SAFETY: dup2 takes no pointers, and descriptor 1 stays open.
    if unsafe { dup2(2, 1) } < 0 {
        return Err(io::Error::last_os_error());
    }
    Ok(output.into())
}

/// Opens the store and answers requests until the campaign ends. `declaration` holds fields for the
/// response to hello, such as "lag_ms" and "claims".
pub fn serve<S: Store>(open: impl FnOnce() -> Result<S>, declaration: Value) -> Result<()> {
    let output = Arc::new(Mutex::new(take_stdout()?));
    let store = Arc::new(open()?);
    let mut run = String::new();
    let mut written = HashSet::new();
    for line in io::stdin().lines() {
        let request: Value = serde_json::from_str(&line?)?;
        let text = |name: &str| request[name].as_str().unwrap_or_default();
        match text("op") {
            "hello" => respond(&output, &request, Ok(hello::<S>(&declaration)))?,
            "reset" => {
                clean_up(&*store, &mut written);
                run = text("run").to_owned();
                respond(&output, &request, Ok(json!({})))?;
            }
            "shutdown" => {
                clean_up(&*store, &mut written);
                return respond(&output, &request, Ok(json!({})));
            }
            _ => {
                let key = format!("{run}-{}", text("topic"));
                if !request["payload"].is_null() {
                    written.insert(key.clone());
                }
                let (store, output) = (store.clone(), output.clone());
                thread::spawn(move || {
                    let result =
                        catch_unwind(AssertUnwindSafe(|| perform(&*store, &request, &key)))
                            .unwrap_or_else(|_| Err("the store panicked".into()));
                    respond(&output, &request, result).expect("cannot write a response");
                });
            }
        }
    }
    clean_up(&*store, &mut written);
    Ok(())
}
