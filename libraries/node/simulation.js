// Deterministic simulation for CausalCheck. simulation.d.ts says what each function does.
'use strict';
const {serveInLockStep, throughGates, shown, warn} = require('./simulation-steps.js');
const {SimulatedS3} = require('./simulation-s3.js');
const library = require('./causalcheck.js');

const {Rejected, Undecodable} = library;
const checkOptions = Reflect.get(library, '_checkOptions');

/** @type {typeof import('./simulation').simulate} */
function simulate(make, {isolated = false, ...declaration} = {}) {
  if (typeof make !== 'function') {
    throw new TypeError('simulate needs a function that makes the store: write simulate(() => new MyStore())');
  }
  checkOptions('simulate', declaration, [...Reflect.get(library, '_FIELDS'), 'isolated'], warn);
  const Adapter = Reflect.get(library, '_Adapter');
  serveInLockStep(async () => new Adapter(await make(), declaration), isolated);
}

/** @param {string} fault */
function networkError(fault) {
  const code = fault === 'refuse' ? 'ECONNREFUSED' : fault === 'reset' ? 'ECONNRESET' : 'ETIMEDOUT';
  return Object.assign(new Error(`${code} (injected: ${fault})`), {code});
}

/** @param {unknown[]} items */
async function* oneByOne(items) {
  yield* items;
}

/** A listing is read as a whole when it takes effect. @param {any} result */
async function gathered(result) {
  if (!result?.[Symbol.asyncIterator]) return {result: result?.next && result[Symbol.iterator] ? [...result] : result};
  const items = [];
  for await (const item of result) items.push(item);
  return {items};
}

/**
 * @param {any} object @param {string} name @param {'read' | 'write' | 'list'} kind @param {(fault: any) => unknown} error
 * @returns {(...args: unknown[]) => unknown}
 */
function gatedMethod(object, name, kind, error) {
  return (...args) => {
    const isKey = typeof args[0] === 'string' || typeof args[0] === 'number';
    const key = isKey && kind !== 'list' ? String(args[0]) : undefined;
    const text = `${name}(${isKey ? args[0] : ''})`;
    const detail = () => `${name}(${args.map(shown).join(', ')})`;
    const told = (/** @type {unknown} */ result) => (result === object ? '' : shown(result));
    if (kind !== 'list') return throughGates({kind, key, text, detail, error, told, effect: () => object[name](...args)});
    const effect = async () => gathered(await object[name](...args));
    const listing = throughGates({kind, key, text, detail, error, effect, told: ({items, result}) => shown(items ?? result)})
      .then(({items, result}) => (items ? oneByOne(items) : result));
    listing.catch(() => {});  // its caller may begin to iterate later
    // Whether the method returns a promise or an async iterable is not known before it is called.
    return Object.assign(listing, {
      async *[Symbol.asyncIterator]() {
        yield* await listing;
      },
    });
  };
}

/** @type {typeof import('./simulation').gated} */
function gated(object, options = {}) {
  checkOptions('gated', options, ['reads', 'writes', 'lists', 'error'], warn);
  const {reads = [], writes = [], lists = [], error = networkError} = options;
  /** @type {Map<string | symbol, unknown>} */
  const methods = new Map();
  for (const [kind, names] of /** @type {const} */ ([['read', reads], ['write', writes], ['list', lists]])) {
    for (const name of names) {
      const method = Reflect.get(object, name);
      if (typeof method !== 'function') throw new TypeError(`gated: the object has no method ${name}`);
      const iterates = Reflect.get(method, Symbol.toStringTag) === 'AsyncGeneratorFunction' && kind === 'read';
      methods.set(name, gatedMethod(object, name, iterates ? 'list' : kind, error));
    }
  }
  if (methods.size === 0) throw new TypeError("gated needs the names of methods, as in {reads: ['get'], writes: ['set']}");
  // A proxy may not replace the methods of a frozen object.
  const target = Object.isFrozen(object) ? Object.create(Object.getPrototypeOf(object)) : object;
  return new Proxy(target, {
    // Methods run on the object itself, because it may have #private members.
    get(_, name) {
      const member = methods.get(name) ?? Reflect.get(object, name);
      return typeof member === 'function' && name !== 'constructor' && !methods.has(name) ? member.bind(object) : member;
    },
    has: (_, name) => name in object,
    set: (_, name, value) => Reflect.set(object, name, value),
  });
}

module.exports = {simulate, gated, SimulatedS3, Rejected, Undecodable};
