// store.js HOST WRONG ROW...: a correct store with these rows of the matrix, of which WRONG answers wrongly. See matrix_test.py.
'use strict';
const fs = require('node:fs');

const [host, wrong, ...rows] = process.argv.slice(2);
const {MATRIX_LEVEL: consistency, MATRIX_CLAIM: claim} = process.env;

const newState = () => ({spaces: new Map(), queue: [], acks: 0, taken: new Set(), watches: new Set()});

function verbsOf(state, space = '') {
  const data = state.spaces.get(space) ?? state.spaces.set(space, new Map()).get(space);
  const left = (key) => (data.has(key) ? (data.get(key)[1] ?? Infinity) - Date.now() : 0);
  const has = (key) => left(key) > 0;
  const get = (key) => (has(key) ? data.get(key)[0] : null);
  const set = (key, value, until = null) => {
    const old = get(key);
    if (value === null) data.delete(key);
    else data.set(key, [value, until]);
    for (const watch of value === null && old === null ? [] : state.watches) watch(key, value);
    return old;
  };
  const update = (key, value) => (set(key, value, has(key) ? data.get(key)[1] : null), value);
  const putIf = (key, value, expected = null) => get(key) === expected && (set(key, value), true);
  const keys = ({gt, gte, lt, lte, reverse, limit} = {}) => {
    const found = [...data.keys()].filter((key) => has(key) && !(key <= gt || key < gte || key >= lt || key > lte)).sort();
    return (reverse ? found.reverse() : found).slice(0, limit);
  };
  const scan = (range) => keys(range).map((key) => [key, get(key)]);
  const list = (prefix) => keys().filter((key) => key.startsWith(prefix));
  const deleteMany = (all) => all.forEach((key) => set(key, null));
  const transact = (steps) => steps.map(({op, key, value = null}) => (op === 'get' ? get(key) : set(key, value)));
  const watch = (covers, notify) => {
    const one = (key, value) => covers(key) && notify(key, value);
    state.watches.add(one);
    return () => state.watches.delete(one);
  };
  const waiting = () => state.queue.filter((value) => !state.taken.has(value));
  return {
    get, has, putIf, keys, scan, list, deleteMany, transact, batch: transact, entries: scan, iterate: scan, putIfAbsent: putIf,
    timeToLive: left, operation: set, way: has, option: has,
    put: (key, value) => void set(key, value),
    delete: (key) => void set(key, null),
    remove: (key) => set(key, null) !== null,
    take: (key) => set(key, null),
    getOrPut: (key, value) => (putIf(key, value), get(key)),
    increment: (key, amount) => update(key, String(Number(get(key)) + amount)),
    append: (key, text) => update(key, (get(key) ?? '') + text),
    putExpiring: (key, value, ms) => void set(key, value, Date.now() + ms),
    expire: (key, ms) => set(key, get(key), Date.now() + ms),
    getMany: (all) => all.map(get),
    hasMany: (all) => all.map(has),
    putMany: (pairs) => pairs.forEach(([key, value]) => set(key, value)),
    count: (range) => keys(range).length,
    size: () => keys().length,
    values: () => keys().map(get),
    keysWith: (value) => keys().filter((key) => get(key) === value),
    clear: () => deleteMany(keys()),
    deleteRange: (range) => deleteMany(keys(range)),
    deletePrefix: (prefix) => deleteMany(list(prefix)),
    snapshot() {
      const view = new Map(scan());
      return {get: {first: (key) => view.get(key), second: (key) => (wrong === 'handleWay' ? undefined : view.get(key))}};
    },
    cursor() {
      const all = scan();
      let at = 0;
      return {seek: (key) => all[at = all.findIndex(([other]) => other >= key)], next: () => all[++at], prev: () => all[--at],
              ...(['seek', 'next', 'prev'].includes(wrong) && {[wrong]: () => null})};
    },
    maintain: () => wrong === 'maintain' && data.clear(),
    sync: () => wrong === 'sync' && data.clear(),
    invariant: () => wrong !== 'invariant',
    enqueue: (value) => state.queue.push(value),
    dequeue: () => waiting().slice(0, 1).map((value) => (state.taken.add(value), {value}))[0],
    ack({value}) {
      if (wrong === 'ack' && ++state.acks % 2 === 1) state.taken.delete(value);
      else state.queue = state.queue.filter((other) => other !== value);
    },
    nack: ({value}) => state.taken.delete(value),
    length: () => waiting().length,
    watch: (key, notify) => watch((other) => other === key, notify),
    watchPrefix: (prefix, notify) => watch((key) => key.startsWith(prefix), notify),
  };
}

/** Loads `state`, and returns what saves it. The file has two copies, so that damage shows. */
function keepIn(folder, state) {
  if (fs.readdirSync(folder).includes('state') && wrong !== 'reopen') {
    const [text, copy] = fs.readFileSync(`${folder}/state`, 'utf8').split('\n');
    if (text !== copy) throw new Error('the file is damaged');
    const [queue, ...spaces] = JSON.parse(text);
    Object.assign(state, {queue, spaces: new Map(spaces.map(([name, ...data]) => [name, new Map(data)]))});
  }
  const sync = (path) => {
    const file = fs.openSync(path);
    try {
      if (host === 'folder') fs.fsyncSync(file);
    } finally {
      fs.closeSync(file);
    }
  };
  let saved;
  return () => {
    const text = JSON.stringify([state.queue, ...Array.from(state.spaces, ([name, data]) => [name, ...data])]);
    if (text === saved) return;
    saved = undefined;
    fs.writeFileSync(`${folder}/new`, `${text}\n${text}`);
    sync(`${folder}/new`);
    fs.renameSync(`${folder}/new`, `${folder}/state`);
    sync(folder);
    saved = text;
  };
}

function transactionOn(get, batch) {
  const own = new Map(), put = (key, value = null) => own.set(key, value);
  const end = (applies) => () => applies && batch(Array.from(own, ([key, value]) => ({key, value})));
  return {put, delete: put, get: (key) => (own.has(key) || wrong === 'begin' ? own.get(key) : get(key)),
          commit: {first: end(wrong !== 'commit'), second: end(wrong !== 'commit' && wrong !== 'commitWay')}, rollback: end(wrong === 'rollback')};
}

/** A transaction or snapshot that works on a copy, and has the verbs of rows such as `begin.clear`. */
function handleOn(state, opener, save) {
  const copy = {...newState(), spaces: new Map([['', new Map(state.spaces.get(''))]])};
  const names = rows.filter((row) => row.startsWith(`${opener}.`)).map((row) => row.split('.')[1]);
  const verbs = Object.fromEntries(['get', ...(opener === 'begin' ? ['put'] : []), ...names].map(
    (name) => [name, (...given) => verbsOf(`${opener}.${name}` === wrong ? newState() : copy)[name](...given)]));
  if (verbs.way) verbs.has = {first: verbs.has ?? verbsOf(copy).has, second: verbs.way};
  return opener === 'begin' ? {...verbs, commit: () => (state.spaces.set('', copy.spaces.get('')), save()), rollback() {}} : verbs;
}

function make(environment) {
  const state = newState(), known = verbsOf(newState());
  const persistent = host === 'folder' || rows.includes('reopen');
  const save = environment && persistent ? keepIn(environment.folder, state) : () => {};
  const isDrawn = !rows.includes('option') || !environment || environment.draw('mode', ['usual', 'other']) === 'other';
  const method = (name, space) => {
    if (!known[name]) throw new Error(`add ${name} to ${__filename}`);
    const goesAstray = (space ? 'namespace' : name) === wrong && isDrawn && !['maintain', 'sync', 'ack'].includes(name);
    const call = (...given) => [verbsOf(goesAstray ? newState() : state, space)[name](...given), save()][0];
    return host === 'concurrent' ? async (...given) => call(...await given) : call;
  };
  const special = {
    way: () => ({has: {first: method('has'), second: method('way')}}),
    begin: () => ({begin: () => transactionOn(method('get'), method('batch'))}),
    option: () => ({has: method('option')}),
    reopen: () => !environment && {reopen: () => wrong === 'reopen' && state.spaces.clear()},
    namespace: () => ({namespace: (space) => ({put: method('put', space), get: method('get', space)})}),
    operation: () => ({operations: {exchange: {args: ['key', 'value'], run: method('operation'),
                                               model: (map, key, value) => [map.get(key) ?? null, map.set(key, value)][0]}}}),
  };
  for (const [row, opener] of rows.map((one) => [one, one.split('.')[0]])) {
    if (row !== opener) special[row] = () => ({[opener]: () => handleOn(state, opener, save)});
  }
  const verbs = Object.assign({}, ...rows.map((row) => (special[row] ? special[row]() : {[row]: method(row)})));
  if (host === 'lock-step') { // faults hit only gated calls
    const storage = environment.gated({...verbs}, {reads: ['get'], writes: ['put']});
    Object.assign(verbs, {get: (key) => storage.get(key), put: (key, value) => storage.put(key, value)});
  }
  return {...verbs, ...(host === 'connect' && {connect: () => verbs}),
          contract: {...(consistency && {consistency}), persistent, duplicates: false, watch: ['complete'], ...(!verbs.enqueue && {lag_ms: 20})}};
}

/** Three nodes in front of one store. A call that is no part of a handle waits for a peer's response, so that it meets the faults. */
function onNetwork(environment) {
  const {contract, namespace, operations, ...verbs} = make(environment);
  return environment.nodes(3, (node) => {
    const waiting = new Map();
    node.onMessage((from, {ask, answer}) => (ask ? node.send(from, {answer: ask}) : waiting.get(answer)?.()));
    const later = (call) => (typeof call !== 'function' ? each(call) : (...given) => new Promise((resolve) => {
      const ask = node.random();
      waiting.set(ask, () => waiting.delete(ask) && resolve(call(...given)));
      node.send(node.peers[0], {ask});
    }));
    const each = (table) => Object.fromEntries(Object.entries(table).map(([name, call]) => [name, name.startsWith('watch') ? call : later(call)]));
    return {...each(verbs), ...(operations && {operations}), ...(namespace && {namespace: (space) => each(namespace(space))})};
  }, {consistency: 'linearizable', ...contract});
}

if (host === 'network') require('../../libraries/node/api').serve(onNetwork, {disposable: true});
else if (host === 'plain') require('../../libraries/node').serve(() => make());
else if (host === 'simulate') require('../../libraries/node/simulation').simulate(() => make());
else require('../../libraries/node/api').serve(make, {...(claim && {claims: [claim]}),
                                                     clock: host !== 'lock-step', simulate: host === 'lock-step',
                                                     folder: host === 'folder', disposable: host !== 'shared'});
