// The user's own model, whose states the harness knows by their numbers.
'use strict';
const v8 = require('node:v8');
const {functionOf} = require('./api-store.js');
const {withBytes} = require('./api-values.js');

/** @typedef {import('./api-store.js').Call} Call */
/** @typedef {import('./api-store.js').Table} Table */

/** @type {Record<string, (state: Map<unknown, unknown>, key: unknown, value?: unknown) => unknown>} */
const MAP_STEPS = {put: (state, key, value) => void state.set(key, value), get: (state, key) => state.get(key),
                   delete: (state, key) => void state.delete(key)};

/** Whether put, get and delete have a model beside the operations. @param {Table} table */
const hasMap = (table) => Boolean(table.put && table.get && !table.model);

class OwnModel {
  /** @type {any[]} of a model: the serialized states. Of a reference: the state before each, and the call from there */
  #states = [];
  /** @type {Map<string, number>} */
  #numbers = new Map();

  /** @param {Table} table @param {InstanceType<typeof import('./api-values.js').Encoder>} encoder */
  constructor(table, encoder) {
    this.table = table;
    this.encoder = encoder;
    if (table.reference) this.#states.push(undefined);
    else this.#numberOf(table.model ? table.model() : new Map());
  }

  /** @param {unknown} state */
  #numberOf(state) {
    const bytes = v8.serialize(state), text = bytes.toString('latin1');
    if (!this.#numbers.has(text)) this.#numbers.set(text, this.#states.push(bytes) - 1);
    return this.#numbers.get(text);
  }

  /** For each of `calls` from the state `from` on: the next state, and the expected result. @param {number} from @param {Call[]} calls */
  async steps(from, calls) {
    const steps = [];
    const state = this.table.reference ? await this.#referenceAt(from) : v8.deserialize(this.#states[from]);
    let at = from;
    for (const call of calls) {
      const expected = await this.#apply(state, call);
      at = this.table.reference ? this.#states.push([at, call]) - 1 : Number(this.#numberOf(state));
      steps.push([at, call[2] === '-' ? null : this.encoder.value(expected)]);
    }
    if (this.table.reference) await state.close?.();
    return steps;
  }

  /** @param {number} number */
  async #referenceAt(number) {
    const calls = [];
    for (let at = number; at !== 0; at = this.#states[at][0]) calls.unshift(this.#states[at][1]);
    const reference = await this.table.reference();
    for (const call of calls) await this.#apply(reference, call);
    return reference;
  }

  /** @param {any} state @param {Call} call */
  #apply(state, [, method, , given]) {
    const args = withBytes(given);
    const isOwn = method.startsWith('operation.');
    const name = isOwn ? method.slice('operation.'.length) : method.split('.')[0];
    const step = this.table.reference ? functionOf(state, name) : isOwn ? this.table.operations[name]?.model : MAP_STEPS[name];
    if (!step) throw new TypeError(`${name} needs a model, or a method of that name in the reference`);
    return this.table.reference ? step.apply(state, args) : step(state, ...args);
  }
}

module.exports = {OwnModel, hasMap};
