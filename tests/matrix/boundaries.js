// boundaries.js ROW: with BUG=1, a map that goes wrong only at a boundary of its own. See points_test.py.
'use strict';
const {serve, Rejected} = require('../../libraries/node/api');

const row = process.argv[2], hasBug = Boolean(process.env.BUG);
const PAGE = 7000, HEADER = 19, IDLE_MS = 77_000;
const isNearIdle = (ms) => hasBug && ms >= IDLE_MS && ms < 1.25 * IDLE_MS;

function dropping(isLost, dictionary) {
  const rows = new Map();
  return {put: (key, value) => void (hasBug && isLost(key, value) || rows.set(key, value)), get: (key) => rows.get(key), contract: {dictionary}};
}

function idling() {
  const rows = new Map();
  let last = Date.now();
  const used = () => {
    if (isNearIdle(Date.now() - last)) rows.clear();
    last = Date.now();
    return rows;
  };
  return {put: async (key, value) => void used().set(key, value), get: async (key) => used().get(key),
          contract: {evicts: false, dictionary: {durations: [IDLE_MS]}}};
}

/** n0 serves alone, and hears from n1 every second. */
const onFirstNode = (env, contract, start) => env.nodes(2, (node) => {
  const verbs = start(node);
  node.every(1000, () => node.send(1 - node.id, 'beat'));
  const own = (verb) => (...given) => (node.id === 0 ? verb(...given) : Promise.reject(new Rejected('ask n0')));
  return {put: own(verbs.put), get: own(verbs.get)};
}, {consistency: 'linearizable', ...contract});

const STORES = {
  size: () => dropping((key, value) => HEADER + key.length + value.length === PAGE, {sizes: [PAGE]}),
  value: () => dropping((key, value) => value === '<tombstone>', {values: ['<tombstone>']}),
  wrong: () => dropping(() => false, {sizes: ['4k']}),
  huge: () => dropping(() => false, {keys: ['k'.repeat(2 ** 20 + 1)]}),
  pause: idling,
  'simulated-pause': idling,
  outage: (env) => onFirstNode(env, {dictionary: {durations: [IDLE_MS]}}, (node) => {
    const rows = node.kept.rows ??= new Map();
    let heard = node.monotonic();
    node.onMessage(() => {
      if (isNearIdle(node.monotonic() - heard)) rows.clear();
      heard = node.monotonic();
    });
    return {put: (key, value) => void rows.set(key, value), get: (key) => rows.get(key)};
  }),
  // The mark is never synced, so only a crash that keeps it shows the bug.
  unsynced: (env) => onFirstNode(env, {kept_needs_sync: true}, (node) => {
    const rows = node.kept.rows = (hasBug && node.kept.isOpen ? undefined : node.kept.rows) ?? new Map();
    node.kept.isOpen = true;
    return {put: (key, value) => void (rows.set(key, value), node.syncNow('rows')), get: (key) => rows.get(key)};
  }),
};
serve(STORES[row], {disposable: true, clock: row === 'pause', simulate: row === 'simulated-pause'});
