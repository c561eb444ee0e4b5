//! The nodes of the conformance test, as in ../../gossip.js.

use causalcheck::{Answer, Consistency, Contract, Rejected, Result, Table, Test, Timer};
use std::collections::HashMap;
use std::time::{Duration, UNIX_EPOCH};

type Node = causalcheck::Node<Gossip, Message, Kept>;

#[derive(Clone, Debug)]
enum Message {
    Write(usize, String),
    Ack(usize),
    Tick(u64),
    Late,
    Hello,
    Storm,
    Fail,
}

#[derive(Clone, Default)]
struct Kept {
    starts: usize,
    log: Vec<String>,
    counter: usize,
}

fn has_disk() -> bool {
    std::env::var("GOSSIP_DISK").as_deref() == Ok("1")
}

fn is_watched() -> bool {
    std::env::var("GOSSIP_WATCH").as_deref() == Ok("1")
}

#[derive(Debug)]
#[allow(dead_code)] // the library reads its Debug text
struct Watched {
    role: &'static str,
    vote: Option<usize>,
    last_index: usize,
}

fn save(node: &Node) {
    if has_disk() {
        node.sync_now();
    }
}

struct Gossip {
    node: Node,
    late: Timer,
    waiting: HashMap<usize, Answer>,
}

impl Gossip {
    fn start(mut node: Node) -> Self {
        node.kept_mut().starts += 1;
        save(&node);
        if has_disk() {
            node.state(|gossip| gossip.node.kept().counter);
        }
        if is_watched() {
            node.state(|gossip| {
                let Kept { starts, log, counter } = &*gossip.node.kept();
                Watched { role: ["Follower", "Leader"][counter % 2], vote: [Some(1), None][starts % 2], last_index: log.len() }
            });
        }
        let late = node.after(Duration::from_millis(30), |gossip| gossip.send_to_peers(Message::Late));
        node.every(Duration::from_millis(17), Self::tick);
        node.on_connect(|gossip, peer| gossip.node.send(peer, Message::Hello));
        node.on_message(Self::receive);
        Self { node, late, waiting: HashMap::new() }
    }

    fn send_to_peers(&self, message: Message) {
        self.node.peers().for_each(|peer| self.node.send(peer, message.clone()));
    }

    fn tick(&mut self) -> Result {
        let top = (self.node.random() >> 60) as usize;
        if top < 6 {
            let sum = self.node.now().duration_since(UNIX_EPOCH)? + self.node.monotonic();
            self.node.send(top % 3, Message::Tick(sum.subsec_millis().into()));
        }
        Ok(())
    }

    fn receive(&mut self, from: usize, message: Message) -> Result {
        match message {
            Message::Write(number, text) => {
                self.node.send(from, Message::Ack(number));
                self.node.kept_mut().log.push(text);
                save(&self.node);
            }
            Message::Ack(number) => self.waiting.remove(&number).into_iter().for_each(|answer| answer.ok(())),
            Message::Tick(number) if number % 2 == 0 => {
                self.late.cancel();
                self.late = self.node.after(Duration::from_millis(5 + number % 20), |gossip| gossip.send_to_peers(Message::Late));
            }
            Message::Storm => self.send_to_peers(message),
            Message::Fail => return Err("told to fail".into()),
            _ => {}
        }
        Ok(())
    }

    fn poke(&mut self, id: usize) -> Result {
        self.node.kept_mut().counter += id + 1;
        self.node.sometimes("pokes itself", id == self.node.id());
        if self.node.buggify("parts") {
            self.node.sync_part(|durable, now| durable.log.clone_from(&now.log), |gossip| gossip.node.kept_mut().counter += 100);
            self.node.sync_part_now(|durable, now| durable.counter = now.counter);
            return Ok(());
        }
        self.node.sync(|gossip| gossip.node.kept_mut().counter += 100);
        if id == 0 {
            self.node.sync_now();
        }
        Ok(())
    }

    fn put(&mut self, key: &str, value: &str, answer: Answer) -> Result {
        if key == "storm" || key == "fail" {
            self.send_to_peers(if key == "storm" { Message::Storm } else { Message::Fail });
            answer.ok(());
        } else if key == format!("n{}", self.node.id()) {
            answer.err(Rejected("not here".into()));
        } else {
            let number = 100 * self.node.kept().starts + self.node.kept().log.len();
            self.send_to_peers(Message::Write(number, value.into()));
            self.node.kept_mut().log.push(value.into());
            save(&self.node);
            self.waiting.insert(number, answer);
        }
        Ok(())
    }
}

/// Its token is the ids of the nodes that the client has been at.
struct Session {
    node: Node,
    token: String,
}

fn main() -> Result {
    Test::new().disposable().serve(|env| {
        let nodes = env.nodes(3, |node| {
            let contract = Contract::new().consistency(Consistency::Eventual);
            Ok(Table::exclusive(Gossip::start(node))
                .text()
                .contract(if has_disk() { contract.kept_needs_sync(true).takes_node(&["poke"]) } else { contract })
                .way("poke", |table| if has_disk() { table.maintain_node(Gossip::poke) } else { table })
                .later(|table| table.put(Gossip::put))
                .get(|gossip, _| Ok(Some(gossip.node.kept().log.join(","))))
                .connect_with_token(|gossip, _, token| {
                    Ok(Table::shared(Session { node: gossip.node.clone(), token: token.unwrap_or_default().into() })
                        .text()
                        .later(|table| {
                            table.put(|own, key, value, answer| own.node.with(|gossip| gossip.put(key, value, answer)))
                        })
                        .get(|own, key| Ok(Some(if key == "token" { own.token.clone() } else { own.node.kept().log.join(",") })))
                        .way("poke", |table| table.maintain_node(|own, id| own.node.with(|gossip| gossip.poke(id))))
                        .token(|own| Ok(format!("{}{}", own.token, own.node.id()))))
                }))
        })?;
        Ok(if has_disk() && !is_watched() { nodes.invariant(|_: &[Option<&usize>], _| ()) } else { nodes })
    })
}
