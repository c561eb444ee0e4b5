//! The event loop of a set of nodes: performs the steps of docs/spec/network-protocol.md, and makes no choice.

use crate::answer::{Attempt, Outcome};
use crate::arguments::Decode;
use crate::calls::encoded;
use crate::debugging::mark_output;
use crate::error::{misuse, Pending, Problem, Result};
use crate::json::{object, Value};
use crate::methods::verb_of;
use crate::node::{AnyState, Nodes, Process};
use crate::panics::{charge, error_on_panic};
use crate::points::{fields_in, with_points, Points};
use crate::store::{Call, Opener, Store, Tokens};
use crate::world::{Countdown, Counted, Event, Life, Mode, Position, Rule, World};
use crate::{lock, Env};
use std::collections::BTreeMap;
use std::mem;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex};

/// What runs one node, and outlasts its crashes.
struct Host<'a> {
    life: Arc<Life>,
    process: Box<dyn Process>,
    store: Option<Store<'a>>,
    inbox: Vec<(Position, Event)>,
    is_paused: bool,
    keeps_messages: bool,
}

impl Host<'_> {
    /// Closes the table, which keeps the tokens of its clients. Errors of a dead node do not count.
    fn close(&mut self) {
        self.life.end();
        if let Some(store) = self.store.take() {
            drop(error_on_panic(move || store.close()));
        }
        drop(error_on_panic(|| {
            self.process.release();
            Ok(())
        }));
    }
}

struct OpenCall {
    call: Value,
    node: usize,
    tries_left: i64,
    /// How often its client had moved when it was made.
    moves: usize,
}

/// Where a client that has reconnected is now.
#[derive(Clone, Copy)]
struct Moved {
    node: usize,
    moves: usize,
}

pub struct Network<'a> {
    nodes: Nodes,
    open: Opener<'a>,
    env: Env,
    world: Arc<Mutex<World>>,
    hosts: Vec<Host<'a>>,
    /// The node whose code ran last.
    current: usize,
    calls_made: usize,
    calls: BTreeMap<usize, OpenCall>,
    moved: BTreeMap<String, Moved>,
    tokens: Tokens,
    at: Vec<Value>,
    ended: Vec<Value>,
    passed: Vec<Value>,
    failure: Option<Value>,
    marks: bool,
    has_journal: bool,
    inspection: Inspection,
}

#[derive(Default)]
struct Inspection {
    states: Vec<AnyState>,
    /// By node: the latest one of its current life.
    texts: BTreeMap<usize, String>,
    /// The fields of each state that the harness checks, and by node their latest values.
    watched: Value,
    fields: BTreeMap<usize, Value>,
    calls_verb: bool,
    broken: Option<Value>,
}

impl<'a> Network<'a> {
    /// Starts the nodes. `run` is the `api` of the request `reset`.
    pub fn new(nodes: Nodes, open: Opener<'a>, env: Env, run: &Value) -> Result<Self> {
        let world = Arc::new(Mutex::new(World::new(nodes.count, run)));
        let (hosts, calls, moved, tokens, at, ended) = Default::default();
        let (current, calls_made, passed, failure) = Default::default();
        let marks = run["marks"].is_true();
        let inspection = Inspection { states: (0..nodes.count).map(|_| None).collect(), ..Inspection::default() };
        let mut network = Self {
            nodes,
            open,
            env,
            world,
            hosts,
            current,
            calls_made,
            calls,
            moved,
            tokens,
            at,
            ended,
            passed,
            failure,
            marks,
            has_journal: !run["journal"].text().is_empty(),
            inspection,
        };
        with_points(|points| points.network = Some((Arc::clone(&network.world), 0)));
        (0..network.nodes.count).try_for_each(|id| error_on_panic(|| network.start(id, false)))?;
        if !network.nodes.invariants.is_empty() && !network.hosts[0].process.has_state() {
            return misuse("the invariant of a network needs the states of its nodes; call Node::state when a node starts");
        }
        Ok(network)
    }

    pub fn count(&self) -> usize {
        self.nodes.count
    }

    /// A second store with the table of node 0, for the offer and the reference. It must not be called or closed.
    pub fn description(&self) -> Store<'a> {
        let table = self.hosts[0].store.as_ref().map(Store::table).unwrap_or_default();
        Store::of(table, self.open, self.env.clone(), Tokens::default())
    }

    /// Returns the `api` of the response.
    pub fn perform(&mut self, steps: &[Value]) -> Result<Value> {
        for step in steps {
            if self.has_failed() || lock(&self.world).storm.is_some() {
                break;
            }
            self.step(step)?;
        }
        self.fail_on(charge(Ok(())));
        let fields =
            object! {"at": mem::take(&mut self.at), "ended": mem::take(&mut self.ended), "passed": mem::take(&mut self.passed)};
        let failure = self.failure.clone().map(|failure| object! {"failure": failure});
        let broken = self.inspection.broken.clone().map(|broken| object! {"broken": broken});
        let fields = fields.merged(with_points(Points::take_rows));
        Ok(lock(&self.world).report().merged(fields).merged(failure.into()).merged(broken.into()))
    }

    /// Comes before any code of a node.
    fn enter(&mut self, node: usize) {
        if mem::replace(&mut self.current, node) != node {
            with_points(|points| points.network.iter_mut().for_each(|(_, current)| *current = node));
        }
        if self.marks {
            let world = lock(&self.world);
            mark_output(&format!("node {} {} {node}", world.tick, world.clock));
        }
        if self.has_journal {
            lock(&self.world).trace("node", [node.into()]);
        }
    }

    fn has_failed(&self) -> bool {
        self.failure.is_some() || self.inspection.broken.is_some()
    }

    fn fail_on(&mut self, result: Result) {
        if let Err(error) = result {
            self.fail(Problem::of(&error));
        }
    }

    fn fail(&mut self, problem: Problem) {
        self.failure.get_or_insert([self.current.into()].into_iter().chain(problem.into_items()).collect());
    }

    fn step(&mut self, step: &Value) -> Result {
        let (what, number) = (step.at(0).text(), |index| step.at(index).int());
        let (a, b) = (number(1) as usize, number(2) as usize);
        if what != "run" {
            self.at.extend(lock(&self.world).tick().map(Value::from));
        }
        match what {
            "run" => self.run(number(1), step.at(2).text(), number(3) as usize, number(4))?,
            "call" => self.add_call(a, number(2), step.at(3)),
            "link" => {
                let mode = match step.at(3).text() {
                    "drop" => Mode::Drop,
                    "delay" => Mode::Delay,
                    "reorder" => Mode::Reorder,
                    "copy" => Mode::Copy,
                    other => return Err(format!("there is no mode {other:?}").into()),
                };
                let rule = Rule { mode, ms: number(4), count: number(5), fault: number(6), messages: 0 };
                let link = &mut lock(&self.world).links[a][b];
                (link.rule, link.delays) = (Some(rule), step.at(7).items().iter().map(Value::int).collect());
            }
            "heal" => lock(&self.world).heal(a, b),
            "crash" => self.crash(a, step.at(2).is_true()),
            "start" => {
                let started = error_on_panic(|| self.start(a, step.at(2).is_true()));
                self.fail_on(started);
            }
            "disk" => lock(&self.world).sync_times[a] = number(2),
            "check" => self.inspection.calls_verb = true,
            "points" => with_points(|points| points.apply(step.at(2))),
            "watch" => self.inspection.watched = step.at(2).clone(),
            "pause" => self.hosts[a].is_paused = true,
            "resume" => self.resume(a),
            "skew" => lock(&self.world).skews[a] = number(2),
            "connect" => [(a, b), (b, a)].into_iter().for_each(|(node, peer)| self.connect(node, peer)),
            _ => return Err(format!("there is no step {what:?}").into()),
        }
        Ok(())
    }

    fn run(&mut self, ms: i64, until: &str, subject: usize, count: i64) -> Result {
        let (counted, awaited) = match until {
            "" => (None, None),
            "call" => (None, Some(subject)),
            "send" => (Some(Counted::Sends), None),
            "crash" => (Some(Counted::SendsUntilDeath), None),
            "receipt" => (Some(Counted::Receipts), None),
            _ => return Err(format!("there is no condition {until:?}").into()),
        };
        let end = lock(&self.world).clock + ms;
        lock(&self.world).countdown = counted.map(|counted| Countdown { counted, node: subject, left: count });
        while !self.has_failed() && awaited.map_or(true, |call| self.calls.contains_key(&call)) {
            match self.next_event(end) {
                Some((position, node, event)) => self.run_event(position, node, event),
                None => break,
            }
        }
        lock(&self.world).countdown = None;
        Ok(())
    }

    fn next_event(&self, end: i64) -> Option<(Position, usize, Event)> {
        let mut world = lock(&self.world);
        if world.storm.is_some() || matches!(&world.countdown, Some(countdown) if countdown.left <= 0) {
            return None;
        }
        world.take_due(end)
    }

    fn run_event(&mut self, position: Position, node: usize, event: Event) {
        let is_cancelled = match &event {
            Event::Message(_) => false,
            Event::Timer(alarm) => alarm.is_cancelled.load(Relaxed) || !alarm.life.is_alive(),
            Event::Call(number) => !self.calls.contains_key(number),
            Event::Connection { life, .. } | Event::Sync(life, _) => !life.is_alive(),
        };
        if is_cancelled {
            return;
        }
        let host = &mut self.hosts[node];
        let is_down = !host.life.is_alive();
        if host.is_paused || (is_down && host.keeps_messages && matches!(event, Event::Message(_))) {
            host.inbox.push((position, event));
        } else if !is_down {
            self.enter(node);
            let handled = error_on_panic(|| self.deliver(node, event));
            self.fail_on(handled);
            self.end_finished();
            self.inspect(node);
        } else if let Event::Call(number) = event {
            self.reject_as_down(number, node);
        }
    }

    /// Calls the code of a node that is up.
    fn deliver(&self, node: usize, event: Event) -> Result {
        let process = &self.hosts[node].process;
        match event {
            Event::Message(message) if lock(&self.world).receive(node, &message) => {
                process.receive(message.from, message.payload)
            }
            Event::Message(_) => Ok(()),
            Event::Timer(alarm) => {
                if alarm.repeats {
                    lock(&self.world).set_alarm(Arc::clone(&alarm));
                }
                lock(&alarm.fire)()
            }
            Event::Sync(_, end) => end(),
            Event::Call(number) => {
                self.make_call(number);
                Ok(())
            }
            Event::Connection { peer, number, .. } => {
                lock(&self.world).links[node][peer].known = number;
                process.connect(peer)
            }
        }
    }

    fn may_inspect(&self, node: usize) -> bool {
        self.hosts[node].life.is_alive() && !self.has_failed() && lock(&self.world).storm.is_none()
    }

    fn inspect(&mut self, node: usize) {
        if self.hosts[node].process.has_state() && self.may_inspect(node) {
            let checked = error_on_panic(|| {
                self.check_state(node);
                Ok(())
            });
            self.fail_on(checked);
        }
        if self.inspection.calls_verb && self.calls.is_empty() {
            for way in self.store_of(node).table().names.iter().filter(|name| verb_of(name) == "invariant") {
                if self.inspection.calls_verb && self.may_inspect(node) {
                    self.check_verb(node, way);
                }
            }
        }
    }

    fn check_state(&mut self, node: usize) {
        let Inspection { states, texts, watched, fields, broken, .. } = &mut self.inspection;
        let needs_text = watched.given().is_some() || lock(&self.world).notes_to_trace > 0;
        if let Some((state, text)) = self.hosts[node].process.read_state(needs_text) {
            let is_new = text.is_some() && texts.get(&node) != text.as_ref();
            if let Some(text) = text.as_ref().filter(|_| watched.given().is_some() && (is_new || !fields.contains_key(&node))) {
                let now = fields_in(text, watched);
                if fields.insert(node, now.clone()).as_ref() != Some(&now) {
                    lock(&self.world).note_watched(node, now);
                }
            }
            if let Some(text) = text.filter(|_| is_new) {
                lock(&self.world).note(node, "state", &text);
                texts.insert(node, text);
            }
            let previous = states[node].replace(state);
            if let Err(error) = self.nodes.invariants.iter().try_for_each(|check| check(states, node, &previous)) {
                *broken = Some(Value::List(vec![node.into(), error.to_string().into()]));
            }
        }
    }

    /// Calls the node's own table. A connection would take a session token early, and later hand back a stale one.
    fn check_verb(&mut self, node: usize, way: &str) {
        let attempt = Attempt { life: Arc::clone(&self.hosts[node].life), call: usize::MAX, tries_left: 1 };
        let tick = lock(&self.world).tick;
        let returned = error_on_panic(|| self.store_of(node).table().start(way, &[], Some(&attempt)));
        let answers = mem::take(&mut lock(&self.world).finished);
        let outcome = match returned {
            Ok(reply) => Some(Outcome::Answered(reply)),
            Err(error) if error.is::<Pending>() => {
                answers.into_iter().find(|(to, _)| to.call == attempt.call).map(|(_, outcome)| outcome)
            }
            Err(error) => Some(Outcome::Failed(Problem::of(&error))),
        };
        match outcome.filter(|_| lock(&self.world).tick == tick) {
            None => self.inspection.calls_verb = false,
            Some(Outcome::Failed(problem)) if problem.status == "threw" => self.fail(problem),
            Some(_) => {}
        }
    }

    fn connect(&self, node: usize, peer: usize) {
        let mut world = lock(&self.world);
        world.links[node][peer].connection += 1;
        let number = world.links[node][peer].connection;
        world.schedule(0, node, Event::Connection { life: Arc::clone(&self.hosts[node].life), peer, number });
    }

    fn start(&mut self, id: usize, is_synced: bool) -> Result {
        self.enter(id);
        let life = Life::new(&self.world, id);
        let process = (self.nodes.revive)(Arc::clone(&life), is_synced);
        match self.hosts.get_mut(id) {
            Some(host) => (host.life, host.process) = (life, process),
            None => self.hosts.push(Host { life, process, store: None, inbox: vec![], is_paused: false, keeps_messages: false }),
        }
        let table = self.hosts[id].process.start()?;
        self.hosts[id].store = Some(Store::of(table.into(), self.open, self.env.clone(), Arc::clone(&self.tokens)));
        self.resume(id);
        self.inspect(id);
        Ok(())
    }

    fn resume(&mut self, id: usize) {
        let (host, mut world) = (&mut self.hosts[id], lock(&self.world));
        host.is_paused = false;
        for ((due, order), event) in host.inbox.drain(..) {
            let due = if matches!(event, Event::Call(_)) { -1 } else { due }; // calls run first
            world.queue.insert((due, order), (id, event));
        }
    }

    fn crash(&mut self, id: usize, keeps_messages: bool) {
        self.enter(id);
        let host = &mut self.hosts[id];
        host.process.die();
        self.inspection.states[id] = None;
        self.inspection.texts.remove(&id);
        self.inspection.fields.remove(&id);
        (host.is_paused, host.keeps_messages) = (false, keeps_messages);
        host.inbox.retain(|(_, event)| keeps_messages && matches!(event, Event::Message(_)));
        for number in Vec::from_iter(self.calls.iter().filter(|(_, open)| open.node == id).map(|(number, _)| *number)) {
            self.end_call(number, Err(Problem::new("failed", format!("n{id} crashed"))));
        }
        self.hosts[id].close();
    }

    fn moves_of(&self, client: &str) -> usize {
        self.moved.get(client).map_or(0, |moved| moved.moves)
    }

    fn add_call(&mut self, home: usize, tries: i64, given: &Value) {
        let (call, number) = (Call::decode(given), self.calls_made);
        let giver = (call.method == "reconnect").then(|| call.arguments[0].text());
        let node = self.moved.get(giver.unwrap_or(call.client)).map_or(home, |moved| moved.node);
        let moves = self.moves_of(call.client);
        self.calls_made += 1;
        self.calls.insert(number, OpenCall { call: given.clone(), node, tries_left: tries, moves });
        if giver.is_none() {
            lock(&self.world).schedule(0, node, Event::Call(number));
        } else if self.hosts[node].life.is_alive() {
            self.enter(node);
            self.make_call(number);
            if matches!(lock(&self.world).finished.last(), Some((_, Outcome::Returned(Value::Bool(true))))) {
                self.moved.insert(call.client.into(), Moved { node: (node + 1) % self.count(), moves: moves + 1 });
            }
            self.end_finished();
        } else {
            self.reject_as_down(number, node);
        }
    }

    fn store_of(&self, node: usize) -> &Store<'a> {
        self.hosts[node].store.as_ref().expect("a node that is up has a store")
    }

    fn make_call(&self, number: usize) {
        let open = &self.calls[&number];
        let attempt = Attempt { life: Arc::clone(&self.hosts[open.node].life), call: number, tries_left: open.tries_left };
        let call = Call { attempt: Some(&attempt), ..Call::decode(&open.call) };
        if open.moves != self.moves_of(call.client) {
            return attempt.finish(Outcome::Failed(Problem::new("failed", "its client has moved".into())));
        }
        match error_on_panic(|| self.store_of(open.node).call(&call)) {
            Ok(result) => attempt.finish(Outcome::Returned(result)),
            Err(error) if error.is::<Pending>() => {}
            Err(error) => {
                // It comes first, so that an answer which the verb gave before its error does not hide that.
                let outcome = Outcome::Failed(Problem::of(&error));
                lock(&self.world).finished.insert(0, (attempt, outcome));
            }
        }
    }

    /// Ends the calls that have finished in this event. Only the first outcome of an attempt counts.
    fn end_finished(&mut self) {
        let mut finished = {
            let mut world = lock(&self.world);
            world.depth = 0;
            mem::take(&mut world.finished)
        };
        finished.sort_by_key(|(attempt, _)| attempt.call);
        for (attempt, outcome) in finished {
            let open = match self.calls.get(&attempt.call) {
                Some(open) if attempt.life.is_alive() && open.tries_left == attempt.tries_left => open,
                _ => continue,
            };
            let store = self.store_of(open.node);
            let result = match outcome {
                Outcome::Returned(result) => Ok(result),
                Outcome::Answered(reply) => {
                    error_on_panic(|| store.finish(&Call::decode(&open.call), reply)).map_err(|error| Problem::of(&error))
                }
                Outcome::Failed(problem) => Err(problem),
            };
            let result = result.map(|result| encoded(store, result));
            self.end_call(attempt.call, result);
        }
    }

    fn reject_as_down(&mut self, number: usize, node: usize) {
        self.end_call(number, Err(Problem::new("rejected", format!("n{node} is down"))));
    }

    /// A rejected call with tries left goes to the next node instead.
    fn end_call(&mut self, number: usize, result: std::result::Result<Value, Problem>) {
        let open = self.calls.remove(&number).expect("only an open call is ended");
        if matches!(&result, Err(problem) if problem.status == "rejected") && open.tries_left > 1 {
            let node = (open.node + 1) % self.count();
            self.calls.insert(number, OpenCall { node, tries_left: open.tries_left - 1, ..open });
            self.passed.push([number as i64, lock(&self.world).tick, node as i64].map(Value::from).into_iter().collect());
            lock(&self.world).schedule(0, node, Event::Call(number));
            return;
        }
        let [tick, clock] = lock(&self.world).tick();
        let mut row = Vec::with_capacity(6);
        row.extend([number as i64, tick, clock, open.node as i64].map(Value::from));
        match result {
            Ok(result) => row.push(result),
            Err(problem) => row.extend([Value::Null, Value::from_iter(problem.into_items())]),
        }
        self.ended.push(row.into());
    }
}

/// Events hold lives, which hold the world, so the queue has to be emptied.
impl Drop for Network<'_> {
    fn drop(&mut self) {
        self.hosts.iter_mut().for_each(Host::close);
        let world = mem::replace(&mut *lock(&self.world), World::new(self.nodes.count, &Value::Null));
        drop(world); // after the lock is released, because it holds closures of the user's
    }
}
