//! Answers the requests `calls` and `model`.

use crate::arguments::Decode;
use crate::error::{facts_of, status_of, Result};
use crate::json::{object, Value};
use crate::methods::{verb_of, Methods};
use crate::panics::{charge, join, unwind_on_panic};
use crate::store::{Call, Store};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicI64, Ordering::SeqCst};
use std::thread;
use std::time::{Duration, Instant};

struct Outcome {
    /// An error has its status, its text and its facts.
    result: std::result::Result<Value, (&'static str, String, Value)>,
    times: [u64; 2],
}

pub fn encoded(store: &Store, result: Value) -> Value {
    match store.contract["values"].text() {
        "bytes" => result,
        _ => result.textual(),
    }
}

fn timed_call(store: &Store, call: &Call) -> Outcome {
    let called = store.env.now_ms();
    let result =
        charge(unwind_on_panic(|| store.call(call))).map_err(|error| (status_of(&error), error.to_string(), facts_of(&error)));
    Outcome { result, times: [called, store.env.now_ms() + 1] }
}

/// Makes as many calls as it can in a second.
pub fn answer_calls(store: &Store, request: &Value) -> Value {
    let (calls, order) = (Vec::<Call>::decode(&request["calls"]), Vec::<i64>::decode(&request["order"]));
    let until = Instant::now() + Duration::decode(&request["call_timeout_ms"]).min(Duration::from_secs(1));
    if order.is_empty() {
        let in_time = calls.iter().enumerate().take_while(|(i, _)| *i == 0 || Instant::now() < until);
        return report(store, in_time.map(|(_, call)| timed_call(store, call)).collect());
    }
    let outcomes = overlap(store, &calls, &order, until);
    object! {"order": Value::from_iter(order.into_iter().take(2 * outcomes.len()))}.merged(report(store, outcomes))
}

/// Follows `order`, in which 2 starts the second call and -2 waits for it.
/// Starting a thread takes longer than many calls, so the calls before a wait spin until all of them are ready.
fn overlap(store: &Store, calls: &[Call], order: &[i64], until: Instant) -> Vec<Outcome> {
    let ready = AtomicI64::new(0);
    let call_at = |at: usize| {
        let last = order[at..].iter().copied().take_while(|step| *step > 0).last().unwrap_or(0);
        ready.fetch_add(1, SeqCst);
        while ready.load(SeqCst) < last {
            thread::yield_now();
        }
        timed_call(store, &calls[order[at] as usize - 1])
    };
    thread::scope(|scope| {
        let (mut open, mut outcomes) = (BTreeMap::new(), BTreeMap::new());
        for (at, &step) in order.iter().enumerate() {
            if step > 0 && order[at + 1] == -step {
                outcomes.insert(step, call_at(at));
            } else if step > 0 {
                open.insert(step, scope.spawn(move || call_at(at)));
            } else if let Some(thread) = open.remove(&-step) {
                outcomes.insert(-step, join(thread));
            }
            if open.is_empty() && Instant::now() > until {
                break;
            }
        }
        outcomes.into_values().collect()
    })
}

fn report(store: &Store, outcomes: Vec<Outcome>) -> Value {
    let times: Value = outcomes.iter().filter(|_| store.is_timed).flat_map(|outcome| outcome.times).collect();
    let (mut results, mut problems) = (Vec::new(), Vec::new());
    for (i, outcome) in outcomes.into_iter().enumerate() {
        results.push(outcome.result.unwrap_or_else(|(status, text, facts)| {
            problems.push(Value::List(vec![i.into(), status.into(), text.into(), "".into(), facts]));
            Value::Null
        }));
    }
    object! {"results": encoded(store, results.into()), "problems": problems, "times": times}
}

/// The states of the reference from 1 on: the number of the state before each, and the call that leads from there.
/// State 0 is a new reference.
#[derive(Default)]
pub struct Model(Vec<(usize, Value)>);

impl Model {
    pub fn steps(&mut self, store: &Store, request: &Value) -> Result<Value> {
        let mut at = request["state"].int() as usize;
        let reference = self.restore(store, at)?;
        let steps = request["calls"].items().iter().map(|call| {
            self.0.push((at, call.clone()));
            at = self.0.len();
            Ok(Value::List(vec![at.into(), encoded(store, apply(&reference, call)?)]))
        });
        steps.collect()
    }

    fn restore(&self, store: &Store, at: usize) -> Result<Methods> {
        if at == 0 {
            return store.table().open("reference", &[]);
        }
        let (before, call) = &self.0[at - 1];
        let reference = self.restore(store, *before)?;
        apply(&reference, call).and(Ok(reference))
    }
}

fn apply(reference: &Methods, call: &Value) -> Result<Value> {
    let Call { method, arguments, .. } = Call::decode(call);
    let name = if verb_of(method) == "operation" { method } else { verb_of(method) };
    reference.value(name, arguments).map_err(|error| format!("{name} of the reference: {error}").into())
}
