//! What the code of one node of a simulated network gets, and how the event loop calls that code.

use crate::error::{misuse, Located};
use crate::methods::Methods;
use crate::panics::frame_at;
use crate::points::with_points;
use crate::world::{Alarm, Life, Payload};
use crate::{lock, AnyTable, Env, Exclusive, Result, Table};
use std::any::{type_name, Any};
use std::collections::VecDeque;
use std::fmt::{self, Debug};
use std::mem;
use std::ops::{Deref, DerefMut};
use std::panic::Location;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex, RwLock, TryLockError, TryLockResult, Weak};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

const MAX_NODES: usize = 16;
const MAX_TIMER_MS: u128 = 1 << 31;

/// A set of nodes on a simulated network; see [`Env::nodes`]. It takes the place of a table.
#[must_use]
pub struct Nodes {
    pub(crate) count: usize,
    pub(crate) revive: Box<Revive>,
    pub(crate) invariants: Vec<Box<Invariant>>,
}

/// With true, the new life gets only what was synced.
type Revive = dyn Fn(Arc<Life>, bool) -> Box<dyn Process> + Send + Sync;
/// Gets all states, the node that has been inspected, and its state before.
type Invariant = dyn Fn(&[AnyState], usize, &AnyState) -> Result + Send + Sync;
pub type AnyState = Option<Box<dyn Any>>;

impl Nodes {
    /// Adds a rule that is checked after every event. It gets each [`Node::state`] after the event and before it, by the id of the
    /// node. A node that is down has `None`. An error or a panic fails the test.
    pub fn invariant<T: 'static, R: Handled>(
        mut self,
        check: impl Fn(&[Option<&T>], &[Option<&T>]) -> R + Send + Sync + 'static,
    ) -> Self {
        fn typed<T: 'static>(state: &AnyState) -> Option<&T> {
            let own = state.as_ref()?.downcast_ref();
            assert!(own.is_some(), "the invariant takes {}, but a node's state has another type", type_name::<T>());
            own
        }
        self.invariants.push(Box::new(move |states, node, previous| {
            let after = Vec::from_iter(states.iter().map(typed));
            let mut before = after.clone();
            before[node] = typed(previous);
            check(&after, &before).into_result()
        }));
        self
    }
}

impl AnyTable for Nodes {
    fn into_methods(self) -> Methods {
        Methods { nodes: Some(self), ..Methods::default() }
    }
}

impl Env {
    /// From 2 to 16 nodes on a simulated network, to be returned in place of a table. See docs/reference/networks.md.
    ///
    /// `start` returns the table of one node, and is called again after each crash. The contract is that of node 0.
    ///
    /// ```no_run
    /// use causalcheck::{Consistency, Contract, Node, Table, Test};
    /// use std::time::Duration;
    ///
    /// type Log = std::collections::BTreeSet<(std::time::SystemTime, String, String)>;
    /// struct Replica(Node<Replica, Log, Log>);
    ///
    /// Test::new().disposable().check(|env| {
    ///     env.nodes(3, |node: Node<Replica, Log, Log>| {
    ///         node.on_message(|Replica(node), _from, log| node.kept_mut().extend(log));
    ///         node.every(Duration::from_millis(50), |Replica(node)| {
    ///             node.peers().for_each(|peer| node.send(peer, node.kept().clone()));
    ///         });
    ///         Ok(Table::exclusive(Replica(node))
    ///             .text()
    ///             .contract(Contract::new().consistency(Consistency::Eventual))
    ///             .put(|Replica(node), key, value| {
    ///                 let now = node.now();
    ///                 node.kept_mut().insert((now, key.into(), value.into()));
    ///                 Ok(())
    ///             })
    ///             .get(|Replica(node), key| Ok(node.kept().iter().rfind(|row| row.1 == key).map(|row| row.2.clone()))))
    ///     })
    /// });
    /// ```
    pub fn nodes<S, M, K, D>(
        &self,
        count: usize,
        start: impl Fn(Node<S, M, K>) -> Result<Table<Exclusive<S>, D>> + Send + Sync + 'static,
    ) -> Result<Nodes>
    where
        S: Send + 'static,
        M: Clone + Debug + Send + 'static,
        K: Clone + Default + Send + Sync + 'static,
        D: ?Sized,
    {
        if !(2..=MAX_NODES).contains(&count) {
            return misuse(format!("nodes needs a number from 2 to {MAX_NODES}, not {count}"));
        }
        let start: Arc<Start<S, M, K>> = Arc::new(move |node| start(node).map(Table::into_parts));
        let disks = Vec::from_iter((0..count).map(|_| Arc::<Mutex<Disk<K>>>::default()));
        let revive = move |life: Arc<Life>, is_synced| -> Box<dyn Process> {
            let (disk, start) = (Arc::clone(&disks[life.id]), Arc::clone(&start));
            let kept = RwLock::new(lock(&disk).begin_life(is_synced));
            let (target, on_message, on_connect, state) = Default::default();
            Box::new(Node(Arc::new(Parts { life, count, start, kept, disk, target, on_message, on_connect, state })))
        };
        Ok(Nodes { count, revive: Box::new(revive), invariants: vec![] })
    }
}

/// What a handler or a timer returns: `()` or [`Result`]. An error or a panic fails the test.
pub trait Handled {
    #[doc(hidden)]
    fn into_result(self) -> Result;
}

impl Handled for () {
    fn into_result(self) -> Result {
        Ok(())
    }
}

impl Handled for Result {
    fn into_result(self) -> Result {
        self
    }
}

/// Cancels a timer of a [`Node`]. Dropping it does not.
#[derive(Clone, Default)]
pub struct Timer(Weak<Alarm>);

impl Debug for Timer {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        out.write_str("Timer")
    }
}

impl Timer {
    pub fn cancel(&self) {
        if let Some(alarm) = self.0.upgrade() {
            alarm.is_cancelled.store(true, Relaxed);
        }
    }
}

type Start<S, M, K> = dyn Fn(Node<S, M, K>) -> Result<(Arc<Exclusive<S>>, Methods)> + Send + Sync;
type Handler<S, A> = Mutex<Option<Arc<dyn Fn(&mut S, usize, A) -> Result + Send + Sync>>>;
/// With true, it also returns the text of the state.
type StateReader<S> = dyn Fn(&S, bool) -> (Box<dyn Any>, Option<String>) + Send + Sync;

/// The copies of `kept` that outlast a life.
#[derive(Default)]
struct Disk<K> {
    at_crash: K,
    durable: K,
    /// Of each sync that has not ended: its write, and then those that have overtaken it.
    syncing: VecDeque<Vec<DiskWrite<K>>>,
}

type DiskWrite<K> = Arc<dyn Fn(&mut K) + Send + Sync>;

impl<K: Clone + Default> Disk<K> {
    fn begin_life(&mut self, is_synced: bool) -> K {
        self.syncing.clear();
        if !is_synced {
            self.durable = mem::take(&mut self.at_crash);
        }
        self.durable.clone()
    }
}

struct Parts<S, M, K> {
    life: Arc<Life>,
    count: usize,
    start: Arc<Start<S, M, K>>,
    kept: RwLock<K>,
    disk: Arc<Mutex<Disk<K>>>,
    target: Mutex<Option<Arc<Exclusive<S>>>>,
    on_message: Handler<S, M>,
    on_connect: Handler<S, ()>,
    state: Mutex<Option<Box<StateReader<S>>>>,
}

/// One node, from a start to the next crash. Clones are the same node.
///
/// `S` is the target of its table, which handlers and timers get as the verbs do. `M` is a message, and `K` survives a restart.
/// Use it only in verbs, handlers and timers, since another thread would make runs irreproducible.
pub struct Node<S, M, K = ()>(Arc<Parts<S, M, K>>);

impl<S, M, K> Clone for Node<S, M, K> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

impl<S, M, K> Debug for Node<S, M, K> {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        write!(out, "n{}", self.0.life.id)
    }
}

impl<S: Send + 'static, M: Clone + Debug + Send + 'static, K: Clone + Send + Sync + 'static> Node<S, M, K> {
    /// Its number, from 0.
    pub fn id(&self) -> usize {
        self.0.life.id
    }

    /// The numbers of the other nodes, in ascending order.
    pub fn peers(&self) -> impl Iterator<Item = usize> {
        let id = self.id();
        (0..self.0.count).filter(move |other| *other != id)
    }

    /// Reads the data that survives a restart. The node may send meanwhile.
    #[track_caller]
    pub fn kept(&self) -> impl Deref<Target = K> + '_ {
        borrowed(self.0.kept.try_read(), "drop the guard of kept_mut before kept")
    }

    /// Changes the data that survives a restart.
    ///
    /// A crash can copy it within any `send`, so the guard has to be dropped first. The compiler checks that for this
    /// value, and `send` does for its clones.
    #[track_caller]
    pub fn kept_mut(&mut self) -> impl DerefMut<Target = K> + '_ {
        borrowed(self.0.kept.try_write(), "drop the other guard of kept before kept_mut")
    }

    /// Starts to make `kept` durable, as it is now, and calls `done` when that is done. Syncs end in order.
    /// See [`Contract::kept_needs_sync`](crate::Contract::kept_needs_sync).
    #[track_caller]
    pub fn sync<R: Handled>(&self, done: impl FnOnce(&mut S) -> R + Send + 'static) {
        self.sync_part(K::clone_from, done);
    }

    /// Makes `kept` durable at once, and takes no virtual time.
    #[track_caller]
    pub fn sync_now(&self) {
        self.sync_part_now(K::clone_from);
    }

    /// [`sync`](Self::sync) for a part of `kept`, as if that had a file of its own. `part` copies it:
    /// `|durable, kept| durable.log = kept.log.clone()`.
    #[track_caller]
    pub fn sync_part<R: Handled>(&self, part: fn(&mut K, &K), done: impl FnOnce(&mut S) -> R + Send + 'static) {
        let (node, life, place) = (self.clone(), &self.0.life, Location::caller());
        if life.is_alive() {
            let write = self.write_of(part);
            lock(&self.0.disk).syncing.push_back(vec![write]);
            let end = move || {
                let writes = lock(&node.0.disk).syncing.pop_front();
                node.make_durable(&writes.unwrap_or_default());
                located(node.with(done), "sync", place)
            };
            lock(&life.world).begin_sync(life, Box::new(end));
        }
    }

    /// The same at once.
    #[track_caller]
    pub fn sync_part_now(&self, part: fn(&mut K, &K)) {
        if self.0.life.is_alive() {
            let write = self.write_of(part);
            lock(&self.0.disk).syncing.iter_mut().for_each(|writes| writes.push(Arc::clone(&write)));
            self.make_durable(&[write]);
        }
    }

    /// As [`Env::buggify`], and false after the node's crash.
    pub fn buggify(&self, name: &str) -> bool {
        self.0.life.is_alive() && with_points(|points| points.buggify(name))
    }

    /// As [`Env::sometimes`].
    pub fn sometimes(&self, name: &str, condition: bool) {
        if self.0.life.is_alive() {
            with_points(|points| points.sometimes(name, condition));
        }
    }

    /// Sets the function that returns a little plain data, such as a role and a term. A failure prints each change of it,
    /// and [`Nodes::invariant`] checks it.
    pub fn state<T: Debug + 'static>(&self, read: impl Fn(&S) -> T + Send + Sync + 'static) {
        *lock(&self.0.state) = Some(Box::new(move |target, with_text| {
            let state = read(target);
            let text = with_text.then(|| format!("{state:?}"));
            (Box::new(state), text)
        }));
    }

    /// The node may crash right after it. Its code then goes on, but has no effect any more.
    #[track_caller]
    pub fn send(&self, to: usize, message: M) {
        let Parts { life, count, kept, .. } = &*self.0;
        assert!(to < *count, "send needs the id of a node, from 0 to {}, not {to}", count - 1);
        drop(borrowed(kept.try_read(), "drop the guard of kept_mut before send, where a crash may copy it"));
        if life.is_alive() && lock(&life.world).send(life.id, to, Box::new(message)) {
            self.die();
        }
    }

    /// Sets the handler that gets the sender and the message.
    #[track_caller]
    pub fn on_message<R: Handled>(&self, handler: impl Fn(&mut S, usize, M) -> R + Send + Sync + 'static) {
        let place = Location::caller();
        *lock(&self.0.on_message) =
            Some(Arc::new(move |target, from, message| located(handler(target, from, message), "on_message", place)));
    }

    /// With [`Links::Tcp`](crate::Links::Tcp): sets the handler of a new connection to a peer. Earlier messages may be lost.
    #[track_caller]
    pub fn on_connect<R: Handled>(&self, handler: impl Fn(&mut S, usize) -> R + Send + Sync + 'static) {
        let place = Location::caller();
        *lock(&self.0.on_connect) = Some(Arc::new(move |target, peer, ()| located(handler(target, peer), "on_connect", place)));
    }

    /// The time is rounded up to whole milliseconds, and at least one.
    #[track_caller]
    pub fn after<R: Handled>(&self, time: Duration, fire: impl FnOnce(&mut S) -> R + Send + 'static) -> Timer {
        let (place, mut fire) = (Location::caller(), Some(fire));
        self.timer(time, false, move |target| fire.take().map_or(Ok(()), |fire| located(fire(target), "after", place)))
    }

    #[track_caller]
    pub fn every<R: Handled>(&self, time: Duration, mut fire: impl FnMut(&mut S) -> R + Send + 'static) -> Timer {
        let place = Location::caller();
        self.timer(time, true, move |target| located(fire(target), "every", place))
    }

    /// The wall clock. It can be off, and can jump.
    pub fn now(&self) -> SystemTime {
        UNIX_EPOCH + Duration::from_millis(lock(&self.0.life.world).wall_clock(self.id()).max(0) as u64)
    }

    /// The time since the start of the run, on a clock that never jumps.
    pub fn monotonic(&self) -> Duration {
        Duration::from_millis(lock(&self.0.life.world).clock as u64)
    }

    /// 64 bits that depend on the seed of the run.
    pub fn random(&self) -> u64 {
        lock(&self.0.life.world).random(self.id())
    }

    /// Lends the target to a verb of another table, such as that of a connection or a namespace.
    #[track_caller]
    pub fn with<T>(&self, action: impl FnOnce(&mut S) -> T) -> T {
        const ADVICE: &str = "with is for the verbs of other tables; a node's own verbs, handlers and timers get the target";
        let target = lock(&self.0.target).clone().expect(ADVICE);
        let mut target = borrowed(target.0.try_lock(), ADVICE);
        action(target.as_mut().expect(ADVICE))
    }

    #[track_caller]
    fn write_of(&self, part: fn(&mut K, &K)) -> DiskWrite<K> {
        let copy = borrowed(self.0.kept.try_read(), "drop the guard of kept_mut before a sync").clone();
        lock(&self.0.life.world).has_syncs = true;
        Arc::new(move |durable| part(durable, &copy))
    }

    fn make_durable(&self, writes: &[DiskWrite<K>]) {
        writes.iter().for_each(|write| write(&mut lock(&self.0.disk).durable));
        lock(&self.0.life.world).note(self.id(), "synced", "");
    }

    fn timer(&self, time: Duration, repeats: bool, mut fire: impl FnMut(&mut S) -> Result + Send + 'static) -> Timer {
        let (node, life) = (self.clone(), &self.0.life);
        if !life.is_alive() {
            return Timer::default();
        }
        let alarm = Arc::new(Alarm {
            life: Arc::clone(life),
            ms: ((time.as_nanos() + 999_999) / 1_000_000).clamp(1, MAX_TIMER_MS) as i64,
            repeats,
            is_cancelled: false.into(),
            fire: Mutex::new(Box::new(move || node.with(&mut fire))),
        });
        let timer = Timer(Arc::downgrade(&alarm));
        lock(&life.world).set_alarm(alarm);
        timer
    }

    fn handle<A>(&self, handler: &Handler<S, A>, peer: usize, argument: A) -> Result {
        let handler = lock(handler).clone();
        handler.map_or(Ok(()), |handler| self.with(|target| handler(target, peer, argument)))
    }
}

/// All nodes run on one thread, so waiting for a lock would never end.
#[track_caller]
fn borrowed<G>(attempt: TryLockResult<G>, advice: &str) -> G {
    match attempt {
        Ok(guard) => guard,
        Err(TryLockError::Poisoned(poison)) => poison.into_inner(),
        Err(TryLockError::WouldBlock) => panic!("{advice}"),
    }
}

fn located(result: impl Handled, function: &str, place: &Location) -> Result {
    result.into_result().map_err(|error| Located { error, frame: frame_at(function, place) }.into())
}

/// A [`Node`] without its types, as the event loop sees it.
pub trait Process {
    fn start(&self) -> Result<Methods>;
    fn receive(&self, from: usize, message: Box<dyn Payload>) -> Result;
    fn connect(&self, peer: usize) -> Result;
    fn has_state(&self) -> bool;
    fn read_state(&self, with_text: bool) -> Option<(Box<dyn Any>, Option<String>)>;
    /// Copies `kept`, unless the node is dead already. What its code writes from now on is lost.
    fn die(&self);
    /// Drops the target and the handlers. They usually hold the node, which holds them.
    fn release(&self);
}

impl<S: Send + 'static, M: Clone + Debug + Send + 'static, K: Clone + Send + Sync + 'static> Process for Node<S, M, K> {
    fn start(&self) -> Result<Methods> {
        let (target, methods) = (self.0.start)(self.clone())?;
        *lock(&self.0.target) = Some(target);
        Ok(methods)
    }

    fn receive(&self, from: usize, message: Box<dyn Payload>) -> Result {
        self.handle(&self.0.on_message, from, *message.into_any().downcast().expect("all nodes have one type of message"))
    }

    fn connect(&self, peer: usize) -> Result {
        self.handle(&self.0.on_connect, peer, ())
    }

    fn has_state(&self) -> bool {
        lock(&self.0.state).is_some()
    }

    fn read_state(&self, with_text: bool) -> Option<(Box<dyn Any>, Option<String>)> {
        lock(&self.0.state).as_ref().map(|read| self.with(|target| read(target, with_text)))
    }

    fn die(&self) {
        if self.0.life.end() {
            lock(&self.0.disk).at_crash = self.kept().clone();
        }
    }

    fn release(&self) {
        let handlers = (lock(&self.0.on_message).take(), lock(&self.0.on_connect).take(), lock(&self.0.state).take());
        let target = lock(&self.0.target).take();
        drop((handlers, target.and_then(|target| lock(&target.0).take())));
    }
}
