// fast-check's model-based test of a Map or of classic-level, for so many seconds. It prints the store calls a processor second.
'use strict';
const assert = require('node:assert');
const fs = require('node:fs');
const {createRequire} = require('node:module');
const os = require('node:os');

const load = createRequire(`${process.env.PACKAGES}/`);
const fc = load('fast-check');
const [name, seconds] = process.argv.slice(2);
let calls = 0;

/** @param {(model: Map<string, string>, store: any) => unknown} run */
const command = (run) => ({check: () => true, run: (/** @type {Map<string, string>} */ model, /** @type {any} */ store) => (++calls, run(model, store))});
const key = fc.constantFrom(...'abcdefgh');
const isLevel = name === 'classic-level';
const commands = fc.commands([
  fc.tuple(key, fc.string()).map((/** @type {string[]} */ [k, v]) => command((model, store) => (model.set(k, v), isLevel ? store.put(k, v) : store.set(k, v)))),
  key.map((/** @type {string} */ k) => command((model, store) => (model.delete(k), isLevel ? store.del(k) : store.delete(k)))),
  key.map((/** @type {string} */ k) => command((model, store) => (isLevel
    ? store.get(k).then((/** @type {string} */ found) => assert.equal(found, model.get(k))) : assert.equal(store.get(k), model.get(k))))),
], {maxCommands: 200, size: 'max'});

/** @param {unknown} list */
async function onLevel(list) {
  const folder = fs.mkdtempSync(`${os.tmpdir()}/level-`), real = new (load('classic-level').ClassicLevel)(folder);
  await real.open();
  await fc.asyncModelRun(() => ({model: new Map(), real}), list);
  await real.close();
  fs.rmSync(folder, {recursive: true});
}

const began = process.cpuUsage();
const property = isLevel ? fc.asyncProperty(commands, onLevel)
  : fc.property(commands, (/** @type {unknown} */ list) => fc.modelRun(() => ({model: new Map(), real: new Map()}), list));
Promise.resolve(fc.assert(property, {numRuns: 1e9, interruptAfterTimeLimit: 1000 * Number(seconds)}))
  .then(() => console.log(Math.round(calls / Object.values(process.cpuUsage(began)).reduce((user, system) => user + system) * 1e6)));
