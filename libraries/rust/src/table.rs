use crate::arguments::{Argument, Input};
use crate::byte_keys::key;
use crate::error::{misuse, skipped, Located};
use crate::methods::{bytes, Methods, Reply};
use crate::panics::frame_at;
use crate::{lock, Answer, Contract, Data, Param, Range, Result, Step, StepResult, Value, Watcher, Write};
use std::marker::PhantomData;
use std::panic::Location;
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// What a store, connection, namespace, snapshot, cursor or transaction can do. Only the listed verbs are called.
///
/// A store needs `put` and `get`, `enqueue` and `dequeue`, `commit_record` and `read`, or operations.
/// docs/reference/tables.md defines each verb. The table owns its target, and drops it to close it.
#[must_use]
pub struct Table<A, D: ?Sized = [u8]> {
    target: Arc<A>,
    methods: Methods,
    way: String,
    data: PhantomData<D>,
}

/// Verbs get `&S`, from several threads at once.
pub struct Shared<S>(S);

/// Verbs get `&mut S`, one at a time.
pub struct Exclusive<S>(pub(crate) Mutex<Option<S>>);

/// Adds verbs that get an [`Answer`] as their last argument; see [`Table::later`].
#[must_use]
pub struct Later<A, D: ?Sized = [u8]>(Table<A, D>);

/// A [`Table`] of any type.
pub trait AnyTable {
    #[doc(hidden)]
    fn into_methods(self) -> Methods;
}

impl<A: Send + Sync + 'static, D: ?Sized> AnyTable for Table<A, D> {
    fn into_methods(self) -> Methods {
        self.methods
    }
}

impl<S: Send + Sync + 'static> Table<Shared<S>> {
    /// For a target whose methods take `&self`. Calls overlap.
    pub fn shared(target: S) -> Self {
        Self::of(Shared(target), Methods { is_shared: true, ..Methods::default() })
    }
}

impl<S: Send + 'static> Table<Exclusive<S>> {
    /// For a target whose methods take `&mut self`.
    pub fn exclusive(target: S) -> Self {
        Self::of(Exclusive(Mutex::new(Some(target))), Methods::default())
    }
}

impl<A: Send + Sync + 'static, D: ?Sized> Table<A, D> {
    fn of(target: A, methods: Methods) -> Self {
        Self { target: Arc::new(target), methods, way: String::new(), data: PhantomData }
    }

    pub(crate) fn into_parts(self) -> (Arc<A>, Methods) {
        (self.target, self.methods)
    }

    #[track_caller]
    fn method(mut self, name: &str, f: impl Fn(&A, &mut Input) -> Result<Reply> + Send + Sync + 'static) -> Self {
        let (target, name, place) = (Arc::clone(&self.target), format!("{name}{}", self.way), Location::caller());
        let function = name.clone();
        let locate = move |error| Located { error, frame: frame_at(&function, place) }.into();
        self.methods.add(name, Box::new(move |input| f(&target, input).map_err(&locate)));
        self
    }

    /// The verbs that follow get `&str` instead of `&[u8]`.
    pub fn text(self) -> Table<A, str> {
        Table { target: self.target, methods: Methods { has_text: true, ..self.methods }, way: self.way, data: PhantomData }
    }

    pub fn contract(mut self, contract: Contract) -> Self {
        self.methods.contract = contract.0;
        self
    }

    /// Adds further implementations of verbs: `.way("peek", |table| table.get(...))`.
    /// The first way of a verb is the one without a name, or else the first that is added.
    pub fn way(self, name: &str, verbs: impl FnOnce(Self) -> Self) -> Self {
        Self { way: String::new(), ..verbs(Self { way: format!(".{name}"), ..self }) }
    }

    /// Adds verbs whose calls may finish in a later handler of their [`Node`](crate::Node), as after a quorum:
    /// `.later(|table| table.put(|replica, key, value, answer| ...))`. An error that the verb returns ends the call at once.
    pub fn later(self, verbs: impl FnOnce(Later<A, D>) -> Later<A, D>) -> Self {
        verbs(Later(self)).0
    }

    /// Says that this operation changes nothing, so that runs call it after each recovery.
    pub fn read_only(mut self, operation: &str) -> Self {
        self.methods.read_only.push(operation.into());
        self
    }

    /// Says that this operation returns an id, in which the store and its reference may differ.
    pub fn makes_id(mut self, operation: &str) -> Self {
        self.methods.makes_ids.push(operation.into());
        self
    }

    /// Makes a simple, correct implementation of the operations. Runs mix those with the verbs that it has too.
    pub fn reference<T: AnyTable>(self, make: impl Fn() -> T + Send + Sync + 'static) -> Self {
        self.method("reference", move |_, _| Ok(opened(make())))
    }
}

impl<S: Send + Sync + 'static, D: ?Sized> Table<Shared<S>, D> {
    #[track_caller]
    fn verb(self, name: &str, f: impl Fn(&S, &mut Input) -> Result<Reply> + Send + Sync + 'static) -> Self {
        self.method(name, move |target, input| f(&target.0, input))
    }
}

impl<S: Send + 'static, D: ?Sized> Table<Exclusive<S>, D> {
    #[track_caller]
    fn verb(self, name: &str, f: impl Fn(&mut S, &mut Input) -> Result<Reply> + Send + Sync + 'static) -> Self {
        self.method(name, move |target, input| f(lock(&target.0).as_mut().ok_or_else(skipped)?, input))
    }

    #[track_caller]
    fn last_verb(self, name: &str, f: impl Fn(S) -> Result + Send + Sync + 'static) -> Self {
        self.method(name, move |target, _| f(lock(&target.0).take().ok_or_else(skipped)?).map(Reply::from))
    }

    /// Ends the transaction that `begin` returned.
    #[track_caller]
    pub fn commit(self, f: impl Fn(S) -> Result + Send + Sync + 'static) -> Self {
        self.last_verb("commit", f)
    }

    /// Without it, a transaction is rolled back by dropping it.
    #[track_caller]
    pub fn rollback(self, f: impl Fn(S) -> Result + Send + Sync + 'static) -> Self {
        self.last_verb("rollback", f)
    }
}

/// Defines each verb for both kinds of target. A row has the method, its name in the protocol, its type parameters,
/// its arguments, its result, and the function that converts the result. Without `@at_once`, [`Later`] has the verbs too.
macro_rules! verbs {
    (@for $target:ty; $($(#[$doc:meta])* $method:ident $name:literal [$($generics:tt)*] ($($kind:ty),*) -> $result:ty, $convert:expr;)*) => {
        $(
            $(#[$doc])*
            #[track_caller]
            pub fn $method<$($generics)*>(self, f: impl Fn($target, $($kind),*) -> Result<$result> + Send + Sync + 'static) -> Self {
                self.verb($name, move |target, _input| f(target, $(<$kind>::take_from(_input)),*).map($convert).map(Into::into))
            }
        )*
    };
    (@later $target:ty; $($(#[$doc:meta])* $method:ident $name:literal [$($generics:tt)*] ($($kind:ty),*) -> $result:ty, $convert:expr;)*) => {
        $(
            $(#[$doc])*
            #[track_caller]
            pub fn $method<$($generics)*>(self, f: impl Fn($target, $($kind,)* Answer<$result>) -> Result + Send + Sync + 'static) -> Self {
                Self(self.0.verb($name, move |target, input| {
                    let answer = answer_to(input, |result: $result| converted(result, $convert))?;
                    f(target, $(<$kind>::take_from(input),)* answer).map(|()| Reply::Later)
                }))
            }
        )*

        /// A call of your own. Its results are compared with those of the `reference`.
        #[track_caller]
        pub fn operation<R: Into<Value>>(
            mut self,
            name: &str,
            params: &[Param],
            f: impl Fn($target, &[Value], Answer<R>) -> Result + Send + Sync + 'static,
        ) -> Self {
            self.0.methods.declare_operation(name, params);
            Self(self.0.verb(&format!("operation.{name}"), move |target, input| {
                f(target, input.values.as_slice(), answer_to(input, Reply::from)?).map(|()| Reply::Later)
            }))
        }
    };
    (@operation $target:ty) => {
        /// A call of your own. Its results are compared with those of the `reference`.
        #[track_caller]
        pub fn operation<R: Into<Value>>(
            mut self,
            name: &str,
            params: &[Param],
            f: impl Fn($target, &[Value]) -> Result<R> + Send + Sync + 'static,
        ) -> Self {
            self.methods.declare_operation(name, params);
            self.verb(&format!("operation.{name}"), move |target, input| f(target, input.values.as_slice()).map(Reply::from))
        }
    };
    (@at_once $($rows:tt)*) => {
        impl<S: Send + Sync + 'static, D: Data + ?Sized> Table<Shared<S>, D> {
            verbs! { @for &S; $($rows)* }
        }
        impl<S: Send + 'static, D: Data + ?Sized> Table<Exclusive<S>, D> {
            verbs! { @for &mut S; $($rows)* }
        }
    };
    ($($rows:tt)*) => {
        impl<S: Send + Sync + 'static, D: Data + ?Sized> Table<Shared<S>, D> {
            verbs! { @for &S; $($rows)* }
            verbs! { @operation &S }
        }
        impl<S: Send + 'static, D: Data + ?Sized> Table<Exclusive<S>, D> {
            verbs! { @for &mut S; $($rows)* }
            verbs! { @operation &mut S }
        }
        impl<S: Send + Sync + 'static, D: Data + ?Sized> Later<Shared<S>, D> {
            verbs! { @later &S; $($rows)* }
        }
        impl<S: Send + 'static, D: Data + ?Sized> Later<Exclusive<S>, D> {
            verbs! { @later &mut S; $($rows)* }
        }
    };
}

verbs! {
    put "put" [] (&D, &D) -> (), Value::from;
    get "get" [V: AsRef<[u8]>] (&D) -> Option<V>, optional;
    delete "delete" [] (&D) -> (), Value::from;
    has "has" [] (&D) -> bool, Value::from;
    /// A delete that returns whether there was a value.
    remove "remove" [] (&D) -> bool, Value::from;
    /// A delete that returns the value.
    take "take" [V: AsRef<[u8]>] (&D) -> Option<V>, optional;
    /// Takes the key, the new value and the expected one. Returns whether it wrote.
    put_if "putIf" [] (&D, Option<&D>, Option<&D>) -> bool, Value::from;
    put_if_absent "putIfAbsent" [] (&D, &D) -> bool, Value::from;
    /// Returns the value that the key has afterwards.
    get_or_put "getOrPut" [V: AsRef<[u8]>] (&D, &D) -> V, bytes;
    /// Returns the sum.
    increment "increment" [] (&D, i64) -> i64, Value::from;
    append "append" [] (&D, &D) -> (), |()| true;

    put_expiring "putExpiring" [] (&D, &D, Duration) -> (), Value::from;
    expire "expire" [] (&D, Duration) -> (), Value::from;
    time_to_live "timeToLive" [] (&D) -> Option<Duration>, Value::from;

    get_many "getMany" [V: AsRef<[u8]>] (Vec<&D>) -> Vec<Option<V>>, each(optional);
    has_many "hasMany" [] (Vec<&D>) -> Vec<bool>, Value::from_iter;
    put_many "putMany" [] (Vec<(&D, &D)>) -> (), Value::from;
    delete_many "deleteMany" [] (Vec<&D>) -> (), Value::from;
    batch "batch" [] (Vec<Write<D>>) -> (), Value::from;
    /// Returns a result for each step, or `Rejected` after a conflict.
    transact "transact" [V: AsRef<[u8]>] (Vec<Step<D>>) -> Vec<StepResult<V>>, each(step_result);

    /// The keys with a prefix.
    list "list" [K: AsRef<[u8]>] (&D) -> Vec<K>, each(key);
    scan "scan" [K: AsRef<[u8]>, V: AsRef<[u8]>] (Range<D>) -> Vec<(K, V)>, each(row);
    count "count" [] (Range<D>) -> usize, Value::from;
    size "size" [] () -> usize, Value::from;
    keys "keys" [K: AsRef<[u8]>] () -> Vec<K>, each(key);
    values "values" [V: AsRef<[u8]>] () -> Vec<V>, each(bytes);
    entries "entries" [K: AsRef<[u8]>, V: AsRef<[u8]>] () -> Vec<(K, V)>, each(row);
    /// The keys that hold a value.
    keys_with "keysWith" [K: AsRef<[u8]>] (&D) -> Vec<K>, each(key);
    clear "clear" [] () -> (), Value::from;
    delete_range "deleteRange" [] (Range<D>) -> (), Value::from;
    delete_prefix "deletePrefix" [] (&D) -> (), Value::from;

    /// Returns a table of reads.
    snapshot "snapshot" [T: AnyTable] () -> T, opened;
    /// Returns an exclusive table with `put` and `commit`, and optionally `rollback`, `delete` and reads.
    begin "begin" [T: AnyTable] () -> T, opened;
    /// Returns a table with `next`. It stays open across writes.
    iterate "iterate" [T: AnyTable] (Range<D>) -> T, opened;
    /// Returns a table with `seek` and `next`, and optionally `prev`.
    cursor "cursor" [T: AnyTable] () -> T, opened;
    /// Moves a cursor to the first key from the argument on. It is the first move, and follows any that returned `None`.
    seek "seek" [K: AsRef<[u8]>, V: AsRef<[u8]>] (&D) -> Option<(K, V)>, |pair| pair.map(row);
    next "next" [K: AsRef<[u8]>, V: AsRef<[u8]>] () -> Option<(K, V)>, |pair| pair.map(row);
    prev "prev" [K: AsRef<[u8]>, V: AsRef<[u8]>] () -> Option<(K, V)>, |pair| pair.map(row);

    sync "sync" [] () -> (), Value::from;
    /// Compacts or flushes, with no visible effect.
    maintain "maintain" [] () -> (), Value::from;
    /// Replaces `maintain` in a [`way`](Table::way) that the contract lists in `takes_node` or `removes_node`.
    maintain_node "maintainNode" [] (usize) -> (), Value::from;
    invariant "invariant" [] () -> (), Value::from;

    enqueue "enqueue" [] (&D) -> (), Value::from;
    /// Does not wait.
    dequeue "dequeue" [V: AsRef<[u8]>] () -> Option<V>, optional;
    /// Replaces `dequeue` in a queue with `ack`. Returns the value, and the receipt that `ack` or `nack` gets.
    dequeue_with_receipt "dequeue" [V: AsRef<[u8]>, R: AsRef<[u8]>] () -> Option<(V, R)>, message;
    ack "ack" [] (&D) -> (), Value::from;
    nack "nack" [] (&D) -> (), Value::from;
    length "length" [] () -> usize, Value::from;

    /// Appends a record to a topic, and returns its offset.
    commit_record "commit" [] (&D, &D) -> u64, Value::from;
    /// Returns the offset of the first record.
    commit_many "commitMany" [] (&D, Vec<&D>) -> u64, Value::from;
    /// Returns each record of a topic with its offset.
    read "read" [V: AsRef<[u8]>] (&D) -> Vec<(u64, V)>, each(record);
    read_from "readFrom" [V: AsRef<[u8]>] (&D, u64) -> Vec<(u64, V)>, each(record);
    /// Allows the log to drop the records before the offset.
    trim "trim" [] (&D, u64) -> (), Value::from;
    /// Removes the records from the offset on.
    truncate "truncate" [] (&D, u64) -> (), Value::from;
    commit_offset "commitOffset" [] (&D, u64) -> (), Value::from;
    committed_offset "committedOffset" [] (&D) -> Option<u64>, Value::from;
}

verbs! {
    @at_once
    /// Returns a function that ends the watch.
    watch "watch" [F: FnOnce() -> Result + Send + 'static] (&D, Watcher) -> F, subscribed;
    watch_prefix "watchPrefix" [F: FnOnce() -> Result + Send + 'static] (&D, Watcher) -> F, subscribed;
    /// Passes each record of a topic, from the first on, to [`Watcher::deliver`].
    subscribe "subscribe" [F: FnOnce() -> Result + Send + 'static] (&D, Watcher) -> F, subscribed;

    /// Returns the same verbs for a part of the store with keys of its own.
    namespace "namespace" [T: AnyTable] (&str) -> T, opened;
    /// Returns the same verbs for one client alone. Calls of different clients then overlap.
    connect "connect" [T: AnyTable] (&str) -> T, opened;
    /// Replaces `connect` if sessions outlast connections. It also gets the `token` of an earlier connection.
    connect_with_token "connectWithToken" [T: AnyTable] (&str, Option<&str>) -> T, opened;
    /// The session token of a connection, just before it is closed.
    token "token" [] () -> String, Value::from;
    /// Runs before the target is dropped.
    close "close" [] () -> (), Value::from;
}

fn answer_to<T>(input: &Input, convert: fn(T) -> Reply) -> Result<Answer<T>> {
    match input.attempt {
        Some(attempt) => Ok(Answer { attempt: attempt.clone(), convert }),
        None => misuse("only the calls of a node can finish later; see Env::nodes"),
    }
}

fn converted<T, R: Into<Reply>>(result: T, convert: impl FnOnce(T) -> R) -> Reply {
    convert(result).into()
}

fn each<T>(convert: fn(T) -> Value) -> impl Fn(Vec<T>) -> Value {
    move |items| items.into_iter().map(convert).collect()
}

fn optional(value: Option<impl AsRef<[u8]>>) -> Value {
    value.map(bytes).into()
}

fn row(pair: (impl AsRef<[u8]>, impl AsRef<[u8]>)) -> Value {
    vec![key(pair.0), bytes(pair.1)].into()
}

fn record(pair: (u64, impl AsRef<[u8]>)) -> Value {
    vec![pair.0.into(), bytes(pair.1)].into()
}

fn step_result(result: StepResult<impl AsRef<[u8]>>) -> Value {
    match result {
        StepResult::Written => Value::Null,
        StepResult::Value(value) => optional(value),
        StepResult::Rows(rows) => each(row)(rows),
    }
}

fn opened(table: impl AnyTable) -> Reply {
    Reply::Table(table.into_methods())
}

fn subscribed(stop: impl FnOnce() -> Result + Send + 'static) -> Reply {
    Reply::Subscribed(Box::new(stop))
}

fn message(taken: Option<(impl AsRef<[u8]>, impl AsRef<[u8]>)>) -> Reply {
    taken.map_or(Value::Null.into(), |(value, receipt)| Reply::Message { value: bytes(value), receipt: bytes(receipt) })
}
