//! The nodes of ../../../rust_nodes_test.py. The variable BUG plants a bug.

use causalcheck::{Answer, Consistency, Contract, Fault, Links, Node, Param, QueueOrder, Rejected, Result, Table, Test, Value};
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

fn bug(name: &str) -> bool {
    std::env::var("BUG").as_deref() == Ok(name)
}

fn linearizable() -> Contract {
    Contract::new().consistency(Consistency::Linearizable)
}

/// A counter and a unique id, which order the writes, and the value.
type Version = ((u64, Request), Option<String>);
/// A node, its number of starts, and its number of calls since then.
type Request = (usize, u64, u64);

#[derive(Clone, Debug)]
enum Message {
    /// Stores the version, if there is one and it is newer.
    Ask(Request, String, Option<Version>),
    Tell(Request, bool, Version),
}

#[derive(Clone, Default)]
struct Disk {
    starts: u64,
    versions: BTreeMap<String, Version>,
}

enum Goal {
    Put(String, Answer),
    Get(Answer<Option<String>>),
}

struct Round {
    key: String,
    goal: Goal,
    /// None in the first phase.
    chosen: Option<Version>,
    told: BTreeMap<usize, Version>,
}

/// The register of Attiya, Bar-Noy and Dolev: a call reads from a majority, and then writes to one.
struct Register {
    node: Node<Register, Message, Disk>,
    calls: u64,
    /// It still votes then, but its own calls never end.
    is_retired: bool,
    rounds: BTreeMap<Request, Round>,
}

impl Register {
    fn begin(&mut self, key: &str, goal: Goal) -> Result {
        assert!(!(bug("verb") && self.node.kept().starts > 1), "cannot recover");
        if self.is_retired {
            return Ok(());
        }
        self.calls += 1;
        let request = (self.node.id(), self.node.kept().starts, self.calls);
        self.rounds.insert(request, Round { key: key.into(), goal, chosen: None, told: BTreeMap::new() });
        self.ask(request);
        Ok(())
    }

    fn retire(&mut self, id: usize) -> Result {
        if id != self.node.id() {
            return Err(Rejected("ask that node".into()).into());
        }
        self.is_retired = true;
        Ok(())
    }

    fn ask(&self, request: Request) {
        let round = &self.rounds[&request];
        (0..3).for_each(|to| self.node.send(to, Message::Ask(request, round.key.clone(), round.chosen.clone())));
    }

    fn receive(&mut self, from: usize, message: Message) {
        match message {
            Message::Ask(request, key, offered) => {
                assert!(!(bug("panic") && offered.is_some()), "cannot store");
                let is_write = offered.is_some();
                let newest = self.node.kept().versions.get(&key).cloned().max(offered).unwrap_or_default();
                if bug("early") {
                    self.node.send(from, Message::Tell(request, is_write, newest.clone()));
                }
                self.node.kept_mut().versions.insert(key, newest.clone());
                self.node.send(from, Message::Tell(request, is_write, newest));
            }
            Message::Tell(request, is_write, version) => {
                if let Some(round) = self.rounds.get_mut(&request).filter(|round| round.chosen.is_some() == is_write) {
                    round.told.insert(from, version);
                    if round.told.len() == if bug("quorum") { 1 } else { 2 + usize::from(bug("unanimous")) } {
                        self.advance(request);
                    }
                }
            }
        }
    }

    fn advance(&mut self, request: Request) {
        let Round { key, goal, chosen, told } = self.rounds.remove(&request).unwrap();
        let newest = told.into_values().max().unwrap();
        match (goal, chosen) {
            (Goal::Put(_, answer), Some(_)) => answer.ok(()),
            (Goal::Get(answer), Some((_, value))) => answer.ok(value),
            (goal, None) => {
                let chosen = match &goal {
                    Goal::Put(value, _) => ((newest.0 .0 + 1, request), Some(value.clone())),
                    Goal::Get(_) => newest,
                };
                self.rounds.insert(request, Round { key, goal, chosen: Some(chosen), told: BTreeMap::new() });
                self.ask(request);
            }
        }
    }
}

#[test]
fn quorum() {
    Test::new().disposable().check(|env| {
        env.nodes(3, |mut node: Node<Register, Message, Disk>| {
            node.kept_mut().starts += 1;
            node.on_message(Register::receive);
            let resending = node
                .every(Duration::from_millis(50), |register| register.rounds.keys().for_each(|request| register.ask(*request)));
            let register = Register { node, calls: 0, is_retired: false, rounds: BTreeMap::new() };
            let mut table = Table::exclusive(register).text().contract(linearizable());
            if std::env::var("MEMBERS").is_ok() {
                resending.cancel(); // this test loses no message, and ten minutes of it would be slow
                let listing = if bug("retired") { Contract::takes_node } else { Contract::removes_node };
                table = table
                    .contract(listing(linearizable().tolerates(1), &["retire"]))
                    .way("retire", |table| table.maintain_node(Register::retire));
            }
            Ok(table.later(|table| {
                table
                    .put(|register, key, value, answer| register.begin(key, Goal::Put(value.into(), answer)))
                    .get(|register, key, answer| register.begin(key, Goal::Get(answer)))
            }))
        })
    });
}

#[derive(Default)]
struct Data {
    rows: BTreeMap<String, String>,
    sum: i64,
    queue: VecDeque<String>,
    taken: BTreeMap<String, String>,
}

/// Node 0 has all data, and performs each call from a timer. The other nodes reject it from there.
type Primary = Node<Data, ()>;

fn soon<T: 'static>(node: &Primary, answer: Answer<T>, work: impl FnOnce(&mut Data) -> T + Send + 'static) -> Result {
    let is_primary = node.id() == 0 || bug("primary");
    node.after(Duration::from_millis(2), move |data| match is_primary {
        true => answer.ok(work(data)),
        false => answer.err(Rejected("not the primary".into())),
    });
    Ok(())
}

fn add(data: &mut Data, amount: i64) -> i64 {
    data.sum += amount;
    data.sum
}

#[test]
fn handles() {
    Test::new().disposable().faults(&[Fault::Pause]).check(|env| {
        env.nodes(2, |node: Primary| {
            let [putting, getting, iterating, adding] = [(); 4].map(|()| node.clone());
            let amounts = [Param::Between(1..=5)];
            let table = Table::exclusive(Data::default()).text().contract(linearizable().restarts(false).skew(Duration::ZERO));
            let table = table.later(|table| {
                table
                    .put(move |_, key, value, answer| {
                        let row = [(key.into(), value.into())];
                        soon(&putting, answer, |data| data.rows.extend(row))
                    })
                    .get(move |_, key, answer| {
                        let key = key.to_string();
                        soon(&getting, answer, move |data| data.rows.get(&key).cloned())
                    })
                    .iterate(move |data, range, answer| {
                        let within = data.rows.iter();
                        let rows = range.arrange(within.filter(|row| range.contains(row.0)).map(|(k, v)| (k.clone(), v.clone())));
                        let node = iterating.clone();
                        let cursor = Table::exclusive(rows.into_iter()).later(|table| {
                            table.next(move |rows, answer| {
                                let row = rows.next();
                                soon(&node, answer, |_| row)
                            })
                        });
                        soon(&iterating, answer, |_| cursor)
                    })
                    .operation("add", &amounts, move |_, given: &[Value], answer| {
                        let amount = given[0].int();
                        soon(&adding, answer, move |data| add(data, amount))
                    })
            });
            Ok(table.reference(|| {
                Table::exclusive(Data::default())
                    .operation("add", &[Param::Between(1..=5)], |data, given| Ok(add(data, given[0].int())))
            }))
        })
    });
}

#[test]
fn queue() {
    Test::new().disposable().faults(&[Fault::Pause]).check(|env| {
        env.nodes(2, |node: Primary| {
            let [adding, taking, acking] = [(); 3].map(|()| node.clone());
            let contract = linearizable().queue(QueueOrder::Fifo).links(Links::Reliable).restarts(false);
            Ok(Table::exclusive(Data::default()).text().contract(contract).later(|table| {
                table
                    .enqueue(move |_, value, answer| {
                        let value = value.to_string();
                        soon(&adding, answer, |data| data.queue.push_back(value))
                    })
                    .dequeue_with_receipt(move |_, answer| {
                        soon(&taking, answer, |data| {
                            let value = data.queue.pop_front()?;
                            data.sum += 1;
                            data.taken.insert(data.sum.to_string(), value.clone());
                            Some((value, data.sum.to_string()))
                        })
                    })
                    .ack(move |_, receipt, answer| {
                        let receipt = receipt.to_string();
                        soon(&acking, answer, move |data| assert!(data.taken.remove(&receipt).is_some()))
                    })
            }))
        })
    });
}

#[test]
fn mistake() {
    let test = if bug("clock") { Test::new().clock() } else { Test::new() };
    test.disposable().check(|env| {
        env.nodes(if bug("count") { 1 } else { 3 }, |node: Node<(), (), u8>| {
            let mut clone = node.clone();
            let _guard = bug("guard").then(|| clone.kept_mut());
            node.send(if bug("id") { 3 } else { 0 }, ());
            if bug("with") {
                node.with(|()| ());
            }
            let contract = if bug("way") { linearizable().takes_node(&["add"]) } else { linearizable() };
            Ok(Table::exclusive(()).contract(contract).put(|(), _, _| Ok(())).get(|(), _| Ok(None::<String>)))
        })
        .map(|nodes| if bug("stateless") { nodes.invariant(count_grows) } else { nodes })
    });
}

/// Node 0 has all data on its disk. The other nodes reject their calls.
struct Durable {
    node: Node<Durable, (), BTreeMap<String, String>>,
    writes: usize,
    is_torn: bool,
}

#[derive(Debug)]
struct State {
    writes: usize,
}

impl Durable {
    fn lead(&self) -> Result {
        (self.node.id() == 0).then_some(()).ok_or_else(|| Rejected("not the primary".into()).into())
    }

    fn put(&mut self, key: &str, value: &str, answer: Answer) -> Result {
        self.lead()?;
        self.node.kept_mut().insert(key.into(), value.into());
        self.writes = if bug("recount") { 1 - self.writes } else { self.writes + 1 };
        if bug("early") {
            self.node.sync(|_| ());
            answer.ok(());
        } else {
            self.node.sync(|_| answer.ok(()));
        }
        Ok(())
    }

    fn get(&mut self, key: &str) -> Result<Option<String>> {
        self.lead()?;
        if !bug("dirty") {
            self.node.sync_now();
        }
        Ok(self.node.kept().get(key).cloned())
    }
}

fn count_grows(after: &[Option<&State>], before: &[Option<&State>]) -> Result {
    match (after[0], before[0]) {
        (Some(after), Some(before)) if after.writes < before.writes => Err("the count went back".into()),
        _ => Ok(()),
    }
}

#[test]
fn primary() {
    Test::new().disposable().check(|env| {
        let nodes = env.nodes(2, |node| {
            node.state(|own: &Durable| State { writes: own.writes });
            node.after(Duration::from_millis(5), |own| own.is_torn = bug("torn"));
            node.after(Duration::from_millis(5), |own| own.is_torn = false);
            Ok(Table::exclusive(Durable { node, writes: 0, is_torn: false })
                .text()
                .contract(linearizable().kept_needs_sync(true))
                .later(|table| table.put(Durable::put))
                .get(Durable::get)
                .invariant(|own| if own.is_torn { Err("the index is torn".into()) } else { Ok(()) }))
        });
        Ok(nodes?.invariant(count_grows))
    });
}

#[test]
fn prints() {
    let open = || {
        println!("opens");
        Ok(Table::exclusive(())
            .text()
            .contract(linearizable())
            .put(|(), key, _| {
                print!("puts {key}");
                Ok(())
            })
            .get(|(), key| {
                eprintln!("gets {key}");
                Ok(None::<String>)
            }))
    };
    if std::env::var("NODES").unwrap_or_default().is_empty() {
        return Test::new().disposable().check(|_| open());
    }
    Test::new().disposable().check(|env| {
        env.nodes(2, move |node: Node<(), ()>| {
            if node.id() == 1 {
                node.clone().after(Duration::from_millis(7), move |()| println!("wakes at {:?}", node.monotonic()));
            }
            open()
        })
    });
}
