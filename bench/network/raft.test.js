// A small Raft of three nodes, tested as the guide does it. raft_test.py is the same in Python. Reads go through the log.
'use strict';

const {test, Rejected} = require('../../libraries/node/node-test');

const TICK_MS = 10, HEARTBEAT_TICKS = 3, ELECTION_MS = 150;

class Raft {
  role = 'follower';
  commit = 0;
  ticks = 0;
  deadline = 0;
  next = [];
  data = new Map();
  waiting = new Map();

  constructor(node) {
    this.node = node;
    this.kept = Object.assign(node.kept, {term: 0, vote: null, log: [{term: 0}], ...node.kept});
    this.log = this.kept.log;
    this.putOffElection();
  }

  putOffElection() {
    this.deadline = this.node.monotonic() + ELECTION_MS * (1 + this.node.random());
  }

  tick() {
    const {node, kept, log} = this;
    if (this.role === 'leader') {
      if (++this.ticks % HEARTBEAT_TICKS === 0) this.replicate();
    } else if (node.monotonic() > this.deadline) {
      this.putOffElection();
      this.role = 'candidate';
      kept.vote = node.id;
      ++kept.term;
      for (const peer of node.peers) node.send(peer, {type: 'ask', term: kept.term, length: log.length, lastTerm: log.at(-1).term});
    }
  }

  replicate() {
    const {node, kept: {term}, log, commit} = this;
    for (const peer of node.peers) {
      const index = this.next[peer] - 1;
      node.send(peer, {type: 'append', term, index, lastTerm: log[index].term, entries: log.slice(index + 1), commit});
    }
  }

  receive(from, message) {
    const {kept} = this;
    if (message.term > kept.term) [kept.term, kept.vote, this.role] = [message.term, null, 'follower'];
    if (message.term === kept.term) this[message.type](from, message);
  }

  ask(from, {term, length, lastTerm}) {
    if ((this.kept.vote ?? from) !== from || (lastTerm - this.log.at(-1).term || length - this.log.length) < 0) return;
    this.kept.vote = from;
    this.putOffElection();
    this.node.send(from, {type: 'vote', term});
  }

  vote(_, {term}) {
    if (this.role !== 'candidate') return;
    this.role = 'leader';
    this.next = Array(3).fill(this.log.push({term}) - 1);
    this.replicate();
  }

  append(from, {term, index, lastTerm, entries, commit}) {
    const {log} = this, fits = log[index]?.term === lastTerm;
    this.role = 'follower';
    this.putOffElection();
    if (fits) {
      for (const entry of entries) if (log[++index]?.term !== entry.term) log.splice(index, Infinity, entry);
      this.apply(Math.min(commit, index));
    }
    this.node.send(from, {type: 'appended', term, index: fits ? index : this.commit});
  }

  appended(from, {term, index}) {
    if (this.role !== 'leader') return;
    this.next[from] = index + 1;
    if (this.log[index].term === term) this.apply(index);
  }

  apply(commit) {
    while (this.commit < commit) {
      const entry = this.log[++this.commit];
      if (entry.value !== undefined) this.data.set(entry.key, entry.value);
      this.waiting.get(entry)?.(this.data.get(entry.key));
    }
  }

  /** Without a value it reads. */
  propose(key, value) {
    if (this.role !== 'leader') throw new Rejected('not the leader');
    const entry = {term: this.kept.term, key, value};
    this.log.push(entry);
    this.replicate();
    return new Promise((resolve) => this.waiting.set(entry, resolve));
  }
}

test('raft', (env) => env.nodes(3, (node) => {
  const raft = new Raft(node);
  node.onMessage((from, message) => raft.receive(from, message));
  node.every(TICK_MS, () => raft.tick());
  return {put: (key, value) => raft.propose(key, value), get: (key) => raft.propose(key)};
}, {consistency: 'linearizable'}), {disposable: true});
