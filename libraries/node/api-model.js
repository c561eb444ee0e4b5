// The user's own model or reference. docs/spec/table-protocol.md has the request `model`.
'use strict';
const v8 = require('node:v8');
const {problemOf} = require('./api-errors.js');
const {functionOf} = require('./api-store.js');
const {withBytes} = require('./api-values.js');

/** @typedef {import('./api-store.js').Call} Call */
/** @typedef {import('./api-store.js').Table} Table */

/** @type {Record<string, (state: Map<unknown, unknown>, key: unknown, value?: unknown) => unknown>} */
const MAP_STEPS = {
  put: (state, key, value) => state.set(key, value), get: (state, key) => state.get(key), delete: (state, key) => state.delete(key),
  has: (state, key) => state.has(key), remove: (state, key) => state.delete(key), clear: (state) => state.clear(),
  size: (state) => state.size, keys: (state) => state.keys(), values: (state) => state.values(), entries: (state) => state.entries(),
};

/** Of the call that a model is making: the choices that the harness has made for it, and the counts that it has asked with. */
const choices = {given: /** @type {number[]} */ ([]), counts: /** @type {number[]} */ ([])};

/** @param {number} count */
const choose = (count) => choices.given[choices.counts.push(count) - 1] ?? 0;

/** Those of `methods` that the model or the reference has too. @param {Table} table @param {string[]} methods */
async function modelVerbs(table, methods) {
  if (!table.operations) return undefined;
  const own = table.reference ? await table.reference() : table.put && table.get && !table.model ? MAP_STEPS : {};
  const verbs = new Set(methods.map((method) => method.split('.')[0]).filter((verb) => functionOf(own, verb)));
  await own.close?.();
  return [...verbs];
}

class OwnModel {
  /** @type {Buffer[]} of a model, by their numbers */
  #states = [];
  /** @type {Map<string, number>} */
  #numbers = new Map();
  /** @type {any} */
  #reference;

  /** @param {Table} table @param {InstanceType<typeof import('./api-values.js').Encoder>} encoder */
  constructor(table, encoder) {
    this.table = table;
    this.encoder = encoder;
    if (!table.reference) this.#numberOf(table.model ? table.model() : new Map());
  }

  /** @param {unknown} state */
  #numberOf(state) {
    const bytes = v8.serialize(state), text = bytes.toString('latin1');
    if (!this.#numbers.has(text)) this.#numbers.set(text, this.#states.push(bytes) - 1);
    return Number(this.#numbers.get(text));
  }

  /** A step for each of `calls`, from the state `from` on. @param {number} from @param {Call[]} calls @param {number[][]} chosen */
  async steps(from, calls, chosen) {
    if (this.table.reference && from === 0) {
      await this.close();
      this.#reference = await this.table.reference();
    }
    const steps = [];
    let at = from;
    for (const [i, call] of calls.entries()) {
      const state = this.#reference ?? v8.deserialize(this.#states[at]);
      Object.assign(choices, {given: chosen[i], counts: []});
      try {
        const expected = await this.#apply(state, call);
        steps.push([at = this.#reference ? 1 : this.#numberOf(state), expected, choices.counts, false]);
      } catch (error) {
        if (problemOf(error)[0] !== 'rejected') throw error;
        steps.push([at = this.#reference ? 1 : at, null, choices.counts, true]);
      }
    }
    return steps;
  }

  async close() {
    const reference = this.#reference;
    this.#reference = undefined;
    await reference?.close?.();
  }

  /** @param {any} state @param {Call} call */
  async #apply(state, [, method, returns, given]) {
    const args = withBytes(given);
    const isOwn = method.startsWith('operation.');
    const name = isOwn ? method.slice('operation.'.length) : method.split('.')[0];
    const step = this.#reference ? (isOwn && functionOf(state, method)) || functionOf(state, name)
      : isOwn ? this.table.operations[name]?.model : MAP_STEPS[name];
    if (!step) throw new TypeError(`${name} needs a model, or a method of that name in the reference`);
    return this.encoder.result(method, returns, await (this.#reference ? step.apply(state, args) : step(state, ...args)), args);
  }
}

module.exports = {OwnModel, choose, modelVerbs};
