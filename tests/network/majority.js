// majority.js LEVEL WORD...: registers that a majority of three nodes stores. The words plant bugs, or choose legal habits.
'use strict';

const {serve, Rejected} = require('../../libraries/node/api');

function replica(node, is) {
  const {kept} = node, rows = kept.rows ??= new Map(), rounds = new Map();
  const life = kept.life = (kept.life ?? 0) + 1;
  let asked = 0, merges = 0, isTorn = false;
  node.syncNow();
  const ask = ({request}) => [0, 1, 2].forEach((to) => node.send(to, request));
  node.every(200, () => rounds.forEach((round, id) => (++round.age > 3 ? rounds.delete(id) : ask(round))));
  const majority = (key, row) => new Promise((finish) => {
    const id = `${life}.${++asked}`;
    rounds.set(id, {request: {id, key, row}, answers: new Map(), age: 0, finish});
    if (!kept.hasLeft) ask(rounds.get(id));
    else rounds.delete(id);
  });
  const isNewer = (a, b) => a && (!b || a.time > b.time || (a.time === b.time && a.writer > b.writer));
  node.onMessage((from, {id, key, row, leave}) => {
    if (leave) {
      kept.hasLeft = true;
    } else if (key === undefined) {
      const round = rounds.get(id);
      if (round?.answers.set(from, row).size !== (is('needs-all') ? 3 : 2)) return;
      rounds.delete(id);
      round.finish([...round.answers.values()].reduce((a, b) => (isNewer(b, a) ? b : a)));
    } else {
      if (isNewer(row, rows.get(key))) rows.set(key, row), ++merges;
      else if (is('miscounts') && row && isNewer(rows.get(key), row)) --merges;
      const answer = {id, row: rows.get(key)}, reply = () => node.send(from, answer);
      if (row) node.sync(reply);
      if (!row || is('acks-early')) reply();
    }
  });
  node.after(37, () => (isTorn = is('tears') && life > 1));
  node.after(37, () => (isTorn = false));
  const startedAt = node.monotonic();
  function failAfterRestart(way) {
    const isWarmingUp = is('warms-up') && node.monotonic() < startedAt + 3000;
    if (life > 1 && (is(`${way}-stays-broken`) || isWarmingUp)) throw new Error('the members are not loaded');
  }
  return {
    async put(key, value) {
      const latest = await majority(key);
      await majority(key, {value, time: (latest?.time ?? 0) + 1, writer: `${node.id}.${life}.${asked}`});
      if (is('rejects-late') && node.id === 1 && life > 1 && !kept.hasRejected) throw (kept.hasRejected = true, new Rejected('not now'));
    },
    async get(key) {
      const latest = await majority(key);
      if (latest) await majority(key, latest);
      return latest?.value;
    },
    maintain: {
      ping(peer) {
        failAfterRestart('ping');
        if (is('pings-badly') && peer === 2 && node.id === 1) rows.clear();
      },
      remove(peer) {
        failAfterRestart('remove');
        node.send(is('removes-another') ? (peer + 1) % 3 : peer, {leave: true});
      },
    },
    invariant: () => (is('asks-in-invariant') ? majority('a').then(() => true) : !isTorn),
    state: () => ({merges}),
  };
}

const invariant = (states, before) => !states.some((state, id) => state?.merges < before[id]?.merges) || 'a count went back';
const majorityStore = (env, consistency, words, contract) => env.nodes(3, (node) => replica(node, (word) => words.includes(word)), {
  consistency, invariant, kept_needs_sync: true, tolerates: 1, takes_node: ['ping'], removes_node: ['remove'], ...contract});

module.exports = {majorityStore};

if (require.main === module) {
  const [consistency, ...words] = process.argv.slice(2);
  serve((env) => majorityStore(env, consistency, words, JSON.parse(process.env.CONTRACT ?? '{}')), {disposable: true, strict: true});
}
