use crate::json::{object, Value};
use crate::panics::Panic;
use std::{fmt, io, iter};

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
    /// The verb has returned, and its `Answer` will finish the call.
    Pending,
}

pub fn skipped() -> Error {
    Skipped("the table has no such method".into()).into()
}

/// A mistake in a table, for which the store is not blamed.
pub fn misuse<T>(text: impl Into<String>) -> Result<T> {
    Err(Unavailable(text.into()).into())
}

/// An error of a verb, with the place where the verb was added to its table. A returned error has no stack of its own.
#[derive(Debug)]
pub struct Located {
    pub error: Error,
    pub frame: String,
}

impl fmt::Display for Located {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        self.error.fmt(out)
    }
}

impl std::error::Error for Located {
    fn source(&self) -> Option<Cause<'_>> {
        Some(&*self.error)
    }
}

type Cause<'a> = &'a (dyn std::error::Error + 'static);

fn causes(error: &Error) -> impl Iterator<Item = Cause<'_>> {
    iter::successors(Some(&**error), |&cause| cause.source())
}

/// The status of a call in the protocol.
pub fn status_of(error: &Error) -> &'static str {
    for cause in causes(error) {
        if cause.is::<Skipped>() {
            return "skipped";
        } else if cause.is::<Rejected>() {
            return "rejected";
        } else if cause.is::<Unavailable>() {
            return "failed";
        }
    }
    "threw"
}

/// Describes an error to the program, which decides whether the store is to blame. Null unless its status is `threw`.
pub fn facts_of(error: &Error) -> Value {
    if let Some(panic) = error.downcast_ref::<Panic>() {
        return object! {"kind": panic.kind, "stack": Value::from_iter([panic.frame.as_str()])};
    } else if status_of(error) != "threw" {
        return Value::Null;
    }
    let (mut types, mut codes, mut stack) = (Vec::<Value>::new(), Vec::<Value>::new(), Vec::<Value>::new());
    for cause in causes(error) {
        if let Some(located) = cause.downcast_ref::<Located>() {
            stack.push(located.frame.as_str().into());
        } else if let Some(error) = cause.downcast_ref::<io::Error>() {
            types.push("std::io::Error".into());
            codes.extend(error.raw_os_error().map(Value::from));
            codes.push(format!("ErrorKind::{:?}", error.kind()).into());
        } else {
            // A boxed error has lost the name of its type, but a derived Debug begins with it, or with the variant.
            let shown = format!("{cause:?}");
            types.extend(first_word(&shown).map(Value::from));
            let of_sqlite = shown.split_once("extended_code: ").and_then(|(_, rest)| first_word(rest));
            codes.extend(of_sqlite.map(|code| format!("SQLITE_{code}").into()));
        }
    }
    object! {"kind": "error", "types": types, "codes": codes, "stack": stack}
}

/// Why a call on a node has no result. Unlike an [`Error`], it can be stored where threads share it.
pub struct Problem {
    pub status: &'static str,
    text: String,
    facts: Value,
}

impl Problem {
    pub fn new(status: &'static str, text: String) -> Self {
        Self { status, text, facts: Value::Null }
    }

    pub fn of(error: &Error) -> Self {
        let status = status_of(error);
        Self {
            status,
            text: if status == "skipped" { String::new() } else { shortened(error.to_string()) },
            facts: facts_of(error),
        }
    }

    /// The status, the text, the place and the facts. The place is empty, because the facts have the stack.
    pub fn into_items(self) -> [Value; 4] {
        [self.status.into(), self.text.into(), "".into(), self.facts]
    }
}

/// The message of an error may quote a huge value.
fn shortened(text: String) -> String {
    match text.char_indices().nth(4000) {
        Some((end, _)) => format!("{}... ({} characters)", &text[..end], text.chars().count()),
        None => text,
    }
}

fn first_word(text: &str) -> Option<&str> {
    text.split(|c: char| !c.is_alphanumeric()).next().filter(|word| !word.is_empty())
}
