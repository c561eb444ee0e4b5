//! Answers the request `calls`.

use crate::arguments::Decode;
use crate::error::{facts_of, status_of};
use crate::json::{object, Value};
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
    if request["burst"].is_true() {
        let (outcomes, order) = burst(store, &calls, until);
        return object! {"order": Value::from_iter(order)}.merged(report(store, outcomes));
    }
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

/// Makes the calls of a burst, with a thread for each client. Returns an outcome for each call, and the order in which those that
/// were made began and ended.
fn burst(store: &Store, calls: &[Call], until: Instant) -> (Vec<Outcome>, Vec<i64>) {
    // A client that is so many calls ahead of the list yields, but only a few times: it should also meet the middle of a long call.
    const LEAD_MAX: i64 = 8;
    const YIELDS_MAX: usize = 16;
    let mut loops = BTreeMap::<&str, Vec<usize>>::new();
    for (i, call) in calls.iter().enumerate() {
        loops.entry(call.client).or_default().push(i);
    }
    let (absent, events) = (AtomicI64::new(loops.len() as i64), AtomicI64::new(0));
    let work = |own: &[usize]| {
        absent.fetch_sub(1, SeqCst);
        while absent.load(SeqCst) > 0 {
            thread::yield_now();
        }
        let mut made = Vec::with_capacity(own.len());
        for &i in own {
            (0..YIELDS_MAX).take_while(|_| i as i64 > events.load(SeqCst) / 2 + LEAD_MAX).for_each(|_| thread::yield_now());
            let (start, outcome, end) = (events.fetch_add(1, SeqCst), timed_call(store, &calls[i]), events.fetch_add(1, SeqCst));
            let is_unknown = matches!(outcome.result, Err(("threw" | "failed", ..)));
            made.push((i, start, outcome, end));
            if is_unknown || Instant::now() > until {
                break;
            }
        }
        made
    };
    let made: Vec<_> = thread::scope(|scope| {
        let threads: Vec<_> = loops.values().map(|own| scope.spawn(|| work(own))).collect();
        threads.into_iter().flat_map(join).collect()
    });
    let mut outcomes: Vec<_> = calls.iter().map(|_| Outcome { result: Ok(Value::Null), times: [0, 0] }).collect();
    let mut order = vec![0; 2 * made.len()];
    for (i, start, outcome, end) in made {
        (order[start as usize], order[end as usize], outcomes[i]) = (i as i64 + 1, -(i as i64) - 1, outcome);
    }
    (outcomes, order)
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
