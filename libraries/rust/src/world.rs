//! The clock, the queue of events and the links of a simulated network: the state that the code of a node changes.
//! docs/spec/network-protocol.md defines it. The lock of a `World` is never held while a handler runs.

use crate::answer::{Attempt, Outcome};
use crate::json::{object, Value};
use crate::Result;
use std::any::Any;
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::fs::{File, OpenOptions};
use std::io::Write;
use std::mem;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering::Relaxed};
use std::sync::{Arc, Mutex};

const WALL_CLOCK_START: i64 = 1_767_225_600_000;
const MAX_TRACED_SENDS: usize = 20_000;
const STORM_DEPTH: i64 = 8;
const STORM_SENDS: usize = 10_000;
const STORM_EVENTS: usize = 1_000_000;

/// A node from one start to the next crash.
pub struct Life {
    pub world: Arc<Mutex<World>>,
    pub id: usize,
    is_alive: AtomicBool,
    last_sync_due: AtomicI64,
}

impl Life {
    pub fn new(world: &Arc<Mutex<World>>, id: usize) -> Arc<Self> {
        Arc::new(Self { world: Arc::clone(world), id, is_alive: true.into(), last_sync_due: 0.into() })
    }

    pub fn is_alive(&self) -> bool {
        self.is_alive.load(Relaxed)
    }

    /// Returns whether it was alive.
    pub fn end(&self) -> bool {
        self.is_alive.swap(false, Relaxed)
    }
}

/// A message of the user's type.
pub trait Payload: Debug + Send {
    fn copy(&self) -> Box<dyn Payload>;
    fn into_any(self: Box<Self>) -> Box<dyn Any>;
}

impl<M: Clone + Debug + Send + 'static> Payload for M {
    fn copy(&self) -> Box<dyn Payload> {
        Box::new(self.clone())
    }

    fn into_any(self: Box<Self>) -> Box<dyn Any> {
        self
    }
}

pub struct Message {
    pub from: usize,
    pub payload: Box<dyn Payload>,
    connection: u64,
    depth: i64,
    /// The tick of its send, if that is traced.
    sent: Option<i64>,
}

pub struct Alarm {
    pub life: Arc<Life>,
    pub ms: i64,
    pub repeats: bool,
    pub is_cancelled: AtomicBool,
    pub fire: Mutex<Box<dyn FnMut() -> Result + Send>>,
}

pub type SyncEnd = Box<dyn FnOnce() -> Result + Send>;

pub enum Event {
    Message(Message),
    Timer(Arc<Alarm>),
    Sync(Arc<Life>, SyncEnd),
    Call(usize),
    Connection { life: Arc<Life>, peer: usize, number: u64 },
}

/// The due time of an event, and the order of its scheduling.
pub type Position = (i64, u64);

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Mode {
    Drop,
    Delay,
    Reorder,
    Copy,
}

#[derive(Clone, Copy)]
pub struct Rule {
    pub mode: Mode,
    pub ms: i64,
    /// 0 means no end.
    pub count: i64,
    pub fault: i64,
    /// How many it has met.
    pub messages: usize,
}

#[derive(Clone, Default)]
pub struct Link {
    pub rule: Option<Rule>,
    /// Unless it is empty, messages take these in turn in place of the rule's `ms`.
    pub delays: Vec<i64>,
    pub connection: u64,
    /// The connection that the sender knows.
    pub known: u64,
    floor: i64,
    delayed: Vec<Position>,
}

/// What a step `run` counts at one node.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Counted {
    Sends,
    SendsUntilDeath,
    Receipts,
}

pub struct Countdown {
    pub counted: Counted,
    pub node: usize,
    pub left: i64,
}

/// Counts within one millisecond.
#[derive(Clone, Default)]
struct Burst {
    at: i64,
    count: usize,
}

impl Burst {
    /// Returns the count before this one.
    fn add(&mut self, clock: i64) -> usize {
        let earlier = if self.at == clock { self.count } else { 0 };
        *self = Self { at: clock, count: earlier + 1 };
        earlier
    }
}

#[derive(Default)]
pub struct World {
    pub clock: i64,
    /// The events, each with its node.
    pub queue: BTreeMap<Position, (usize, Event)>,
    /// By sender and receiver.
    pub links: Vec<Vec<Link>>,
    pub skews: Vec<i64>,
    pub sync_times: Vec<i64>,
    pub has_syncs: bool,
    pub countdown: Option<Countdown>,
    /// The calls that have finished in the current event.
    pub finished: Vec<(Attempt, Outcome)>,
    /// That of the message that is being received, or 0.
    pub depth: i64,
    pub storm: Option<usize>,
    pub tick: i64,
    scheduled: u64,
    seed: u32,
    draws: Vec<Burst>,
    deep_sends: Burst,
    /// Those of the busy milliseconds right before it.
    earlier_deep_sends: usize,
    burst_max: usize,
    journal: Option<File>,
    greatest_depth: i64,
    /// The shortest and the longest.
    timers: Option<(i64, i64)>,
    sends_to_trace: usize,
    pub notes_to_trace: usize,
    notes: Vec<Value>,
    fired: Vec<Value>,
    watched: Vec<Value>,
    hits: Vec<Value>,
    sends: Vec<Value>,
    receipts: Vec<Value>,
}

impl World {
    /// `run` is the `api` of the request `reset`.
    pub fn new(nodes: usize, run: &Value) -> Self {
        let traces = run["trace"].is_true();
        Self {
            links: vec![vec![Link::default(); nodes]; nodes],
            skews: vec![0; nodes],
            sync_times: vec![1; nodes],
            draws: vec![Burst::default(); nodes],
            seed: run["seed"].int() as u32,
            burst_max: STORM_SENDS.max(run["burst"].int() as usize),
            journal: OpenOptions::new().append(true).open(run["journal"].text()).ok(),
            sends_to_trace: if traces { MAX_TRACED_SENDS } else { 0 },
            notes_to_trace: if traces { MAX_TRACED_SENDS } else { 0 },
            ..Self::default()
        }
    }

    /// Returns the new tick, and the clock.
    pub fn tick(&mut self) -> [i64; 2] {
        self.tick += 1;
        [self.tick, self.clock]
    }

    pub fn wall_clock(&self, node: usize) -> i64 {
        WALL_CLOCK_START + self.clock + self.skews[node]
    }

    pub fn schedule(&mut self, after_ms: i64, node: usize, event: Event) -> Position {
        self.scheduled += 1;
        let position = (self.clock + after_ms, self.scheduled);
        self.queue.insert(position, (node, event));
        position
    }

    /// Removes the first event if it is due by `end`, and moves the clock up to it, or else to `end`.
    pub fn take_due(&mut self, end: i64) -> Option<(Position, usize, Event)> {
        let first = self.queue.keys().next().copied().filter(|(due, _)| *due <= end);
        self.clock = self.clock.max(first.map_or(end, |(due, _)| due));
        self.queue.remove_entry(&first?).map(|(position, (node, event))| (position, node, event))
    }

    pub fn set_alarm(&mut self, alarm: Arc<Alarm>) {
        let (node, ms) = (alarm.life.id, alarm.ms);
        self.timers = Some(self.timers.map_or((ms, ms), |(shortest, longest)| (shortest.min(ms), longest.max(ms))));
        self.schedule(ms, node, Event::Timer(alarm));
        self.watch_for_storm(node, 0);
    }

    pub fn begin_sync(&mut self, life: &Arc<Life>, end: SyncEnd) {
        let due = life.last_sync_due.load(Relaxed).max(self.clock + self.sync_times[life.id]);
        life.last_sync_due.store(due, Relaxed);
        self.note(life.id, "sync", "");
        self.schedule(due - self.clock, life.id, Event::Sync(Arc::clone(life), end));
        self.watch_for_storm(life.id, 0);
    }

    pub fn note(&mut self, node: usize, kind: &str, text: &str) {
        if self.notes_to_trace > 0 {
            self.notes_to_trace -= 1;
            self.notes.push(self.trace("notes", [node.into(), kind.into(), text.into()]));
        }
    }

    pub fn note_fired(&mut self, node: usize, number: i64) {
        self.fired.push(self.trace("fired", [node.into(), number.into()]));
    }

    pub fn note_watched(&mut self, node: usize, fields: Value) {
        self.watched.push(Value::List(vec![self.tick.into(), self.clock.into(), node.into(), fields]));
    }

    /// Returns a row for a list of the response, and writes it to the journal. If that fails, a failure only shows less.
    pub fn trace<const N: usize>(&self, list: &str, rest: [Value; N]) -> Value {
        let row = Value::from_iter([self.tick.into(), self.clock.into()].into_iter().chain(rest));
        if let Some(mut journal) = self.journal.as_ref() {
            drop(journal.write_all(format!("[\"{list}\",{row}]\n").as_bytes()));
        }
        row
    }

    /// Returns whether the sender has to die now.
    pub fn send(&mut self, from: usize, to: usize, payload: Box<dyn Payload>) -> bool {
        let [tick, clock] = self.tick();
        let (rule, depth) = (self.use_rule(from, to), self.depth + 1);
        let sent = (self.sends_to_trace > 0).then_some(tick);
        if sent.is_some() {
            self.sends_to_trace -= 1;
            let fault = rule.map_or(0, |rule| rule.fault);
            self.sends.push(self.trace("sends", [from.into(), to.into(), fault.into(), format!("{payload:?}").into()]));
        }
        let link = &mut self.links[from][to];
        let (connection, usual) = (link.known, (link.floor - clock).max(1));
        let message = |payload| Message { from, payload, connection, depth, sent };
        match rule.map(|rule| (rule.mode, 1 + rule.ms)) {
            None => self.post(usual, to, message(payload)),
            Some((Mode::Drop, _)) => {}
            Some((Mode::Delay, late)) => {
                link.floor = clock + usual.max(late);
                self.post(usual.max(late), to, message(payload));
            }
            Some((Mode::Reorder, late)) => self.post(late, to, message(payload)),
            Some((Mode::Copy, late)) => {
                self.post(usual, to, message(Payload::copy(&*payload)));
                self.post(late, to, message(payload));
            }
        }
        self.watch_for_storm(from, depth);
        self.count(Counted::Sends, from);
        self.count(Counted::SendsUntilDeath, from)
    }

    /// Returns the rule for the next message of a link.
    fn use_rule(&mut self, from: usize, to: usize) -> Option<Rule> {
        let link = &mut self.links[from][to];
        let rule = link.rule?;
        if rule.messages == 0 {
            self.hits.push(rule.fault.into());
        }
        link.rule = (rule.count != 1).then_some(Rule { count: rule.count - 1, messages: rule.messages + 1, ..rule });
        Some(Rule { ms: rule.messages.checked_rem(link.delays.len()).map_or(rule.ms, |turn| link.delays[turn]), ..rule })
    }

    fn post(&mut self, after_ms: i64, to: usize, message: Message) {
        let from = message.from;
        let position = self.schedule(after_ms, to, Event::Message(message));
        if after_ms > 1 {
            self.links[from][to].delayed.push(position);
        }
    }

    fn watch_for_storm(&mut self, node: usize, depth: i64) {
        let Burst { at, count } = self.deep_sends;
        if depth >= STORM_DEPTH && at != self.clock {
            self.earlier_deep_sends =
                if at + 1 == self.clock && count > STORM_SENDS { self.earlier_deep_sends + count } else { 0 };
        }
        let is_long = depth >= STORM_DEPTH && self.earlier_deep_sends + self.deep_sends.add(self.clock) >= self.burst_max;
        if is_long || self.queue.len() >= STORM_EVENTS {
            self.storm.get_or_insert(node);
        }
    }

    /// Returns whether this ends the countdown.
    fn count(&mut self, counted: Counted, node: usize) -> bool {
        match &mut self.countdown {
            Some(countdown) if countdown.counted == counted && countdown.node == node => {
                countdown.left -= 1;
                countdown.left == 0
            }
            _ => false,
        }
    }

    /// Records a receipt, or returns false if the message belongs to an earlier connection.
    pub fn receive(&mut self, to: usize, message: &Message) -> bool {
        if message.connection != self.links[message.from][to].connection {
            return false;
        }
        self.tick();
        self.receipts.extend(message.sent.map(|sent| self.trace("receipts", [sent.into()])));
        self.depth = message.depth;
        self.greatest_depth = self.greatest_depth.max(message.depth);
        self.count(Counted::Receipts, to);
        true
    }

    pub fn heal(&mut self, from: usize, to: usize) {
        let (link, soon) = (&mut self.links[from][to], self.clock + 1);
        (link.rule, link.floor) = (None, 0);
        for position in mem::take(&mut link.delayed).into_iter().filter(|(due, _)| *due > soon) {
            if let Some((node, event)) = self.queue.remove(&position) {
                self.schedule(1, node, event);
            }
        }
    }

    pub fn random(&mut self, node: usize) -> u64 {
        fn mix(x: u32) -> u32 {
            let x = (x ^ (x >> 16)).wrapping_mul(0x21f0_aaad);
            let x = (x ^ (x >> 15)).wrapping_mul(0x735a_2d97);
            x ^ (x >> 15)
        }
        let (mut a, mut b) = (self.clock as u32, ((node << 24) | self.draws[node].add(self.clock)) as u32);
        a ^= mix(b.wrapping_add(self.seed));
        b ^= mix(a.wrapping_add(0x9e37_79b9));
        a ^= mix(b.wrapping_add(0x3c6e_f372));
        b ^= mix(a.wrapping_add(0xdaa6_6d2b));
        (u64::from(a) << 32) | u64::from(b)
    }

    /// Its fields of the response. The lists begin anew.
    pub fn report(&mut self) -> Value {
        let (shortest, longest) = self.timers.unwrap_or_default();
        let fields = object! {
            "hits": mem::take(&mut self.hits), "sends": mem::take(&mut self.sends), "receipts": mem::take(&mut self.receipts),
            "now": Value::from_iter([self.tick, self.clock]), "timers": Value::from_iter([shortest, longest]),
            "depth": self.greatest_depth, "notes": mem::take(&mut self.notes), "syncs": self.has_syncs,
            "full": self.queue.len() >= STORM_EVENTS, "fired": mem::take(&mut self.fired), "watched": mem::take(&mut self.watched),
        };
        fields.merged(self.storm.map(|node| object! {"storm": node}).into())
    }
}
