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
    const request = {id: `${node.id}.${life}.${bug === 'unrepeatable' ? process.hrtime.bigint() : requests++}`, verb, args};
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

serve((env) => env.nodes(3, STORES[kind], JSON.parse(contract)), {disposable: bug !== 'precious'});
