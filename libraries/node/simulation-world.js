// The clock, the random numbers and the thread pool of a simulation. Loading this file replaces the real ones.
'use strict';
const {AsyncLocalStorage, AsyncResource} = require('node:async_hooks');
const crypto = require('node:crypto');
const fs = require('node:fs');
const {createRequire, syncBuiltinESMExports} = require('node:module');
const os = require('node:os');
const path = require('node:path');
const {promisify} = require('node:util');
const zlib = require('node:zlib');
const {FileTimes} = require('./simulation-files.js');

/** @typedef {{client: string, request: number, inCall?: boolean, life?: {isOver: boolean}}} Owner `life` is that of the client's process */
/** @typedef {(...args: any[]) => any} Method */

/** @type {AsyncLocalStorage<Owner>} for whom the running code works */
const owner = new AsyncLocalStorage();
const real = {setInterval, setTimeout, now: Date.now, Date, performance};

const EPOCH_MS = Date.UTC(2026, 0, 1);  // a date in the future would expire the user's data
const DELAY_MAX = 2 ** 31 - 1;  // a timer with a longer one fires at once
const UPTIME_MS = 1000;  // when a run begins. Some caches take a performance.now() of 0 for "never"

const KEEPS_A_CLOCK = new RegExp(
  String.raw`([=:]\s*(Date\.now|performance\.now|process\.(hrtime(\.bigint)?|uptime)|setTimeout|setInterval)|\}\s*=\s*Date)\s*([,;)}\n]|\.bind\()`);

/** The CommonJS modules that ran before this one and seem to have kept a real clock or timer. */
const keepRealClocks = Object.keys(require.cache).filter((file) => {
  if (path.dirname(file) === __dirname || !/\.c?js$/.test(file) || !fs.existsSync(file)) return false;
  const text = fs.readFileSync(file, 'utf8');
  // A module that is still loading has run as far as its import of this library.
  const end = require.cache[file]?.loaded ? text.length : text.search(/require\([^)]*simulation/);
  return KEEPS_A_CLOCK.test(text.slice(0, Math.max(end, 0)));
});

/** It may be installed beside this library, beside the adapter, or in the current folder. */
function loadFakeTimers() {
  const name = '@sinonjs/fake-timers';
  for (const from of [__filename, path.resolve(process.argv[1] ?? '.'), path.resolve('package.json')]) {
    try {
      return createRequire(from)(name);
    } catch (error) {
      if (Object(error).code !== 'MODULE_NOT_FOUND') throw error;
    }
  }
  throw new Error(`simulate needs a virtual clock: npm install --save-dev ${name}`);
}

// setImmediate, nextTick and microtasks stay real, because their order is fixed anyway.
const clock = loadFakeTimers().install({
  now: EPOCH_MS - UPTIME_MS,
  toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'Date', 'performance', 'hrtime'],
  shouldClearNativeTimers: true,
});
clock.now = EPOCH_MS;

/** @type {Map<string, number>} by client, in milliseconds */
const skews = new Map();
clock.Date.clock = {
  get now() {
    return clock.now + (skews.size === 0 ? 0 : skews.get(owner.getStore()?.client ?? '') ?? 0);
  },
};

// A module that was loaded earlier may have kept these objects.
real.Date.now = () => Date.now();
for (const one of [performance, real.performance]) {
  Object.defineProperty(one, 'timeOrigin', {value: EPOCH_MS - UPTIME_MS, configurable: true});
}
real.performance.now = () => clock.now - EPOCH_MS + UPTIME_MS;
process.uptime = os.uptime = () => real.performance.now() / 1000;

const fileTimes = new FileTimes(() => clock.now);

// A fake timer would lose its async context, and could fire with no time passing.
for (const name of ['setTimeout', 'setInterval']) {
  const set = clock[name];
  clock[name] = (/** @type {Method} */ callback, /** @type {unknown} */ ms, /** @type {unknown[]} */ ...args) => {
    const scope = new AsyncResource('Timeout');
    // Seen from the past, the expiry of a user's entry is far enough away to overflow.
    return set(() => scope.runInAsyncScope(callback, undefined, ...args), Math.min(DELAY_MAX, Math.max(1, Math.trunc(Number(ms)) || 0)));
  };
}
Object.assign(setTimeout, {
  [promisify.custom]: (/** @type {number} */ ms, /** @type {unknown} */ value) => new Promise((done) => setTimeout(done, ms, value)),
});
AbortSignal.timeout = (ms) => {
  const controller = new AbortController();
  const DomException = Reflect.get(globalThis, 'DOMException');
  setTimeout(() => controller.abort(new DomException('The operation was aborted due to timeout', 'TimeoutError')), ms);
  return controller.signal;
};

/** When the next timer is due, in microseconds of the run. @returns {number | undefined} */
function nextTimer() {
  const timers = clock.timerHeap ? clock.timerHeap.timers.slice(0, 1)
    : clock.timers instanceof Map ? [...clock.timers.values()] : Object.values(clock.timers ?? {});
  if (timers.length === 0) return undefined;
  return (Math.min(...timers.map((/** @type {{callAt: number}} */ timer) => timer.callAt)) - EPOCH_MS) * 1000;
}

/** @param {number} microseconds of the run */
function setTime(microseconds) {
  clock.now = Math.max(clock.now, EPOCH_MS + Math.floor(microseconds / 1000));
}

let seed = '0';
/** @type {Map<string, Uint32Array>} */
const streams = new Map();

/**
 * 32 random bits, by sfc32. Each client has a stream for each source, so that neither the schedule nor a library that
 * refills a pool of random bytes shifts the others.
 * @param {string} source
 */
function randomWord(source) {
  const name = `${source} ${owner.getStore()?.client ?? ''}`;
  let s = streams.get(name);
  if (!s) {
    const digest = crypto.createHash('sha256').update(`${seed} ${name}`).digest();
    streams.set(name, (s = Uint32Array.from([0, 4, 8, 12], (at) => digest.readUInt32LE(at))));
  }
  const word = (s[0] + s[1] + s[3]++) >>> 0;
  s[0] = s[1] ^ (s[1] >>> 9);
  s[1] = s[2] + (s[2] << 3);
  s[2] = ((s[2] << 21) | (s[2] >>> 11)) + word;
  return word;
}

/** @param {string} source */
const randomShare = (source) => (randomWord(source) * 2 ** 21 + (randomWord(source) >>> 11)) / 2 ** 53;

/** `offset` and `size` count elements. @param {string} source @param {any} target @param {number} [offset] @param {number} [size] */
function fillRandomly(source, target, offset = 0, size = undefined) {
  const width = target.BYTES_PER_ELEMENT ?? 1;
  const bytes = new Uint8Array(target.buffer ?? target, (target.byteOffset ?? 0) + offset * width,
                               size === undefined ? target.byteLength - offset * width : size * width);
  for (let i = 0; i < bytes.length; ++i) bytes[i] = randomWord(source);
  return target;
}

/** Gives `make` the callback form of node:crypto as well. @param {Method} make @returns {Method} */
const withCallback = (make) => (...args) => {
  if (typeof args.at(-1) !== 'function') return make(...args);
  return process.nextTick(args.pop(), null, make(...args));
};

const randomUUID = () => fillRandomly('uuid', Buffer.alloc(16)).toString('hex')
  .replace(/(.{8})(.{4}).(.{3}).(.{3})/, '$1-$2-4$3-8$4-');
const randomFill = withCallback((...args) => fillRandomly('fill', args[0], args[1], args[2]));
Math.random = () => randomShare('math');
Object.assign(crypto, {
  randomUUID,
  randomFill,
  randomFillSync: randomFill,
  randomBytes: withCallback((size) => fillRandomly('bytes', Buffer.alloc(size))),
  randomInt: withCallback((a, b) => (b === undefined ? 0 : a) + Math.floor(randomShare('int') * (b === undefined ? a : b - a))),
});
Object.assign(crypto.webcrypto, {randomUUID, getRandomValues: (/** @type {unknown} */ array) => fillRandomly('values', array)});

/**
 * Jobs of the thread pool finish in any order. So they wait here, and are started one at a time when all else is idle.
 * @type {{waiting: (() => void)[], running: number}}
 */
const jobs = {waiting: [], running: 0};

/** @param {any} object @param {string[]} names @param {(start: Method, args: any[]) => unknown} defer */
function deferJobs(object, names, defer) {
  for (const name of names.filter((one) => typeof object[one] === 'function')) {
    const original = object[name], start = original.bind(object);
    const deferred = (/** @type {unknown[]} */ ...args) => (owner.getStore() ? defer(start, args) : start(...args));
    object[name] = Object.defineProperties(deferred, Object.getOwnPropertyDescriptors(original));
  }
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
deferJobs(fs.promises, FILE_JOBS, inTurn);
deferJobs(fs, FILE_JOBS, inTurnWithCallback);
deferJobs(crypto, ['pbkdf2', 'scrypt', 'hkdf'], inTurnWithCallback);
deferJobs(crypto.webcrypto.subtle, ['decrypt', 'deriveBits', 'deriveKey', 'digest', 'encrypt', 'importKey', 'sign', 'verify'],
          (start, args) => inTurn(start, args.map(copyOfBytes)));
deferJobs(zlib, ['brotliCompress', 'brotliDecompress', 'deflate', 'deflateRaw', 'gunzip', 'gzip', 'inflate', 'inflateRaw', 'unzip'],
          inTurnWithCallback);
syncBuiltinESMExports();

/** Drops all timers and waiting jobs, and starts the clock and the random numbers anew. @param {string} newSeed */
function resetWorld(newSeed) {
  clock.reset();
  clock.abortListenerMap?.clear();
  clock.now = EPOCH_MS;
  skews.clear();
  streams.clear();
  jobs.waiting = [];
  fileTimes.beginRun();
  seed = newSeed;
}

/** Gives the real clocks back, for the teardown of a test. */
function leaveWorld() {
  resetWorld(`${process.pid} ${real.now()}`);
  clock.uninstall();
  real.Date.now = real.now;
  Reflect.deleteProperty(real.performance, 'now');
  owner.disable();
  syncBuiltinESMExports();
}

/** Moves the clock to the next timer, and calls it. */
const fireTimer = () => void clock.next();

/** The time without any client's skew, in milliseconds since 1970. @returns {number} */
const trueTime = () => clock.now;

module.exports = {owner, real, skews, jobs, fileTimes, keepRealClocks, nextTimer, fireTimer, setTime, trueTime, resetWorld, leaveWorld};
