// fast_check.js STORE SEED RUNS: fast-check's model-based test of a store of tables.js, with up to 300 commands and no shrinking.
'use strict';
const assert = require('node:assert');
const {createRequire} = require('node:module');
const TABLES = require('./tables.js');

const fc = createRequire(`${process.env.PACKAGES}/`)('fast-check');
const [name, seed, runs] = process.argv.slice(2);

/** @typedef {{rows: Map<string, string>, frozen?: [pairs: unknown, snapshot: any]}} Model */

/** @param {unknown[]} kinds @param {(model: Model, store: any, ...given: any[]) => unknown} run */
const command = (kinds, run) => fc.tuple(...kinds).map((/** @type {unknown[]} */ given) => (
  {check: () => true, run: (/** @type {Model} */ model, /** @type {unknown} */ store) => void run(model, store, ...given)}));

const numbered = (/** @type {number} */ max) => fc.nat(max).map((/** @type {number} */ number) => `k${number}`);
const key = fc.oneof(numbered(7), numbered(name === 'lru-cache' ? 30 : 200)), value = fc.string();
const range = fc.tuple(key, key).map((/** @type {string[]} */ [a, b]) => (a < b ? {gte: a, lt: b} : {gte: b, lt: a}));

/** @param {Map<string, string>} rows */
const pairs = (rows, {gte = '', lt = 'z'} = {}) => [...rows].filter(([k]) => k >= gte && k < lt).sort(([a], [b]) => (a < b ? -1 : 1));

/** Makes `k` the newest key, and evicts the oldest of a full cache. @param {Model} model @param {any} store @param {string} k @param {any} v */
function refresh({rows}, store, k, v) {
  rows.delete(k);
  rows.set(k, v);
  if (rows.size > store.contract.capacity) rows.delete([...rows.keys()][0]);
}

// Puts are frequent and clears rare, so that the store grows.
const shared = [
  ...Array(8).fill(command([key, value], (model, store, k, v) => (store.put(k, v), refresh(model, store, k, v)))),
  ...Array(2).fill(command([key], ({rows}, store, k) => assert.equal(store.remove(k), rows.delete(k)))),
  command([key], ({rows}, store, k) => assert.equal(store.has(k), rows.has(k))),
  command([], ({rows}, store) => assert.equal(store.size(), rows.size)),
  command([fc.nat(19)], ({rows}, store, lot) => lot === 10 && (store.clear(), rows.clear())),
];
const ofTree = [
  command([key], ({rows}, store, k) => assert.strictEqual(store.get(k), rows.get(k))),
  command([key, value], ({rows}, store, k, v) => assert.equal(store.putIfAbsent(k, v), !rows.has(k) && Boolean(rows.set(k, v)))),
  command([], ({rows}, store) => assert.deepStrictEqual([...store.entries()], pairs(rows))),
  command([range], ({rows}, store, r) => assert.deepStrictEqual(store.scan(r), pairs(rows, r))),
  command([range], ({rows}, store, r) => (store.deleteRange(r), pairs(rows, r).forEach(([k]) => rows.delete(k)))),
  command([], (model, store) => store.invariant()),
  command([], (model, store) => (model.frozen = [pairs(model.rows), store.snapshot()])),
  command([], ({frozen}) => frozen && assert.deepStrictEqual(frozen[1].entries(), frozen[0])),
];
const ofCache = [
  command([key], (model, store, k) => {
    assert.strictEqual(store.get.get(k), model.rows.get(k));
    if (model.rows.has(k)) refresh(model, store, k, model.rows.get(k));
  }),
  command([key], ({rows}, store, k) => assert.strictEqual(store.get.peek(k), rows.get(k))),
  command([], ({rows}, store) => assert.deepStrictEqual([...store.keys.oldest()], [...rows.keys()])),
  command([], ({rows}, store) => assert.deepStrictEqual([...store.keys.newest()].reverse(), [...rows.keys()])),
];

const commands = fc.commands([...shared, ...(name === 'lru-cache' ? ofCache : ofTree)], {maxCommands: 300, size: 'max'});
fc.assert(fc.property(fc.nat(11), commands, (/** @type {number} */ option, /** @type {unknown} */ list) => {
  const real = TABLES[name]((_, choices) => choices[option % choices.length]);
  fc.modelRun(() => ({model: {rows: new Map()}, real}), list);
}), {seed: Number(seed), numRuns: Number(runs), endOnFailure: true});
