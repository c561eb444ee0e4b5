// One node of a simulated network: what its code gets.
'use strict';

const {types} = require('node:util');
const {points} = require('./api-points.js');
const {EPOCH_MS} = require('./api-runtime.js');
const {AdapterError} = require('./api-values.js');

/** @typedef {InstanceType<typeof import('./api-network.js').Network>} Network */
/**
 * @typedef {object} Life from a start of a node to its crash
 * @property {boolean} isAlive
 * @property {Function} [onMessage]
 * @property {Function} [onConnect]
 * @property {() => unknown} [state]
 * @property {string} [stateText] the last one that was traced
 * @property {Record<string, unknown>} [watched] the last fields that were reported
 * @property {number} syncDue of its last sync
 * @property {Write[][]} syncing of each sync that has not ended: its write, and then those that have overtaken it
 */
/** @typedef {(durable: object) => object} Write */

const CRYPTO_SALT = 0x5bd1e995;
const NESTING_MAX = 1000;
const RealDate = Date;

/** One class for all kinds of events, which keeps the event loop fast. */
class Event {
  due = 0;
  /** Of its scheduling. */
  order = 0;
  isCancelled = false;
  /** Of a timer that repeats. */
  period = 0;
  /** @type {import('./api-network.js').OpenCall | undefined} of a call */
  open;
  /** @type {any} of a message, like the rest */
  link;
  /** @type {unknown} */
  message;
  connection = 0;
  depth = 0;
  /** Its tick, if it is traced. */
  sent = 0;

  /** @param {NodeState} node @param {number} due @param {() => unknown} [fire] of a timer, a sync or a connection, which ends with the node's life */
  constructor(node, due, fire) {
    this.node = node;
    this.due = due;
    this.fire = fire;
    this.life = fire && node.life;
  }
}

/** Instances of classes keep their prototypes, but not their private fields. @param {any} value @returns {any} */
function deepCopy(value, nesting = 0) {
  if (typeof value !== 'object' || value === null) return value;
  if (++nesting > NESTING_MAX) throw new AdapterError('messages, kept and states have to be plain data, without cycles');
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
  for (const name in copy) {
    const member = copy[name];
    if (typeof member === 'object' && Object.prototype.hasOwnProperty.call(copy, name)) copy[name] = deepCopy(member, nesting);
  }
  return copy;
}

/** @param {number} x */
function mix(x) {
  x = Math.imul(x ^ (x >>> 16), 0x21f0aaad);
  x = Math.imul(x ^ (x >>> 15), 0x735a2d97);
  return x ^ (x >>> 15);
}

/** @param {boolean} isAlive @returns {Life} */
const newLife = (isAlive) => ({isAlive, onMessage: undefined, onConnect: undefined, state: undefined, stateText: undefined, watched: undefined, syncDue: 0, syncing: []});

class NodeState {
  life = newLife(false);
  /** @type {import('./api-runtime.js').World | undefined} of its latest life */
  world;
  /** @type {any} the OpenStore of its table */
  store;
  /** @type {Event[]} */
  inbox = [];
  isPaused = false;
  keepsMessages = false;
  skew = 0;
  syncMs = 1;
  /** @type {Record<string, unknown>} */
  #kept = {};
  #durable = {};
  #drawn = {at: 0, count: 0};
  #drawnByCrypto = {at: 0, count: 0};  // apart, so that a library's ids do not shift `random`

  /** @param {Network} network @param {number} id @param {number} count */
  constructor(network, id, count) {
    this.network = network;
    this.id = id;
    this.peers = Array.from({length: count}, (_, other) => other).filter((other) => other !== id);
  }

  /** Begins a life, and returns what the user's code gets. @param {boolean} isSynced @returns {import('./api').Node<any, any>} */
  revive(isSynced) {
    if (isSynced) this.#kept = deepCopy(this.#durable);
    else this.#durable = deepCopy(this.#kept);
    const life = (this.life = newLife(true)), {network} = this;
    const after = (/** @type {number} */ ms, /** @type {() => unknown} */ fire) => this.timer(life, ms, fire, false);
    const {now, monotonic, random} = (this.world = {
      timer: this.timer.bind(this, life),
      now: () => this.now(),
      monotonic: () => network.clock,
      random: () => this.#draw(this.#drawn, network.seed),
      randomWord: () => (this.#draw(this.#drawnByCrypto, network.seed ^ CRYPTO_SALT) * 2 ** 53) >>> 0,
      timeOrigin: EPOCH_MS, delaysImmediates: true, defersJobs: () => true,
    });
    return {
      id: this.id, peers: [...this.peers], kept: this.#kept, after, now, monotonic, random,
      send: (to, message) => void (life.isAlive && network.send(this, to, message)),
      onMessage: (handler) => void (life.onMessage = handler),
      onConnect: (handler) => void (life.onConnect = handler),
      every: (ms, fire) => this.timer(life, ms, fire, true),
      sleep: (ms) => new Promise((resolve) => after(ms, () => resolve())),
      sync: (/** @type {any[]} */ ...given) => {
        const [part, done] = typeof given[0] === 'string' ? given : [undefined, given[0]];
        return /** @type {any} */ (done === undefined ? new Promise((end) => this.#sync(life, part, end)) : this.#sync(life, part, done));
      },
      syncNow: (part) => void (life.isAlive && this.#syncNow(life, part)),
      buggify: (name) => life.isAlive && points.buggify(name),
      sometimes: (name, condition) => void (life.isAlive && points.sometimes(name, condition)),
    };
  }

  /** @param {string} [part] @returns {Write} */
  #writeOf(part) {
    this.network.hasSyncs = true;
    const copy = deepCopy(part === undefined ? this.#kept : this.#kept[part]);
    return (durable) => (part === undefined ? copy : {...durable, [part]: copy});
  }

  /** @param {Write[]} writes */
  #makeDurable(writes) {
    for (const write of writes) this.#durable = write(this.#durable);
    this.network.note(this, 'synced');
  }

  /** @param {Life} life @param {unknown} part */
  #syncNow(life, part) {
    const write = this.#writeOf(typeof part === 'string' ? part : undefined);
    this.#makeDurable([write]);
    for (const writes of life.syncing) writes.push(write);
  }

  /** @param {Life} life @param {string | undefined} part @param {Function} done */
  #sync(life, part, done) {
    if (typeof done !== 'function') throw new TypeError('sync takes the name of a part of kept, a function, both or nothing');
    if (!life.isAlive) return;
    const {network} = this;
    life.syncing.push([this.#writeOf(part)]);
    network.note(this, 'sync');
    life.syncDue = Math.max(life.syncDue, network.clock + this.syncMs);
    network.queue.add(new Event(this, life.syncDue, () => {
      this.#makeDurable(life.syncing.shift() ?? []);
      return done();
    }));
  }

  /** Those of `names` that `state` has, unless they are as last time. @param {Record<string, unknown>} state @param {[string, string][]} names each also in camel case */
  changedFields(state, names) {
    /** @type {Record<string, unknown>} */
    const fields = {};
    for (const [name, camelName] of names) {
      const own = name in state ? name : camelName;
      if (own in state) fields[name] = typeof state[own] === 'bigint' ? Number(state[own]) : state[own] ?? null;
    }
    const last = this.life.watched;
    return last && names.every(([name]) => last[name] === fields[name]) ? undefined : (this.life.watched = fields);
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
    const event = new Event(this, 0, fire);
    if (repeats) event.period = whole;
    this.network.schedule(event, whole);
    return () => void (event.isCancelled = true);
  }

  now() {
    return EPOCH_MS + this.network.clock + this.skew;
  }

  /** @param {{at: number, count: number}} drawn @param {number} seed */
  #draw(drawn, seed) {
    const {clock} = this.network;
    if (drawn.at !== clock) drawn.count = 0;
    drawn.at = clock;
    let a = clock, b = (this.id << 24) | drawn.count++;
    a ^= mix(b + seed);
    b ^= mix(a + 0x9e3779b9);
    a ^= mix(b + 0x3c6ef372);
    b ^= mix(a + 0xdaa66d2b);
    return ((a >>> 11) * 2 ** 32 + (b >>> 0)) / 2 ** 53;
  }
}

module.exports = {Event, NodeState, deepCopy};
