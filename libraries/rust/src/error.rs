use std::io::ErrorKind::{BrokenPipe, ConnectionAborted, ConnectionRefused, ConnectionReset, NotConnected, TimedOut};
use std::panic::{catch_unwind, AssertUnwindSafe};
use std::{fmt, io, iter, process};

/// Any error but [`Rejected`] and [`Unavailable`] counts against the store, unless a fault explains it.
pub type Error = Box<dyn std::error::Error>;
pub type Result<T = ()> = std::result::Result<T, Error>;

macro_rules! errors {
    ($($(#[$doc:meta])* $name:ident,)*) => {$(
        $(#[$doc])*
        #[derive(Debug)]
        pub struct $name(pub String);

        impl fmt::Display for $name {
            fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
                out.write_str(&self.0)
            }
        }

        impl std::error::Error for $name {}
    )*};
}

errors! {
    /// The call certainly had no effect, as after a conflict.
    Rejected,
    /// The network or the machine failed. The call may still take effect.
    Unavailable,
    Skipped,
}

pub fn skipped() -> Error {
    Skipped("the table has no such method".into()).into()
}

/// A mistake in a table, for which the store is not blamed.
pub fn misuse<T>(text: impl Into<String>) -> Result<T> {
    Err(Unavailable(text.into()).into())
}

fn is_of_system(error: &io::Error) -> bool {
    const EIO_EMFILE_ENOSPC: [i32; 3] = [5, 24, 28];
    matches!(error.kind(), BrokenPipe | ConnectionAborted | ConnectionRefused | ConnectionReset | NotConnected | TimedOut)
        || matches!(error.raw_os_error(), Some(code) if EIO_EMFILE_ENOSPC.contains(&code))
}

/// The status of a call in the protocol.
pub fn status_of(error: &Error) -> &'static str {
    for cause in iter::successors(Some(&**error), |&cause| cause.source()) {
        if cause.is::<Skipped>() {
            return "skipped";
        } else if cause.is::<Rejected>() {
            return "rejected";
        } else if cause.is::<Unavailable>() || matches!(cause.downcast_ref(), Some(error) if is_of_system(error)) {
            return "failed";
        }
    }
    "threw"
}

/// A panic ends the process, whichever thread made the call. The program reports it as a crash.
pub fn exit_on_panic<T>(action: impl FnOnce() -> T) -> T {
    catch_unwind(AssertUnwindSafe(action)).unwrap_or_else(|_| process::exit(101))
}
