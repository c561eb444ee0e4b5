"""The Raft of raft.test.js, under pytest. It needs PYTHONPATH=libraries/python."""

import asyncio

from causalcheck.api import Rejected
from causalcheck.testing import store_test

TICK_MS, HEARTBEAT_TICKS, ELECTION_MS = 10, 3, 150


class Raft:
    def __init__(self, node):
        if not node.kept:
            node.kept.update(term=0, vote=None, log=[(0, None, None)])  # an entry has a term, a key and a value
        self.node, self.kept, self.log = node, node.kept, node.kept["log"]
        self.role, self.commit, self.ticks = "follower", 0, 0
        self.next, self.data, self.waiting = [], {}, {}
        self.put_off_election()

    def put_off_election(self):
        self.deadline = self.node.monotonic() + ELECTION_MS * (1 + self.node.random())

    def tick(self):
        node, kept = self.node, self.kept
        if self.role == "leader":
            self.ticks += 1
            if self.ticks % HEARTBEAT_TICKS == 0:
                self.replicate()
        elif node.monotonic() > self.deadline:
            self.put_off_election()
            self.role = "candidate"
            kept.update(term=kept["term"] + 1, vote=node.id)
            for peer in node.peers:
                node.send(peer, {"type": "ask", "term": kept["term"], "last": (self.log[-1][0], len(self.log))})

    def replicate(self):
        for peer in self.node.peers:
            index = self.next[peer] - 1
            self.node.send(peer, {"type": "append", "term": self.kept["term"], "index": index, "last_term": self.log[index][0],
                                  "entries": self.log[index + 1:], "commit": self.commit})

    def receive(self, sender, message):
        if message["term"] > self.kept["term"]:
            self.kept.update(term=message["term"], vote=None)
            self.role = "follower"
        if message["term"] == self.kept["term"]:
            getattr(self, message.pop("type"))(sender, **message)

    def ask(self, sender, term, last):
        if self.kept["vote"] in (None, sender) and last >= (self.log[-1][0], len(self.log)):
            self.kept["vote"] = sender
            self.put_off_election()
            self.node.send(sender, {"type": "vote", "term": term})

    def vote(self, sender, term):
        if self.role == "candidate":
            self.role, self.next = "leader", [len(self.log)] * 3
            self.log.append((term, None, None))
            self.replicate()

    def append(self, sender, term, index, last_term, entries, commit):
        log, self.role = self.log, "follower"
        fits = index < len(log) and log[index][0] == last_term
        self.put_off_election()
        if fits:
            for entry in entries:
                index += 1
                if index == len(log) or log[index][0] != entry[0]:
                    log[index:] = [entry]
            self.apply(min(commit, index))
        self.node.send(sender, {"type": "appended", "term": term, "index": index if fits else self.commit})

    def appended(self, sender, term, index):
        if self.role == "leader":
            self.next[sender] = index + 1
            if self.log[index][0] == term:
                self.apply(index)

    def apply(self, commit):
        while self.commit < commit:
            self.commit += 1
            term, key, value = self.log[self.commit]
            if value is not None:
                self.data[key] = value
            if (term, self.commit) in self.waiting:
                self.waiting.pop((term, self.commit)).set_result(self.data.get(key))

    async def propose(self, key, value=None):
        """Without a value it reads."""
        if self.role != "leader":
            raise Rejected("not the leader")
        result = self.waiting[self.kept["term"], len(self.log)] = asyncio.Future()
        self.log.append((self.kept["term"], key, value))
        self.replicate()
        return await result


@store_test(disposable=True)
def test_raft(env):
    def start(node):
        raft = Raft(node)
        node.on_message(raft.receive)
        node.every(TICK_MS, raft.tick)
        return {"put": raft.propose, "get": raft.propose}

    return env.nodes(3, start, consistency="linearizable")
