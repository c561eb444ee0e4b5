//! `buggify` and `sometimes`, as docs/spec/table-protocol.md#points defines them. The harness decides which visits are true.

use crate::json::{object, Value};
use crate::world::World;
use crate::{lock, Env};
use std::collections::BTreeMap;
use std::mem;
use std::sync::{Arc, Mutex};

struct Armed {
    number: i64,
    skip: i64,
    node: Option<usize>,
}

#[derive(Default)]
struct Point {
    /// A bit for each kind of row that this run has had.
    told: u8,
    armed: Vec<Armed>,
}

#[derive(Default)]
pub struct Points {
    named: BTreeMap<String, Point>,
    rows: Vec<Value>,
    /// That of this run, with the node whose code is running.
    pub network: Option<(Arc<Mutex<World>>, usize)>,
}

static POINTS: Mutex<Option<Points>> = Mutex::new(None);

pub fn with_points<T>(action: impl FnOnce(&mut Points) -> T) -> T {
    action(lock(&POINTS).get_or_insert_with(Points::default))
}

impl Env {
    /// Usually false. When the test makes it true, the store takes a rare path, such as failing this write.
    /// See docs/guide/points.md. Any thread may call it.
    pub fn buggify(&self, name: &str) -> bool {
        with_points(|points| points.buggify(name))
    }

    /// Names a condition that has to be true in some run. Any thread may call it.
    pub fn sometimes(&self, name: &str, condition: bool) {
        with_points(|points| points.sometimes(name, condition));
    }
}

impl Points {
    fn tell(&mut self, kind: &str, name: &str, is_true: bool) {
        let bit = (if kind == "buggify" { 4 } else { 1 }) << u8::from(is_true);
        if self.named.get(name).map_or(true, |point| point.told & bit == 0) {
            self.named.entry(name.into()).or_default().told |= bit;
            self.rows.push(Value::List(vec![kind.into(), name.into(), is_true.into()]));
        }
    }

    pub fn buggify(&mut self, name: &str) -> bool {
        let (node, mut fired) = (self.network.as_ref().map(|(_, node)| *node), None);
        if let Some(point) = self.named.get_mut(name) {
            point.armed.retain_mut(|one| {
                one.skip -= i64::from(one.node.is_none() || one.node == node);
                fired = fired.or((one.skip < 0).then_some(one.number));
                one.skip >= 0
            });
        }
        match (fired, &self.network) {
            (Some(number), Some((world, node))) => lock(world).note_fired(*node, number),
            (Some(number), None) => self.rows.push(Value::List(vec!["fired".into(), number.into()])),
            (None, _) => {}
        }
        self.tell("buggify", name, fired.is_some());
        fired.is_some()
    }

    pub fn sometimes(&mut self, name: &str, condition: bool) {
        self.tell("sometimes", name, condition);
    }

    pub fn apply(&mut self, orders: &Value) {
        for order in orders.items() {
            if order.items().is_empty() {
                self.disarm();
                continue;
            }
            let node = order.at(3).given().map(|node| node.int() as usize);
            let armed = Armed { number: order.at(0).int(), skip: order.at(2).int(), node };
            self.named.entry(order.at(1).text().into()).or_default().armed.push(armed);
        }
    }

    fn disarm(&mut self) {
        self.named.values_mut().for_each(|point| point.armed.clear());
    }

    pub fn end_run(&mut self) {
        self.disarm();
        self.network = None;
    }

    pub fn begin_run(&mut self) {
        self.named.clear();
        self.rows.retain(|row| row.at(0).text() != "fired");
    }

    /// For the `api` of a response.
    pub fn take_rows(&mut self) -> Value {
        (!self.rows.is_empty()).then(|| object! {"points": mem::take(&mut self.rows)}).into()
    }
}

/// The fields `names` in the Debug text of a struct. `Some(3)` and `Term(3)` are 3, and `Leader { .. }` is "Leader".
pub fn fields_in(text: &str, names: &Value) -> Value {
    let field = |name: &str| {
        let (_, rest) = text.split_once(&format!(" {name}: "))?;
        let written = rest.split([',', '}', '{']).next()?.trim();
        let mut parts = written.split(['(', ')', '"']).filter(|part| !part.is_empty() && *part != "Some");
        let word = if name == "role" { parts.next() } else { parts.next_back() }.unwrap_or_default();
        Some((name.into(), if word == "None" { Value::Null } else { Value::parse(word).unwrap_or_else(|| word.into()) }))
    };
    Value::Object(names.items().iter().filter_map(|name| field(name.text())).collect())
}
