// Replicas in which node 0 orders all writes, with most verbs. The arguments are the kind of store, a bug to plant, and fields of the contract.
'use strict';

const {serve, Rejected} = require('../../libraries/node/api');

const [kind, bug, contract = '{}'] = process.argv.slice(2);

/** Calls wait for node 0, which applies each request once. `states` are the verbs, as functions of its data. */
function forwarded(node, states) {
  const {kept} = node, waiting = new Map();
  kept.data ??= {};
  kept.results ??= {};
  const life = kept.lives = (kept.lives ?? 0) + 1;
  if (bug === 'forgets') kept.data = {};
  let requests = 0;
  node.onMessage((from, {id, verb, args, result}) => {
    if (verb === undefined) {
      if (bug === 'throws' && !waiting.has(id)) throw new Error('a second response');
      if (bug === 'exits' && !waiting.has(id)) process.exit(7);
      while (bug === 'spins' && !waiting.has(id));
      waiting.get(id)?.resolve(result);
      return waiting.delete(id);
    }
    if (!(id in kept.results) || bug === 'applies-twice') kept.results[id] = states[verb](kept.data, ...args);
    if (bug === 'echoes') node.send(from, {id, verb, args});
    if (bug === 'multiplies') node.peers.forEach((peer) => node.send(peer, {id, verb, args}));
    return node.send(from, {id, result: kept.results[id]});
  });
  let isStuck = false;
  node.every(20, () => waiting.forEach(({request}) => {
    isStuck ||= bug === 'gives-up';
    if (!isStuck) node.send(0, request);
  }));
  const call = (verb) => (...args) => new Promise((resolve) => {
    const request = {id: `${node.id}.${life}.${bug === 'unrepeatable' ? (globalThis.requestsOfAllRuns = (globalThis.requestsOfAllRuns ?? 0) + 1) : requests++}`, verb, args};
    waiting.set(request.id, {request, resolve});
    if (!isStuck) node.send(0, request);
  });
  return Object.fromEntries(Object.keys(states).map((verb) => [verb, call(verb)]));
}

const MAP = {
  put(data, key, value) { data[key] = value; },
  get: (data, key) => data[key],
  delete(data, key) { delete data[key]; },
  putIf: (data, key, value, expected) => (data[key] ?? null) === (expected ?? null) && (value == null ? delete data[key] : (data[key] = value, true)),
  increment: (data, key, amount) => data[key] = (data[key] ?? 0) + amount,
  keys: (data) => Object.keys(data),
};

const STORES = {
  map: (node) => ({...forwarded(node, MAP), contract: {consistency: 'linearizable', values: 'number'}}),
  queue: (node) => ({
    ...forwarded(node, {enqueue(data, value) { (data.queue ??= []).push(value); }, dequeue: (data) => data.queue?.shift()}),
    contract: {consistency: 'linearizable', queue: 'fifo', duplicates: false},
  }),
  // Only node 0 serves. A message without an ack comes again after 100 ms.
  jobs(node) {
    const waiting = node.kept.waiting ??= [], taken = node.kept.taken ??= new Map();
    const giveBack = (value) => taken.delete(value) && waiting.push(value);
    node.every(30, () => node.send(node.peers[0], 'alive'));
    node.every(30, () => taken.forEach((due, value) => due <= node.monotonic() && bug !== 'never-redelivers' && giveBack(value)));
    const verbs = {
      enqueue: (value) => waiting.push(value),
      dequeue: () => waiting.splice(0, 1).map((value) => (taken.set(value, node.monotonic() + 100), {value}))[0],
      ack: ({value}) => taken.delete(value),
      nack: ({value}) => (bug === 'drops-nacked' ? taken.delete(value) : giveBack(value)),
    };
    const refuse = () => { throw new Rejected('ask node 0'); };
    return {...Object.fromEntries(Object.entries(verbs).map(([name, verb]) => [name, node.id === 0 ? verb : refuse])),
            contract: {consistency: 'linearizable', redelivery_ms: 100}};
  },
  // Each node has a register and a count of its own for each key, and gossips them slowly. A put starts a new count.
  counters(node) {
    const rows = node.kept.rows ??= new Map();
    const row = (key) => rows.get(key) ?? {stamp: 0, base: null, counts: [[0, 0], [0, 0], [0, 0]]};
    const get = (key) => row(key).counts.reduce((sum, [times, part]) => (times > 0 ? sum + part : sum), row(key).base);
    const nextStamp = () => Math.floor(Math.max(0, ...[...rows.values()].map(({stamp}) => stamp))) + 1 + node.id / 4;
    const put = (key, base, stamp = nextStamp()) => void rows.set(key, {...row(), stamp, base});
    node.every(200, () => node.peers.forEach((peer) => node.send(peer, bug === 'never-gossips' ? [] : [...rows])));
    node.onMessage((from, theirs) => theirs.forEach(([key, other]) => {
      const own = row(key), counts = own.counts.map((count, i) => (other.counts[i][0] > count[0] ? other.counts[i] : count));
      if (other.stamp >= own.stamp) rows.set(key, other.stamp > own.stamp ? other : {...own, counts});
    }));
    return {
      put: (key, base) => put(key, base),
      get,
      increment(key, amount) {
        const [times, part] = rows.set(key, row(key)).get(key).counts[node.id];
        row(key).counts[node.id] = [times + 1, part + amount];
        return get(key);
      },
      transact(steps) {
        const stamp = nextStamp();  // with one for each key, two transactions could each win a part
        return steps.map(({op, key, value}) => (op === 'get' ? get(key) : put(key, value, stamp)));
      },
      contract: {consistency: 'eventual', values: 'number', steps: ['get', 'put']},
    };
  },
  lock(node) {
    const lock = {tryLock: (data, key, client) => (data[key] ??= client) === client, unlock: (data, key, client) => data[key] === client && delete data[key]};
    const calls = forwarded(node, lock);
    return {
      operations: {tryLock: {args: ['key', 'client'], run: calls.tryLock}, unlock: {args: ['key', 'client'], run: calls.unlock}},
      reference(data = {}) { return {tryLock: (...args) => lock.tryLock(data, ...args), unlock: (...args) => lock.unlock(data, ...args)}; },
      contract: {consistency: 'linearizable'},
    };
  },
  // Node 0 numbers the writes, and the others follow its log. A session token is a length of that log.
  log(node) {
    const log = node.kept.log ??= [];
    const {put} = forwarded({...node, onMessage: (handle) => node.onMessage((from, message) => {
      if ('have' in message) return node.send(from, {from: message.have, entries: log.slice(message.have)});
      if (!message.entries) return handle(from, message);
      return log.push(...message.entries.slice(log.length - message.from));
    })}, {put: (data, ...entry) => log.push(entry)});
    if (node.id > 0) node.every(5, () => node.send(0, {have: log.length}));
    const connect = (client, token) => {
      let seen = bug === 'ignores-token' ? 0 : token ?? 0;
      return {
        async put(key, value) { seen = await put(key, value); },
        get(key) {
          if (log.length < seen) throw new Rejected('behind');
          seen = log.length;
          return log.findLast((entry) => entry[0] === key)?.[1];
        },
        close: () => seen,
      };
    };
    return {...connect(), connect, contract: {consistency: 'causal'}};
  },
};

serve((env) => env.nodes(3, STORES[kind], JSON.parse(contract)), {disposable: bug !== 'precious', ...(kind === 'counters' && {claims: ['no-lost-updates']})});
