//! Handles panics in the process that holds the store.
//!
//! A panic that leaves a call may have poisoned a lock or left the store half changed, so it ends the process. The program
//! reports that as a crash in the open call. A panic on one of the store's own threads is charged to the next call that returns.

use crate::{lock, Result};
use std::cell::{Cell, RefCell};
use std::panic::{self, AssertUnwindSafe};
use std::sync::Mutex;
use std::time::Duration;
use std::{fmt, process, thread};

const EXIT_AFTER_PANIC: i32 = 101;
const MAX_UNWINDING_TIME: Duration = Duration::from_secs(2);

#[derive(Debug)]
pub struct Panic {
    pub kind: &'static str,
    pub frame: String,
    text: String,
}

impl fmt::Display for Panic {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        out.write_str(&self.text)
    }
}

impl std::error::Error for Panic {}

/// The first panic on another thread that no response has carried.
static UNHANDLED: Mutex<Option<Panic>> = Mutex::new(None);

thread_local! {
    /// Whether this crate calls the store on this thread. The store may catch a panic there.
    static IS_CALLER: Cell<bool> = const { Cell::new(false) };
    static LATEST: RefCell<Option<Panic>> = const { RefCell::new(None) };
}

pub fn install_hook() {
    let print = panic::take_hook();
    panic::set_hook(Box::new(move |info| {
        let payload = info.payload();
        let text = payload.downcast_ref::<&str>().copied().or_else(|| payload.downcast_ref::<String>().map(String::as_str));
        let text = text.unwrap_or("a panic without a message").into();
        let frame = info.location().map(|place| frame_at("panic", place)).unwrap_or_default();
        if !IS_CALLER.with(Cell::get) {
            lock(&UNHANDLED).get_or_insert(Panic { kind: "unhandled", frame, text });
        } else {
            // This fails only while the thread ends, when nothing asks for it any more.
            let _ = LATEST.try_with(|latest| latest.replace(Some(Panic { kind: "panic", frame, text })));
        }
        print(info);
    }));
}

pub fn frame_at(function: &str, place: &panic::Location) -> String {
    format!("{function} ({}:{})", place.file(), place.line())
}

/// Replaces `result` with the panic of another thread, if there has been one since the last time.
pub fn charge<T>(result: Result<T>) -> Result<T> {
    lock(&UNHANDLED).take().map_or(result, |panic| Err(panic.into()))
}

fn catch<T>(action: impl FnOnce() -> T) -> thread::Result<T> {
    let was_caller = IS_CALLER.with(|is_caller| is_caller.replace(true));
    let result = panic::catch_unwind(AssertUnwindSafe(action));
    IS_CALLER.with(|is_caller| is_caller.set(was_caller));
    result
}

/// Returns a panic as an error. It is for code after which the process can go on.
pub fn error_on_panic<T>(action: impl FnOnce() -> Result<T>) -> Result<T> {
    let latest = || LATEST.with(|latest| latest.take()).map_or_else(|| "the store has panicked".into(), Into::into);
    catch(action).unwrap_or_else(|_| Err(latest()))
}

/// Lets a panic unwind the test, so that its guards are dropped. The process exits if that blocks.
pub fn unwind_on_panic<T>(action: impl FnOnce() -> T) -> T {
    catch(action).unwrap_or_else(|payload| {
        panic::set_hook(Box::new(|_| {})); // later panics only follow from this one
        thread::spawn(|| {
            thread::sleep(MAX_UNWINDING_TIME);
            process::exit(EXIT_AFTER_PANIC)
        });
        panic::resume_unwind(payload)
    })
}

/// For a thread that the test does not wait for.
pub fn exit_on_panic<T>(action: impl FnOnce() -> T) -> T {
    catch(action).unwrap_or_else(|_| process::exit(EXIT_AFTER_PANIC))
}

pub fn join<T>(thread: thread::ScopedJoinHandle<T>) -> T {
    thread.join().unwrap_or_else(|payload| panic::resume_unwind(payload))
}
