//! Answers the request `model`.

use crate::arguments::Decode;
use crate::calls::encoded;
use crate::error::{misuse, status_of, Result};
use crate::json::Value;
use crate::methods::{verb_of, Methods};
use crate::store::{Call, Store};
use std::cell::RefCell;
use std::mem;

/// Of the call that a reference is making.
#[derive(Default)]
struct Choices {
    /// By the program.
    given: Vec<usize>,
    /// That it has asked with.
    counts: Vec<usize>,
}

thread_local!(static CHOICES: RefCell<Choices> = RefCell::default());

/// For a reference: any number below `count`. The store may do what the reference does for any of them.
pub fn choose(count: usize) -> usize {
    CHOICES.with(|choices| {
        let Choices { given, counts } = &mut *choices.borrow_mut();
        counts.push(count);
        given.get(counts.len() - 1).copied().unwrap_or(0)
    })
}

/// For a reference: true only for a call that a fault may have ended here. The reference then returns at once.
pub fn interrupted() -> bool {
    choose(0) == 1
}

/// The one that is open.
#[derive(Default)]
pub struct Reference(Methods);

impl Reference {
    fn open(&mut self, store: &Store) -> Result {
        self.close()?;
        self.0 = store.table().open("reference", &[]).unwrap_or_default();
        Ok(())
    }

    pub fn close(&mut self) -> Result {
        mem::take(&mut self.0).release()
    }

    /// Those that are not operations.
    pub fn verbs(&mut self, store: &Store) -> Result<Value> {
        let table = store.table();
        if table.operations.is_empty() {
            return Ok(Value::Null);
        }
        self.open(store)?;
        match table.operations.keys().find(|name| !self.0.operations.contains_key(*name)) {
            Some(name) => misuse(format!("the operation {name} has to be in the table's reference too")),
            None => Ok(self.0.verbs()),
        }
    }

    pub fn steps(&mut self, store: &Store, request: &Value) -> Result<Value> {
        if request["state"].int() == 0 {
            self.open(store)?;
        }
        request["calls"]
            .items()
            .iter()
            .zip(request["choices"].items())
            .map(|(call, given)| self.step(store, call, given))
            .collect()
    }

    fn step(&self, store: &Store, call: &Value, given: &Value) -> Result<Value> {
        let Call { method, arguments, .. } = Call::decode(call);
        let name = if verb_of(method) == "operation" { method } else { verb_of(method) };
        CHOICES.with(|choices| choices.replace(Choices { given: Vec::decode(given), counts: Vec::new() }));
        let (expected, is_refused) = match self.0.value(name, arguments) {
            Ok(expected) => (encoded(store, expected), false),
            Err(error) if status_of(&error) == "rejected" => (Value::Null, true),
            Err(error) => return Err(format!("{name} of the reference: {error}").into()),
        };
        Ok(Value::List(vec![1.into(), expected, Value::from_iter(CHOICES.with(RefCell::take).counts), is_refused.into()]))
    }
}
