// One node of a simulated network: what its code gets, and the globals that follow its clock.
'use strict';

const {types} = require('node:util');
const {AdapterError} = require('./api-values.js');

/** @typedef {import('./api-network.js').Network} Network */
/** @typedef {{isAlive: boolean, onMessage?: Function, onConnect?: Function}} Life from a start of a node to its crash */
/**
 * @typedef {object} Event
 * @property {number} due
 * @property {number} order of its scheduling
 * @property {NodeState} node
 * @property {boolean} [isCancelled]
 * @property {Life} [life] of a timer or a connection, which ends with it
 * @property {() => unknown} [fire]
 * @property {import('./api-network.js').OpenCall} [open] of a call
 * @property {any} [link] of a message, like the rest
 * @property {number} [from]
 * @property {unknown} [message]
 * @property {number} [connection]
 * @property {number} [depth]
 * @property {number} [sent] its tick, if it is traced
 */

const WALL_CLOCK_START = 1767225600000;
const NESTING_MAX = 1000;
const RealDate = Date;

/** A binary heap. */
class EventQueue {
  /** @type {Event[]} */
  #heap = [];
  #scheduled = 0;

  /** @param {Event} a @param {Event} b */
  static #precedes(a, b) {
    return a.due < b.due || (a.due === b.due && a.order < b.order);
  }

  get size() {
    return this.#heap.length;
  }

  /** @param {Event} event */
  add(event) {
    event.order = ++this.#scheduled;
    this.putBack(event);
  }

  /** Adds an event that keeps its place in the order. @param {Event} event */
  putBack(event) {
    const heap = this.#heap;
    let at = heap.length;
    for (let parent; at > 0 && EventQueue.#precedes(event, heap[(parent = (at - 1) >> 1)]); at = parent) heap[at] = heap[parent];
    heap[at] = event;
  }

  /** Removes the first event, if it is due by `end`. @param {number} end */
  takeDue(end) {
    const heap = this.#heap, first = heap[0];
    if (!first || first.due > end) return undefined;
    const last = /** @type {Event} */ (heap.pop());
    let at = 0;
    for (let child = 1; child < heap.length; at = child, child = 2 * at + 1) {
      if (child + 1 < heap.length && EventQueue.#precedes(heap[child + 1], heap[child])) ++child;
      if (!EventQueue.#precedes(heap[child], last)) break;
      heap[at] = heap[child];
    }
    if (heap.length > 0) heap[at] = last;
    return first;
  }
}

/** Instances of classes keep their prototypes, but not their private fields. @param {any} value @returns {any} */
function deepCopy(value, nesting = 0) {
  if (typeof value !== 'object' || value === null) return value;
  if (++nesting > NESTING_MAX) throw new AdapterError('messages and kept have to be plain data, without cycles');
  if (Array.isArray(value)) return value.map((item) => deepCopy(item, nesting));
  const prototype = Object.getPrototypeOf(value);
  if (prototype !== Object.prototype) {
    if (types.isMap(value)) return new Map(Array.from(value, (pair) => deepCopy(pair, nesting)));
    if (types.isSet(value)) return new Set(Array.from(value, (item) => deepCopy(item, nesting)));
    if (Buffer.isBuffer(value)) return Buffer.from(value);
    if (types.isTypedArray(value) || types.isArrayBuffer(value)) return value.slice(0);
    if (types.isDate(value)) return new RealDate(value);
  }
  const copy = prototype === Object.prototype ? {...value} : Object.assign(Object.create(prototype), value);
  for (const name of Object.keys(copy)) if (typeof copy[name] === 'object') copy[name] = deepCopy(copy[name], nesting);
  return copy;
}

/** @param {number} x */
function mix(x) {
  x = Math.imul(x ^ (x >>> 16), 0x21f0aaad);
  x = Math.imul(x ^ (x >>> 15), 0x735a2d97);
  return x ^ (x >>> 15);
}

class NodeState {
  /** @type {Life} */
  life = {isAlive: false};
  /** @type {any} the OpenStore of its table */
  store;
  /** @type {Event[]} */
  inbox = [];
  isPaused = false;
  keepsMessages = false;
  skew = 0;
  #kept = {};
  #drawn = {at: 0, count: 0};

  /** @param {Network} network @param {number} id @param {number} count */
  constructor(network, id, count) {
    this.network = network;
    this.id = id;
    this.peers = Array.from({length: count}, (_, other) => other).filter((other) => other !== id);
  }

  /** Begins a life, and returns what the user's code gets. @returns {import('./api').Node<any, any>} */
  revive() {
    const life = (this.life = /** @type {Life} */ ({isAlive: true})), {network} = this;
    const after = (/** @type {number} */ ms, /** @type {() => unknown} */ fire) => this.timer(life, ms, fire, false);
    return {
      id: this.id, peers: [...this.peers], kept: this.#kept, after,
      send: (to, message) => void (life.isAlive && network.send(this, to, message)),
      onMessage: (handler) => void (life.onMessage = handler),
      onConnect: (handler) => void (life.onConnect = handler),
      every: (ms, fire) => this.timer(life, ms, fire, true),
      sleep: (ms) => new Promise((resolve) => after(ms, () => resolve())),
      now: () => this.now(),
      monotonic: () => network.clock,
      random: () => this.random(),
    };
  }

  /** What its code writes from now on is lost. */
  die() {
    if (this.life.isAlive) this.#kept = deepCopy(this.#kept);
    this.life.isAlive = false;
  }

  /** Frees what the table holds. A dead node's `close` may wait for ever, or fail. */
  close() {
    this.life.isAlive = false;
    this.store?.close().catch((/** @type {unknown} */ error) => console.error(error));
    this.store = undefined;
  }

  /** Returns what cancels it. @param {Life} life @param {number} ms @param {() => unknown} fire @param {boolean} repeats */
  timer(life, ms, fire, repeats) {
    if (typeof ms !== 'number' || typeof fire !== 'function') throw new TypeError('a timer needs milliseconds, and then a function');
    if (!life.isAlive) return () => {};
    const whole = ms >= 1 ? Math.min(Math.ceil(ms), 2 ** 31) : 1;
    const again = () => {
      event = this.network.schedule(this, whole, again);
      return fire();
    };
    /** @type {Event} */
    let event = this.network.schedule(this, whole, repeats ? again : fire);
    return () => void (event.isCancelled = true);
  }

  now() {
    return WALL_CLOCK_START + this.network.clock + this.skew;
  }

  random() {
    const {clock, seed} = this.network;
    if (this.#drawn.at !== clock) this.#drawn = {at: clock, count: 0};
    let a = clock, b = (this.id << 24) | this.#drawn.count++;
    a ^= mix(b + seed);
    b ^= mix(a + 0x9e3779b9);
    a ^= mix(b + 0x3c6ef372);
    b ^= mix(a + 0xdaa66d2b);
    return ((a >>> 11) * 2 ** 32 + (b >>> 0)) / 2 ** 53;
  }
}

/** What the global timers return while a node runs. */
class Timeout {
  /** @param {() => () => void} set */
  constructor(set) {
    this.set = set;
    this.cancel = set();
  }

  refresh() {
    this.cancel();
    this.cancel = this.set();
    return this;
  }

  ref() {
    return this;
  }

  unref() {
    return this;
  }
}

/** Gives the global timers, clocks and Math.random to the node that runs. Returns what undoes that. @param {Network} network */
function replaceGlobals(network) {
  /** @param {boolean} repeats @returns {(fire: Function, ms?: number, ...rest: unknown[]) => Timeout} */
  const setter = (repeats) => (fire, ms, ...rest) => {
    const node = network.current, {life} = node;
    return new Timeout(() => node.timer(life, Number(ms), () => fire(...rest), repeats));
  };
  /** @param {Function} real @returns {(timer: unknown) => void} */
  const clearer = (real) => (timer) => (timer instanceof Timeout ? timer.cancel() : real(timer));
  const now = () => network.current.now();
  /** @type {[any, string, unknown][]} */
  const replacements = [
    [globalThis, 'setTimeout', setter(false)], [globalThis, 'setInterval', setter(true)],
    [globalThis, 'setImmediate', (/** @type {Function} */ fire, /** @type {unknown[]} */ ...rest) => setter(false)(fire, 1, ...rest)],
    [globalThis, 'clearTimeout', clearer(clearTimeout)], [globalThis, 'clearInterval', clearer(clearInterval)],
    [globalThis, 'clearImmediate', clearer(globalThis.clearImmediate)],
    [Date, 'now', now], [performance, 'now', () => network.clock], [Math, 'random', () => network.current.random()],
    [globalThis, 'Date', new Proxy(Date, {construct: (real, given, kind) => Reflect.construct(real, given.length > 0 ? given : [now()], kind)})],
  ];
  const swap = () => {
    for (const one of replacements) [one[0][one[1]], one[2]] = [one[2], one[0][one[1]]];
  };
  swap();
  return swap;
}

module.exports = {EventQueue, NodeState, deepCopy, replaceGlobals};
