//! A table without its types, whose verbs are called by their names in the protocol: "get", "get.peek", "operation.lock".

use crate::answer::Attempt;
use crate::arguments::{Argument, Input};
use crate::error::{skipped, Pending, Result};
use crate::{Nodes, Param, Value, Watcher};
use std::collections::{BTreeMap, BTreeSet};

pub type Method = Box<dyn Fn(&mut Input) -> Result<Reply> + Send + Sync>;
pub type Stop = Box<dyn FnOnce() -> Result + Send>;

pub enum Reply {
    Value(Value),
    Table(Methods),
    Message {
        value: Value,
        receipt: Value,
    },
    Subscribed(Stop),
    /// An `Answer` has the real one.
    Later,
}

impl Reply {
    pub fn into_value(self) -> Result<Value> {
        match self {
            Reply::Value(value) => Ok(value),
            _ => Err(skipped()),
        }
    }
}

impl<T: Into<Value>> From<T> for Reply {
    fn from(value: T) -> Reply {
        Reply::Value(value.into())
    }
}

#[derive(Default)]
pub struct Methods {
    pub functions: BTreeMap<String, Method>,
    /// Their names, by verb. A bare verb comes first, and then its ways in the order of their declaration.
    pub names: Vec<String>,
    pub contract: Value,
    /// The kinds of the arguments of each operation.
    pub operations: BTreeMap<String, Value>,
    /// Names of operations.
    pub read_only: Vec<String>,
    pub makes_ids: Vec<String>,
    /// The ways of `maintain` that take a node.
    pub node_ways: BTreeSet<String>,
    pub is_shared: bool,
    /// Some of its verbs get `&str`.
    pub has_text: bool,
    /// With these, the rest is empty: each node has a table of its own.
    pub nodes: Option<Nodes>,
}

pub fn verb_of(name: &str) -> &str {
    name.split_once('.').map_or(name, |(verb, _)| verb)
}

impl Methods {
    pub fn add(&mut self, mut name: String, method: Method) {
        fn rank(name: &str) -> (&str, bool) {
            (verb_of(name), name.contains('.'))
        }
        if let Some(way) = name.strip_prefix("maintainNode") {
            self.node_ways.insert(way.trim_start_matches('.').into());
            name = format!("maintain{way}");
        }
        if self.functions.insert(name.clone(), method).is_none() {
            self.names.insert(self.names.partition_point(|other| rank(other) <= rank(&name)), name);
        }
    }

    pub fn declare_operation(&mut self, name: &str, params: &[Param]) {
        self.operations.insert(name.into(), params.iter().collect());
        for (place, param) in params.iter().enumerate() {
            if let Param::Generated(generate) = *param {
                let method = move |input: &mut Input| Ok(generate(u64::take_from(input), usize::take_from(input)).into());
                self.add(format!("generate.{place}.{name}"), Box::new(method));
            }
        }
    }

    /// A bare verb also stands for its first way.
    fn find(&self, name: &str) -> Option<&Method> {
        self.functions.get(name).or_else(|| self.functions.get(self.names.iter().find(|way| verb_of(way) == name)?))
    }

    pub fn has(&self, name: &str) -> bool {
        self.find(name).is_some()
    }

    pub fn is_map(&self) -> bool {
        self.has("put") && self.has("get")
    }

    /// The names that the protocol lists as verbs.
    pub fn verbs(&self) -> Value {
        const OTHERS: [&str; 8] =
            ["close", "connect", "connectWithToken", "token", "namespace", "operation", "generate", "reference"];
        self.names.iter().filter(|name| !OTHERS.contains(&verb_of(name))).cloned().collect()
    }

    pub fn call(&self, name: &str, arguments: &[Value], watcher: Option<Watcher>) -> Result<Reply> {
        let method = self.find(name).ok_or_else(skipped)?;
        method(&mut Input { values: arguments.iter(), watcher, attempt: None })
    }

    /// Makes the call of a client. With an `attempt` the verb may finish later, and the error is then `Pending`.
    pub fn start(&self, name: &str, arguments: &[Value], attempt: Option<&Attempt>) -> Result<Reply> {
        let method = self.find(name).ok_or_else(skipped)?;
        match method(&mut Input { values: arguments.iter(), watcher: None, attempt })? {
            Reply::Later => Err(Pending(String::new()).into()),
            reply => Ok(reply),
        }
    }

    pub fn value(&self, name: &str, arguments: &[Value]) -> Result<Value> {
        self.call(name, arguments, None)?.into_value()
    }

    pub fn open(&self, name: &str, arguments: &[Value]) -> Result<Methods> {
        match self.call(name, arguments, None)? {
            Reply::Table(table) => Ok(table),
            _ => Err(skipped()),
        }
    }

    /// Ends a transaction, or closes anything else. The caller then drops it.
    pub fn release(&self) -> Result {
        ["rollback", "close"].into_iter().find(|name| self.has(name)).map_or(Ok(()), |name| self.value(name, &[]).map(drop))
    }
}

pub fn bytes(data: impl AsRef<[u8]>) -> Value {
    Value::Bytes(data.as_ref().to_vec())
}
