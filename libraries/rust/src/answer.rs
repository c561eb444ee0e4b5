//! Lets a call on a node finish after its verb has returned.

use crate::error::{Located, Problem};
use crate::methods::Reply;
use crate::panics::frame_at;
use crate::world::Life;
use crate::{lock, Error, Value};
use std::fmt;
use std::panic::Location;
use std::sync::Arc;

/// Finishes a call whose verb was added in [`Table::later`](crate::Table::later).
///
/// Store it, and use it in a later handler of the same node. If it is dropped, the call never finishes.
#[must_use = "the call stays open until it gets an answer"]
pub struct Answer<T = ()> {
    pub(crate) attempt: Attempt,
    pub(crate) convert: fn(T) -> Reply,
}

impl<T> Answer<T> {
    /// The call returns `result`.
    pub fn ok(self, result: T) {
        self.attempt.finish(Outcome::Answered((self.convert)(result)));
    }

    /// The call fails, as if its verb had returned `error`. That may be [`Rejected`](crate::Rejected).
    #[track_caller]
    pub fn err(self, error: impl Into<Error>) {
        let error = Located { error: error.into(), frame: frame_at("answer", Location::caller()) };
        self.attempt.finish(Outcome::Failed(Problem::of(&error.into())));
    }
}

impl<T> fmt::Debug for Answer<T> {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        write!(out, "Answer({})", self.attempt.call)
    }
}

/// One call at one node. A rejected call has a further attempt at the next node.
#[derive(Clone)]
pub struct Attempt {
    pub life: Arc<Life>,
    pub call: usize,
    pub tries_left: i64,
}

pub enum Outcome {
    Returned(Value),
    /// The store has not seen this reply yet, and may have to keep a handle or receipt.
    Answered(Reply),
    Failed(Problem),
}

impl Attempt {
    /// The event loop ends the call after the current event.
    pub fn finish(self, outcome: Outcome) {
        if self.life.is_alive() {
            lock(&self.life.world).finished.push((self.clone(), outcome));
        }
    }
}
