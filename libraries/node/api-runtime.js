// Virtual timers, clocks, random numbers and thread pool, for `simulate` and for the nodes of a network.
//
// Each function of Node.js is replaced once, by a stand-in that asks `runtime.world`. Without a world it calls the real function. So
// the code under test may save a stand-in, and a network switches between its nodes with one assignment.
'use strict';
const {AsyncResource} = require('node:async_hooks');
const crypto = require('node:crypto');
const fs = require('node:fs');
const {syncBuiltinESMExports} = require('node:module');
const os = require('node:os');
const timers = require('node:timers');
const timerPromises = require('node:timers/promises');

/** @typedef {(...args: any[]) => any} Method */
/**
 * @typedef {object} World a simulation, or one life of a node
 * @property {(ms: number, fire: () => unknown, repeats: boolean) => () => void} timer returns what cancels it
 * @property {() => number} now the wall clock, in milliseconds
 * @property {() => number} monotonic
 * @property {number} timeOrigin
 * @property {() => number} random for Math.random
 * @property {(source: string) => number} randomWord 32 bits for a function of `crypto`
 * @property {boolean} delaysImmediates whether setImmediate is a timer
 * @property {() => boolean} defersJobs whether the running code is under test
 */
/** @typedef {(world: World, args: any[], real: Method) => unknown} Virtual */

const EPOCH_MS = Date.UTC(2026, 0, 1);  // a date in the future would expire the user's data
/** For an AsyncResource that the async hooks of a test runner need not track. */
const UNTRACKED = {triggerAsyncId: 0, requireManualDestroy: true};

const real = {setInterval: timers.setInterval, clearTimeout: timers.clearTimeout, setImmediate: timers.setImmediate, now: Date.now};
const runtime = {
  /** @type {World | undefined} */
  world: undefined,
  /** @type {{file: string, isLoaded: boolean}[] | undefined} the CommonJS modules that ran before the clocks were replaced */
  earlierModules: undefined,
};

/** A binary heap, by due time and then by scheduling. @template {{due: number, order: number}} E */
class EventQueue {
  /** @type {E[]} */
  #heap = [];
  #scheduled = 0;

  /** @param {{due: number, order: number}} a @param {{due: number, order: number}} b */
  static #precedes(a, b) {
    return a.due < b.due || (a.due === b.due && a.order < b.order);
  }

  /** @returns {E | undefined} */
  get first() {
    return this.#heap[0];
  }

  get size() {
    return this.#heap.length;
  }

  /** @param {E} event */
  add(event) {
    event.order = ++this.#scheduled;
    this.putBack(event);
  }

  /** Adds an event that keeps its place in the order. @param {E} event */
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
    const last = /** @type {E} */ (heap.pop());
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

/** @type {WeakSet<object>} */
const standIns = new WeakSet();

/** @param {any} owner @param {Record<string, Virtual>} virtuals by the name of the function that each replaces */
function replace(owner, virtuals) {
  for (const [name, virtual] of Object.entries(virtuals)) {
    const original = owner?.[name];
    if (typeof original !== 'function' || standIns.has(original)) continue;
    /** @this {unknown} @param {unknown[]} args */
    const standIn = function (...args) {
      return runtime.world ? virtual.call(this, runtime.world, args, original) : original.apply(this, args);
    };
    standIns.add((owner[name] = Object.defineProperties(standIn, Object.getOwnPropertyDescriptors(original))));
  }
}

/** @type {Map<number, VirtualTimer>} the timers of this run that were converted to numbers */
const timersById = new Map();
const FIRST_TIMER_ID = 1e12;  // above those of real timers

class VirtualTimer {
  #start;
  /** @type {(() => void) | undefined} */
  #cancel;
  #hasRef = true;
  #id = 0;

  /** @param {World} world @param {Method} callback @param {unknown} ms @param {unknown[]} args */
  constructor(world, callback, ms, args = [], repeats = false) {
    if (typeof callback !== 'function') {
      throw Object.assign(new TypeError('The "callback" argument must be of type function'), {code: 'ERR_INVALID_ARG_TYPE'});
    }
    const scope = new AsyncResource('VirtualTimer', UNTRACKED);  // keeps the stores of AsyncLocalStorage
    this.#start = () => world.timer(Number(ms), () => scope.runInAsyncScope(callback, this, ...args), repeats);
    this.#cancel = this.#start();
  }

  refresh() {
    this.#cancel?.();
    this.#cancel &&= this.#start();
    return this;
  }

  close() {
    this.#cancel?.();
    this.#cancel = undefined;
    return this;
  }

  ref() {
    this.#hasRef = true;
    return this;
  }

  unref() {
    this.#hasRef = false;
    return this;
  }

  hasRef() {
    return this.#hasRef;
  }

  [Symbol.toPrimitive]() {
    timersById.set((this.#id ||= FIRST_TIMER_ID + timersById.size), this);
    return this.#id;
  }

  [Reflect.get(Symbol, 'dispose') ?? Symbol('dispose')]() {
    this.close();
  }
}

/** @type {Virtual} */
function clearTimer(_, [given], clearReal) {
  const timer = typeof given === 'object' ? given : timersById.get(Number(given));
  return timer instanceof VirtualTimer ? void timer.close() : clearReal(given);
}

/** @param {any} signal */
const abortError = (signal) => Object.assign(new Error('The operation was aborted', {cause: signal.reason}), {name: 'AbortError', code: 'ABORT_ERR'});

/** @param {World} world @param {unknown} ms @param {unknown} [value] @param {{signal?: any}} options */
const sleep = (world, ms, value, {signal} = {}) => new Promise((resolve, reject) => {
  if (signal?.aborted) throw abortError(signal);
  const abort = () => {
    cancel();
    reject(abortError(signal));
  };
  const cancel = world.timer(Number(ms), () => {
    signal?.removeEventListener('abort', abort);
    resolve(value);
  }, false);
  signal?.addEventListener('abort', abort, {once: true});
});

/** @param {World} world @param {any[]} args of setInterval in timers/promises */
async function* ticks(world, [ms, value, options]) {
  const signal = options?.signal;
  let due = 0, wake = () => {};
  const abort = () => {
    cancel();
    wake();
  };
  const cancel = world.timer(Number(ms), () => {
    ++due;
    wake();
  }, true);
  signal?.addEventListener('abort', abort, {once: true});
  try {
    while (!signal?.aborted) {
      if (due === 0) await new Promise((resolve) => (wake = () => resolve(undefined)));
      for (; due > 0; --due) yield value;
    }
    throw abortError(signal);
  } finally {
    cancel();
    signal?.removeEventListener('abort', abort);
  }
}

function replaceTimers() {
  for (const owner of [globalThis, timers]) {
    replace(owner, {
      setTimeout: (world, [callback, ms, ...args]) => new VirtualTimer(world, callback, ms, args),
      setInterval: (world, [callback, ms, ...args]) => new VirtualTimer(world, callback, ms, args, true),
      setImmediate: (world, args, set) => (world.delaysImmediates ? new VirtualTimer(world, args[0], 1, args.slice(1)) : set(...args)),
      clearTimeout: clearTimer, clearInterval: clearTimer, clearImmediate: clearTimer,
    });
  }
  replace(timerPromises, {
    setTimeout: (world, [ms, value, options]) => sleep(world, ms, value, options),
    setInterval: ticks,
    setImmediate: (world, args, set) => (world.delaysImmediates ? sleep(world, 1, args[0], args[1]) : set(...args)),
  });
  replace(Reflect.get(timerPromises, 'scheduler'), {
    wait: (world, [ms, options]) => sleep(world, ms, undefined, options),
    yield: () => timerPromises.setImmediate(),
  });
  replace(AbortSignal, {timeout(world, [ms]) {
    const controller = new AbortController(), DomException = Reflect.get(globalThis, 'DOMException');
    new VirtualTimer(world, () => controller.abort(new DomException('The operation was aborted due to timeout', 'TimeoutError')), ms);
    return controller.signal;
  }});
}

function replaceClocks() {
  replace(Date, {now: (world) => world.now()});
  replace(performance, {now: (world) => world.monotonic()});
  for (const owner of [process, os]) replace(owner, {uptime: (world) => world.monotonic() / 1000});
  replace(process.hrtime, {bigint: (world) => BigInt(world.monotonic()) * 1000000n});
  replace(process, {hrtime(world, [[seconds, nanoseconds] = [0, 0]]) {
    const ms = world.monotonic(), rest = (ms % 1000) * 1e6 - nanoseconds, borrowed = rest < 0 ? 1 : 0;
    return [Math.floor(ms / 1000) - seconds - borrowed, rest + borrowed * 1e9];
  }});
}

function replaceDate() {
  if (standIns.has(Date)) return;
  const {timeOrigin} = performance;
  Object.defineProperty(performance, 'timeOrigin', {get: () => runtime.world?.timeOrigin ?? timeOrigin, configurable: true});
  standIns.add((globalThis.Date = new Proxy(Date, {
    construct: (target, given, kind) => Reflect.construct(target, given.length > 0 || !runtime.world ? given : [runtime.world.now()], kind),
    apply: () => String(new Date()),
  })));
}

/** From 0 to below 1. @param {World} world @param {string} source */
const randomShare = (world, source) => (world.randomWord(source) * 2 ** 21 + (world.randomWord(source) >>> 11)) / 2 ** 53;

/** `offset` and `size` count elements. @param {World} world @param {string} source @param {any[]} args */
function fillRandomly(world, source, [target, offset = 0, size]) {
  const width = target.BYTES_PER_ELEMENT ?? 1;
  const bytes = new Uint8Array(target.buffer ?? target, (target.byteOffset ?? 0) + offset * width,
                               size === undefined ? target.byteLength - offset * width : size * width);
  for (let i = 0; i < bytes.length; ++i) bytes[i] = world.randomWord(source);
  return target;
}

/** Gives `make` the callback form of node:crypto as well. @param {(world: World, args: any[]) => unknown} make @returns {Virtual} */
const withCallback = (make) => (world, args) =>
  (typeof args.at(-1) === 'function' ? process.nextTick(args.pop(), null, make(world, args)) : make(world, args));

function replaceCrypto() {
  /** @type {Virtual} */
  const randomUUID = (world) => fillRandomly(world, 'uuid', [Buffer.alloc(16)]).toString('hex').replace(/(.{8})(.{4}).(.{3}).(.{3})/, '$1-$2-4$3-8$4-');
  const randomFill = withCallback((world, args) => fillRandomly(world, 'fill', args));
  replace(crypto, {
    randomUUID, randomFill, randomFillSync: randomFill,
    randomBytes: withCallback((world, [size]) => fillRandomly(world, 'bytes', [Buffer.alloc(size)])),
    randomInt: withCallback((world, [a, b]) => (b === undefined ? 0 : a) + Math.floor(randomShare(world, 'int') * (b === undefined ? a : b - a))),
  });
  replace(crypto.webcrypto, {randomUUID, getRandomValues: (world, [array]) => fillRandomly(world, 'values', [array])});
}

/**
 * Jobs of the thread pool finish in any order. So they wait here, and are started one at a time when all else is idle.
 * @type {{waiting: (() => void)[], running: number}}
 */
const jobs = {waiting: [], running: 0};

/** @param {any} owner @param {string[]} names @param {(start: Method, args: any[]) => unknown} defer */
function deferJobs(owner, names, defer) {
  /** @type {Virtual} */
  const virtual = (world, args, start) => (world.defersJobs() ? defer(start.bind(owner), args) : start.apply(owner, args));
  replace(owner, Object.fromEntries(names.map((name) => [name, virtual])));
}

/** @param {Method} start @param {unknown[]} args */
async function inTurn(start, args) {
  await new Promise((go) => jobs.waiting.push(() => go(undefined)));
  ++jobs.running;
  try {
    return await start(...args);
  } finally {
    --jobs.running;
  }
}

/** @param {Method} start @param {any[]} args */
function inTurnWithCallback(start, args) {
  const callback = args.at(-1);
  if (typeof callback !== 'function') return start(...args);
  const run = () => new Promise((done) => start(...args.slice(0, -1), (/** @type {unknown[]} */ ...results) => done(results)));
  inTurn(run, []).then((results) => process.nextTick(callback, ...results), (error) => process.nextTick(callback, error));
  return undefined;
}

/** WebCrypto copies its input when it is called. @param {unknown} value */
const copyOfBytes = (value) => (value instanceof Uint8Array ? Uint8Array.from(value) : value);

const FILE_JOBS = ['access', 'appendFile', 'close', 'copyFile', 'fdatasync', 'fstat', 'fsync', 'ftruncate', 'link', 'lstat',
  'mkdir', 'open', 'read', 'readdir', 'readFile', 'rename', 'rm', 'rmdir', 'stat', 'truncate', 'unlink', 'write', 'writeFile'];

function replaceJobs() {
  deferJobs(fs.promises, FILE_JOBS, inTurn);
  deferJobs(fs, FILE_JOBS, inTurnWithCallback);
  deferJobs(crypto, ['pbkdf2', 'scrypt', 'hkdf'], inTurnWithCallback);
  deferJobs(crypto.webcrypto.subtle, ['decrypt', 'deriveBits', 'deriveKey', 'digest', 'encrypt', 'importKey', 'sign', 'verify'],
            (start, args) => inTurn(start, args.map(copyOfBytes)));
  deferJobs(require('node:zlib'), ['brotliCompress', 'brotliDecompress', 'deflate', 'deflateRaw', 'gunzip', 'gzip', 'inflate', 'inflateRaw', 'unzip'],
            inTurnWithCallback);
}

/** Replaces the functions that a module may save while it loads. Nothing changes until there is a world. */
function replaceFunctions() {
  if (!runtime.earlierModules) replaceCrypto();  // only once, for a test may seed it in its own way
  runtime.earlierModules ??= Object.keys(require.cache).map((file) => ({file, isLoaded: Boolean(require.cache[file]?.loaded)}));
  replaceTimers();
  replaceClocks();
  replace(Math, {random: (world) => world.random()});
  syncBuiltinESMExports();
}

/** Replaces everything, including fake timers that a test runner has installed meanwhile. Call it before the first world. */
function install() {
  replaceDate();
  replaceJobs();
  replaceFunctions();
}

/** Between two runs. */
function resetRuntime() {
  timersById.clear();
  jobs.waiting = [];
}

module.exports = {EPOCH_MS, UNTRACKED, EventQueue, VirtualTimer, install, jobs, randomShare, real, replace, replaceFunctions, resetRuntime, runtime};
