//! The store of the benchmark of networks, as in ../../store.js.
//! A node passes each new write on to its peers, which makes the store causal on FIFO links.

use causalcheck::{Consistency, Contract, Links, Node, Result, Table, Test};
use std::collections::BTreeMap;

#[derive(Clone, Debug)]
struct Write {
    key: String,
    value: String,
    time: u64,
    origin: usize,
}

#[derive(Clone, Default)]
struct Kept {
    clock: u64,
    data: BTreeMap<String, Write>,
}

struct Replica(Node<Replica, Write, Kept>);

impl Replica {
    fn apply(&mut self, write: Write) {
        let mut kept = self.0.kept_mut();
        if matches!(kept.data.get(&write.key), Some(old) if (old.time, old.origin) >= (write.time, write.origin)) {
            return;
        }
        kept.clock = kept.clock.max(write.time);
        kept.data.insert(write.key.clone(), write.clone());
        drop(kept);
        self.0.peers().for_each(|peer| self.0.send(peer, write.clone()));
    }

    fn put(&mut self, key: &str, value: &str) -> Result {
        let time = self.0.kept().clock + 1;
        self.apply(Write { key: key.into(), value: value.into(), time, origin: self.0.id() });
        Ok(())
    }
}

fn main() -> Result {
    Test::new().disposable().serve(|env| {
        env.nodes(3, |node: Node<Replica, Write, Kept>| {
            node.on_message(|replica, _, write| replica.apply(write));
            Ok(Table::exclusive(Replica(node))
                .text()
                .contract(Contract::new().consistency(Consistency::Causal).links(Links::Fifo))
                .put(Replica::put)
                .get(|replica, key| Ok(replica.0.kept().data.get(key).map(|write| write.value.clone()))))
        })
    })
}
