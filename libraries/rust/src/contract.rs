//! The words in which a store and its test are declared.

use crate::json::{object, Value};
use std::time::Duration;

macro_rules! words {
    ($($(#[$doc:meta])* $name:ident { $($variant:ident $word:literal),* })*) => {$(
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[non_exhaustive]
        pub enum $name { $($variant),* }

        impl From<$name> for Value {
            fn from(word: $name) -> Value {
                match word { $($name::$variant => $word.into()),* }
            }
        }
    )*};
}

words! {
    /// See docs/reference/faults.md. `None`, `Light` and `Heavy` are profiles, and stand alone.
    /// Those from `Crash` to `Corruption` need a folder. Nodes take `Delay`, `Crash` and those from `Reorder` to `Skew`.
    /// The last three need [`Test::s3`](crate::Test::s3).
    Fault {
        Light "light", Heavy "heavy", Delay "delay", DropRequest "drop-request", DropAnswer "drop-answer",
        LateRequest "late-request", RestartClient "restart-client", Crash "crash", PowerLoss "power-loss", IoError "io-error",
        Corruption "corruption", Reorder "reorder", Loss "loss", Duplicate "duplicate", Partition "partition", Reset "reset",
        Pause "pause", Skew "skew", Throttle "throttle", Conflict "conflict", StaleList "stale-list", None "none"
    }
    /// See docs/reference/guarantees.md.
    Claim {
        ReadYourWrites "read-your-writes", MonotonicReads "monotonic-reads", Causal "causal", NoLostUpdates "no-lost-updates",
        Linearizable "linearizable", Serializable "serializable", StrictSerializable "strict-serializable",
        SnapshotIsolation "snapshot-isolation"
    }
    /// What a power loss may do; see docs/reference/disks.md.
    FileSystem { Journal "journal", Posix "posix" }
    /// How stale a read may be.
    Consistency { Eventual "eventual", Session "session", Causal "causal", Linearizable "linearizable" }
    /// Where causal order holds.
    Scope { Key "key", Namespace "namespace", All "all" }
    /// Whether values are UTF-8 or arbitrary.
    Values { Text "text", Bytes "bytes" }
    /// What an open cursor shows of later writes.
    Cursors { Weak "weak", Snapshot "snapshot", Live "live" }
    /// Which call makes a write durable.
    Durability { Write "write", Sync "sync", Close "close" }
    /// Which key a full cache drops.
    Eviction { Lru "lru", Fifo "fifo" }
    /// The order in which a queue delivers.
    QueueOrder { Any "any", Fifo "fifo" }
    /// Whether the offsets of a log grow by one, only grow, or mean nothing.
    Offsets { Dense "dense", Sparse "sparse", None "none" }
    /// What the links between nodes promise; see docs/reference/networks.md.
    Links { Datagram "datagram", Ordered "ordered", AtLeastOnce "at-least-once", Reliable "reliable", Fifo "fifo", Tcp "tcp" }
}

/// What a store promises where stores legally differ. docs/reference/tables.md defines each field and its default.
/// Verbs have the names of that page, such as `"putIf"`.
#[derive(Clone, Debug, Default)]
#[must_use]
pub struct Contract(pub(crate) Value);

macro_rules! fields {
    ($($method:ident $field:literal: $kind:ty,)*) => {$(
        #[doc = concat!("Sets the field `", $field, "`.")]
        pub fn $method(self, value: $kind) -> Self {
            Self(self.0.merged(object! {$field: value}))
        }
    )*};
}

impl Contract {
    pub fn new() -> Self {
        Self::default()
    }

    fields! {
        consistency "consistency": Consistency,
        scope "scope": Scope,
        siblings "siblings": bool,
        keys "keys": &[&str],
        values "values": Values,
        sorted "sorted": bool,
        ranges "ranges": &[&str],
        steps "steps": &[&str],
        cursors "cursors": Cursors,
        atomic "atomic": &[&str],
        all_atomic "atomic": bool,
        isolated "isolated": bool,
        persistent "persistent": bool,
        concurrent_close "concurrent_close": bool,
        durability "durability": Durability,
        survives "survives": &[&str],
        evicts "evicts": bool,
        capacity "capacity": usize,
        eviction "eviction": Eviction,
        ttl "ttl_ms": Duration,
        exact_expiry "exact_expiry": &[&str],
        all_exact_expiry "exact_expiry": bool,
        updates_keep_ttl "updates_keep_ttl": bool,
        queue "queue": QueueOrder,
        duplicates "duplicates": bool,
        offsets "offsets": Offsets,
        retention "retention": bool,
        single_topic "single_topic": bool,
        redelivery "redelivery_ms": Duration,
        lag "lag_ms": Duration,
        watch "watch": &[&str],
        untested "untested": &[&str],
        detects_corruption "detects_corruption": &[&str],
        points "points": &[&str],
        dictionary "dictionary": Dictionary,
        raft "raft": bool,
        links "links": Links,
        restarts "restarts": bool,
        skew "skew_ms": Duration,
        failover "failover_ms": Duration,
        endless_messages "endless_messages": bool,
        kept_needs_sync "kept_needs_sync": bool,
        tolerates "tolerates": usize,
        takes_node "takes_node": &[&str],
        removes_node "removes_node": &[&str],
    }
}

/// The store's own keys, values, sizes in bytes and durations. Runs use them and their neighbours.
#[derive(Clone, Debug, Default)]
#[must_use]
pub struct Dictionary(Value);

impl Dictionary {
    pub fn new() -> Self {
        Self::default()
    }

    fields! {
        keys "keys": &[&str],
        values "values": &[&str],
        sizes "sizes": &[usize],
        durations "durations": &[Duration],
    }
}

impl From<Dictionary> for Value {
    fn from(dictionary: Dictionary) -> Value {
        dictionary.0
    }
}
