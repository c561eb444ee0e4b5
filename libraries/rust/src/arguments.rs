//! The types that verbs take, and how they are read from a request.

use crate::answer::Attempt;
use crate::json::{object, Value};
use crate::Watcher;
use std::ops::{Bound, RangeBounds, RangeInclusive};
use std::time::Duration;

/// How verbs get keys and values: as `[u8]` or `str`.
pub trait Data: AsRef<[u8]> + 'static {
    #[doc(hidden)]
    fn of(value: &Value) -> &Self;
}

impl Data for [u8] {
    fn of(value: &Value) -> &Self {
        value.bytes()
    }
}

impl Data for str {
    fn of(value: &Value) -> &Self {
        std::str::from_utf8(value.bytes()).expect("a table with text() cannot have a contract with arbitrary bytes")
    }
}

/// Selects keys in the order of their bytes. The start may lie behind the end.
#[derive(Debug)]
pub struct Range<'a, D: ?Sized = [u8]> {
    pub bounds: (Bound<&'a D>, Bound<&'a D>),
    pub reverse: bool,
    /// `usize::MAX` if there is none.
    pub limit: usize,
}

impl<D: ?Sized + Ord> Range<'_, D> {
    pub fn contains(&self, key: &D) -> bool {
        RangeBounds::<D>::contains(&self.bounds, key)
    }

    /// Whether the bounds contradict each other. `BTreeMap::range` panics on such bounds.
    pub fn is_empty(&self) -> bool {
        match self.bounds {
            (Bound::Included(start), Bound::Included(end)) => start > end,
            (Bound::Included(start) | Bound::Excluded(start), Bound::Included(end) | Bound::Excluded(end)) => start >= end,
            _ => false,
        }
    }

    /// Applies the direction and the limit to the ascending rows within the bounds.
    pub fn arrange<T>(&self, rows: impl DoubleEndedIterator<Item = T>) -> Vec<T> {
        if self.reverse {
            rows.rev().take(self.limit).collect()
        } else {
            rows.take(self.limit).collect()
        }
    }
}

/// A part of a batch.
#[derive(Debug)]
pub enum Write<'a, D: ?Sized = [u8]> {
    Put(&'a D, &'a D),
    Delete(&'a D),
}

/// A part of a transaction. The last two come only if the contract's `steps` has them.
#[derive(Debug)]
pub enum Step<'a, D: ?Sized = [u8]> {
    Write(Write<'a, D>),
    Get(&'a D),
    Append(&'a D, &'a D),
    Scan(Range<'a, D>),
}

/// What a [`Step`] has read.
#[derive(Debug)]
pub enum StepResult<V> {
    Written,
    Value(Option<V>),
    Rows(Vec<(V, V)>),
}

/// What an argument of an operation is drawn from.
#[derive(Debug)]
pub enum Param<'a> {
    Key,
    Value,
    /// The name of the calling client.
    Caller,
    OneOf(&'a [&'a str]),
    Between(RangeInclusive<i64>),
    /// What an earlier call of this operation has returned.
    ResultOf(&'a str),
    /// Takes a seed and a size up to 100, and returns the same value for the same two.
    Generated(fn(u64, usize) -> Value),
}

impl From<&Param<'_>> for Value {
    fn from(param: &Param) -> Value {
        match param {
            Param::Key => "key".into(),
            Param::Value => "value".into(),
            Param::Caller => "client".into(),
            Param::OneOf(choices) => (*choices).into(),
            Param::Between(range) => object! {"min": *range.start(), "max": *range.end()},
            Param::ResultOf(operation) => object! {"result_of": *operation},
            Param::Generated(_) => "generated".into(),
        }
    }
}

/// The arguments of a call that its verb has not taken yet.
pub struct Input<'a> {
    pub values: std::slice::Iter<'a, Value>,
    pub watcher: Option<Watcher>,
    pub attempt: Option<&'a Attempt>,
}

pub trait Argument<'a> {
    fn take_from(input: &mut Input<'a>) -> Self;
}

impl Argument<'_> for Watcher {
    fn take_from(input: &mut Input) -> Self {
        input.watcher.take().expect("the store passes a watcher to every watch")
    }
}

impl<'a, T: Decode<'a>> Argument<'a> for T {
    fn take_from(input: &mut Input<'a>) -> Self {
        T::decode(input.values.next().unwrap_or(&Value::Null))
    }
}

pub trait Decode<'a> {
    fn decode(value: &'a Value) -> Self;
}

macro_rules! decoders {
    ($([$($generics:tt)*] $kind:ty => |$value:ident| $decoded:expr,)*) => {$(
        impl<'a, $($generics)*> Decode<'a> for $kind {
            fn decode($value: &'a Value) -> Self {
                $decoded
            }
        }
    )*};
}

decoders! {
    [] i64 => |value| value.int(),
    [] u64 => |value| value.int() as u64,
    [] usize => |value| value.int() as usize,
    [] Duration => |value| Duration::from_millis(value.int() as u64),
    [T: Decode<'a>] Option<T> => |value| value.given().map(T::decode),
    [T: Decode<'a>] Vec<T> => |value| value.items().iter().map(T::decode).collect(),
    [T: Decode<'a>] (T, T) => |value| (T::decode(value.at(0)), T::decode(value.at(1))),
    [D: Data + ?Sized] &'a D => |value| D::of(value),
    [D: Data + ?Sized] Range<'a, D> => |range| Range {
        bounds: (bound(&range["gt"], &range["gte"]), bound(&range["lt"], &range["lte"])),
        reverse: range["reverse"].is_true(),
        limit: range["limit"].given().map_or(usize::MAX, |limit| limit.int() as usize),
    },
    [D: Data + ?Sized] Write<'a, D> => |step| match step["op"].text() {
        "put" => Write::Put(D::of(&step["key"]), D::of(&step["value"])),
        _ => Write::Delete(D::of(&step["key"])),
    },
    [D: Data + ?Sized] Step<'a, D> => |step| match step["op"].text() {
        "get" => Step::Get(D::of(&step["key"])),
        "append" => Step::Append(D::of(&step["key"]), D::of(&step["value"])),
        "scan" => Step::Scan(Range::decode(&step["range"])),
        _ => Step::Write(Write::decode(step)),
    },
}

fn bound<'a, D: Data + ?Sized>(excluded: &'a Value, included: &'a Value) -> Bound<&'a D> {
    match (excluded.given(), included.given()) {
        (Some(key), _) => Bound::Excluded(D::of(key)),
        (_, Some(key)) => Bound::Included(D::of(key)),
        _ => Bound::Unbounded,
    }
}
