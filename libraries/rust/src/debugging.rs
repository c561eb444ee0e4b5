//! Helps the user to follow a failure, with marks in the store's output and a stop in a debugger.

use std::fs;
use std::io::{self, Write};
use std::os::raw::c_int;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

const SIGTRAP: c_int = 5;

static HAS_MARKS: AtomicBool = AtomicBool::new(false);

extern "C" {
    fn raise(signal: c_int) -> c_int;
}

/// Tells CausalCheck whose output follows.
pub fn mark_output(mark: &str) {
    HAS_MARKS.store(true, Relaxed);
    flush_marked_output();
    eprintln!("\x1ecausalcheck {mark}");
}

/// Writes an unfinished line, which would otherwise come after the next mark.
pub fn flush_marked_output() {
    if HAS_MARKS.load(Relaxed) {
        drop(io::stdout().flush());
    }
}

/// Does nothing without a debugger, where the signal would end the process.
pub fn stop_in_debugger() {
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    if status.lines().filter_map(|line| line.strip_prefix("TracerPid:")).any(|tracer| tracer.trim() != "0") {
        // SAFETY: raise has no preconditions.
        unsafe { raise(SIGTRAP) }; // The next call is the one that fails. Set your breakpoints, and continue.
    }
}
