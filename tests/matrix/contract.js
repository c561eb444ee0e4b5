// contract.js FIELD [bug]: a store that keeps this field of the contract, or breaks it. Without a field it lists the fields.
'use strict';

const {createHash} = require('node:crypto');
const fs = require('node:fs');
const {serve, Rejected} = require('../../libraries/node/api');
const {replica} = require('../network/last_writer');
const {majorityStore} = require('../network/majority');

const [field, bug] = process.argv.slice(2);
const on = (map) => ({put: (key, value) => void map.set(key, value), get: (key) => map.get(key)});
const sorted = (map) => [...map].sort(([a], [b]) => (a < b ? -1 : 1));

function cache(capacity, refreshes) {
  const map = new Map();
  const put = (key, value) => {
    map.delete(key);
    if (map.set(key, value).size > capacity) map.delete(map.keys().next().value);
  };
  return {put, get: (key) => (refreshes && map.has(key) && put(key, map.get(key)), map.get(key))};
}

function expiring(map, ttl = Infinity) {
  const get = (key) => (map.get(key)?.until > Date.now() ? map.get(key).value : undefined);
  const putExpiring = (key, value, ms) => void map.set(key, {value, until: Date.now() + ms});
  return {get, putExpiring, put: (key, value) => putExpiring(key, value, ttl)};
}

function inFile({folder}, syncs) {
  const file = `${folder}/data`, map = new Map(fs.existsSync(file) ? JSON.parse(fs.readFileSync(file)) : []);
  const save = () => {
    fs.writeFileSync(`${file}.new`, JSON.stringify([...map]));
    fs.renameSync(`${file}.new`, file);
  };
  return {...on(map), sync: () => syncs && save(), close: save};
}

/** The file begins with a checksum. With the bug, a damaged or missing file counts as an empty store. */
function inCheckedFile({folder}) {
  const file = `${folder}/data`, checked = (text) => createHash('md5').update(text).digest('hex') + text;
  if (fs.mkdirSync(`${folder}/created`, {recursive: true})) fs.writeFileSync(file, checked('[]'));
  const content = fs.existsSync(file) ? fs.readFileSync(file, 'utf8') : '', rows = content.slice(32);
  if (content !== checked(rows) && !bug) throw new Error('the file is damaged');
  const map = new Map(content === checked(rows) ? JSON.parse(rows) : []);
  return {...on(map), put: (key, value) => fs.writeFileSync(file, checked(JSON.stringify([...map.set(key, value)])))};
}

/** Each message comes after `delay`, and again after `again` unless it is acknowledged. */
function queue({delay = 0, again = Infinity, pick = 'find', acks = true}) {
  const all = [];
  return {
    enqueue: (value) => void all.push({value, due: Date.now() + delay}),
    dequeue() {
      const message = all[pick](({due}) => due <= Date.now());
      return message && Object.assign(message, {due: Date.now() + again});
    },
    ack(message) { message.due = acks || message.wasAcked ? Infinity : 0; message.wasAcked = true; },
  };
}

/** A log with offsets `step` apart. With the bug, its reads show what `shown` leaves. */
function log(contract, step, shown) {
  const rows = [];
  return {commit: (topic, record) => (rows.push([rows.length * step, record]), rows.at(-1)[0]), contract: {single_topic: true, ...contract},
          read: () => (bug ? shown(rows) : rows.slice(contract.retention ? -3 : 0))};
}

/** Each client follows one log. With the bug, a read brings only its own key up to date, and only every other time. */
function followers() {
  const log = [];
  const connect = () => {
    const seen = new Map();
    let reads = 0;
    const get = (key) => {
      if (++reads % 2 === 0) log.forEach((entry) => (!bug || entry[0] === key) && seen.set(...entry));
      return seen.get(key);
    };
    return {get, put(key, value) { log.push([key, value]); (bug ? log.slice(-1) : log).forEach((entry) => seen.set(...entry)); }};
  };
  return {...connect(), connect};
}

/** `change` gets each node before its replica does, if there is a bug. */
const nodes = (env, contract, change, ...words) =>
  env.nodes(3, (node) => replica(bug ? change(node) : node, (word) => words.includes(word)), {consistency: 'causal', ...contract});

const STORES = {
  keys: (map) => ({...on(map), get: (key) => map.get(bug ? key || 'a' : key), contract: {keys: ['empty']}}),
  values: (map) => ({...on(map), get: (key) => (bug && map.get(key) === 0 ? '0' : map.get(key)), contract: {values: 'json'}}),
  stores_null: (map) => ({...on(map), get: (key) => (bug ? map.get(key) ?? undefined : map.get(key)), contract: {values: 'json', stores_null: true}}),
  sorted: (map) => ({...on(map), entries: () => (bug ? [...map] : sorted(map)), contract: {sorted: true}}),
  ranges: (map) => ({...on(map), scan: ({limit}) => sorted(map).slice(0, bug ? undefined : limit), contract: {ranges: ['limit']}}),
  steps: (map) => ({...on(map), contract: {steps: ['get', 'append']},
                    transact: (steps) => steps.map(({op, key, value}) => (op === 'get' ? map.get(key) : void map.set(key, ((!bug && map.get(key)) || '') + value)))}),
  cursors: (map) => ({...on(map), contract: {cursors: 'snapshot', ranges: ['limit']},
                      iterate: () => (function* rows(all) { for (const [key, value] of all) yield [key, bug ? map.get(key) : value]; })(sorted(map))}),
  atomic: (map) => ({...on(map), contract: {atomic: ['take']},
                     async take(key) { const old = map.get(key); if (bug) await null; map.delete(key); return old; }}),
  persistent: (map, env) => ({...(bug ? on(map) : inFile(env, true)), contract: {persistent: true}}),
  durability: (map, env) => ({...inFile(env, !bug), contract: {durability: 'sync'}}),
  survives: (map, env, verbs = inFile(env, true)) => ({...verbs, put: (key, value) => void (verbs.put(key, value), bug || verbs.sync()),
                                                       contract: {survives: ['crash']}}),
  detects_corruption: (map, env) => ({...inCheckedFile(env), contract: {detects_corruption: ['data']}}),
  isolated: (map) => ({...on(map), contract: {isolated: true}, begin() {
    const copy = new Map(map), adopt = () => (map.clear(), copy.forEach((value, key) => map.set(key, value)));
    return bug ? {...on(map), commit() {}, rollback: adopt} : {...on(copy), commit: adopt, rollback() {}};
  }}),
  concurrent_close: (map) => ({put: async (key, value) => void map.set(key, value), get: async (key) => map.get(key),
                               close: () => bug && map.clear(), contract: {concurrent_close: true}}),
  stable_results: (map, env, rows = []) => ({...on(map), keys: () => (rows.splice(0, Infinity, ...map.keys()), bug ? rows : [...rows]), contract: {stable_results: true}}),
  evicts: () => ({...cache(bug ? 100 : Infinity), contract: {evicts: false}}),
  capacity: () => ({...cache(bug ? 3 : 4), contract: {capacity: 4}}),
  eviction: () => ({...cache(3, !bug), contract: {capacity: 3, eviction: 'lru'}}),
  ttl_ms: (map) => ({...expiring(map, bug ? 5000 : 20_000), contract: {ttl_ms: 20_000}}),
  exact_expiry: (map, env, verbs = expiring(map)) => ({...verbs, contract: {exact_expiry: true}, ...(bug && {
    get: (key) => map.get(key)?.value,
    putExpiring(key, value, ms) { verbs.putExpiring(key, value, ms); setTimeout(() => verbs.get(key) ?? map.delete(key), Math.min(ms, 2e9)); },
  })}),
  updates_keep_ttl: (map, env, verbs = expiring(map)) => ({...verbs, contract: {updates_keep_ttl: true}, append(key, text) {
    const old = verbs.get(key);
    map.set(key, {value: (old ?? '') + text, until: bug || old === undefined ? Infinity : map.get(key).until});
  }}),
  queue: () => ({...queue({pick: bug ? 'findLast' : 'find'}), contract: {queue: 'fifo'}}),
  duplicates: () => ({...queue({acks: !bug}), contract: {duplicates: false}}),
  offsets: () => log({offsets: 'sparse'}, 3, (rows) => rows.map(([, record], i) => [i, record])),
  retention: () => log({retention: true}, 1, (rows) => rows.slice(0, 3)),
  single_topic: () => log({}, 1, (rows) => rows.slice(-3)),
  redelivery_ms: () => ({...queue({again: bug ? Infinity : 5000}), contract: {redelivery_ms: 5000}}),
  lag_ms: () => ({...queue({delay: bug ? 1e7 : 2}), contract: {lag_ms: 20}}),
  watch: (map, env, all = new Set()) => ({
    ...on(map), contract: {watch: ['unique']},
    put: (key, value) => void (map.set(key, value), all.forEach((one) => one(key, value))),
    watch(watched, notify) {
      const one = (key, value) => key === watched && (notify(key, value), bug && notify(key, value));
      all.add(one);
      return () => all.delete(one);
    },
  }),
  points: (map, env) => ({...on(map), contract: {points: ['write fails']}, put(key, value) {
    const fails = env.buggify('write fails');
    if (bug || !fails) map.set(key, value);
    if (fails) throw new Rejected('the disk is full');
  }}),
  dictionary: (map) => ({...on(map), get: (key) => (bug && key === 'manifest0' ? undefined : map.get(key)), contract: {dictionary: {keys: ['manifest']}}}),
  consistency: () => ({...followers(), contract: {consistency: 'causal'}}),
  scope: () => ({...followers(), contract: {consistency: 'causal', scope: 'namespace'}}),
  siblings: () => ({...followers(), contract: {consistency: 'causal', siblings: true}}),
  links: (map, env) => nodes(env, {links: 'ordered', restarts: false}, (node) => ({...node, every() {}})),
  restarts: (map, env) => nodes(env, {restarts: true}, (node) => ({...node, kept: {}})),
  skew_ms: (map, env) => nodes(env, {skew_ms: 500}, (node) => node, 'reads-clock', bug && 'trusts-clock'),
  failover_ms: (map, env) => nodes(env, {failover_ms: 20_000}, (node) => node, bug && 'gives-up'),
  kept_needs_sync: (map, env) => majorityStore(env, 'linearizable', [bug && 'acks-early']),
  tolerates: (map, env) => majorityStore(env, 'linearizable', [bug && 'needs-all']),
  takes_node: (map, env) => majorityStore(env, 'linearizable', [bug && 'pings-badly']),
  removes_node: (map, env) => majorityStore(env, 'eventual', [bug && 'removes-another']),
  state: (map, env) => majorityStore(env, 'causal', [bug && 'miscounts']),
  raft: (map, env) => env.nodes(3, (node) => ({...replica(node, () => false), state: () => ({
    role: node.id === (bug && node.monotonic() > 50 ? 1 : 0) ? 'leader' : 'follower', term: 1, vote: 0, commitIndex: 0, commitTerm: 0, lastIndex: 0, lastTerm: 0,
  })}), {consistency: 'causal', raft: true}),
  endless_messages: (map, env) => nodes(env, {endless_messages: false}, (node) => ({
    ...node, onMessage: (handle) => node.onMessage((from, rows) => (handle(from, rows), node.id + from === 1 && node.send(from, []))),
  })),
};

if (field) serve((env) => STORES[field](new Map(), env), {disposable: true, clock: /ttl|expiry|redelivery/.test(field), folder: /durability|corruption|survives/.test(field)});
else console.log(Object.keys(STORES).join(' '));
