//! Tests a store with random concurrent calls and faults, from an ordinary `#[test]`.
//!
//! ```no_run
//! use causalcheck::{Table, Test};
//! use std::collections::HashMap;
//!
//! Test::new().disposable().check(|_| {
//!     Ok(Table::exclusive(HashMap::new())
//!         .put(|map, key, value| {
//!             map.insert(key.to_vec(), value.to_vec());
//!             Ok(())
//!         })
//!         .get(|map, key| Ok(map.get(key).cloned())))
//! });
//! ```
//!
//! The program `causalcheck` draws the calls, checks their results and shrinks failures. This crate only makes the calls.
//! See docs/reference/rust.md.

mod adapter;
mod answer;
mod arguments;
mod byte_keys;
mod calls;
mod cargo;
mod cascade;
mod contract;
mod debugging;
mod env;
mod error;
mod json;
mod methods;
mod network;
mod node;
mod panics;
mod points;
mod reference;
mod runner;
mod serve;
mod store;
mod table;
mod test;
mod watch;
mod world;

pub use answer::Answer;
pub use arguments::{Data, Param, Range, Step, StepResult, Write};
pub use contract::{
    Claim, Consistency, Contract, Cursors, Dictionary, Durability, Eviction, Fault, FileSystem, Links, Offsets, QueueOrder,
    Scope, Values,
};
pub use env::{Env, S3Access};
pub use error::{Error, Rejected, Result, Unavailable};
pub use json::Value;
pub use node::{Handled, Node, Nodes, Timer};
pub use reference::{choose, interrupted};
pub use table::{AnyTable, Exclusive, Later, Shared, Table};
pub use test::{Test, AUTO_JOBS};
pub use watch::{Change, Watcher};

use std::sync::{Mutex, MutexGuard, PoisonError};

fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

/// Ignores poison: the panic that causes it fails the test, and a second one would hide its message.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
