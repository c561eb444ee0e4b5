// The clock and the random numbers of a simulation. Loading this file puts them in the place of the real ones.
'use strict';
const {AsyncLocalStorage} = require('node:async_hooks');
const crypto = require('node:crypto');
const fs = require('node:fs');
const path = require('node:path');
const {EPOCH_MS, EventQueue, install, jobs, randomShare, real, resetRuntime, runtime} = require('./api-runtime.js');
const {FileTimes} = require('./simulation-files.js');

/** @typedef {{client: string, request: number, inCall?: boolean, life?: {isOver: boolean}}} Owner `life` is that of the client's process */
/** @typedef {{due: number, order: number, period: number, fire: () => unknown, isCancelled: boolean}} Timer */

/** @type {AsyncLocalStorage<Owner>} for whom the running code works */
const owner = new AsyncLocalStorage();

const DELAY_MAX = 2 ** 31 - 1;  // a timer with a longer one fires at once
const UPTIME_MS = 1000;  // when a run begins. Some caches take a performance.now() of 0 for "never"

let time = EPOCH_MS;
/** @type {InstanceType<typeof EventQueue<Timer>>} */
let timers = new EventQueue();
/** @type {Map<string, number>} by client, in milliseconds */
const skews = new Map();
const fileTimes = new FileTimes(() => time);
install();

const KEEPS_A_CLOCK = new RegExp(
  String.raw`([=:]\s*(Date\.now|performance\.now|process\.(hrtime(\.bigint)?|uptime)|setTimeout|setInterval)|\}\s*=\s*Date)\s*([,;)}\n]|\.bind\()`);

/** The CommonJS modules that ran before this one and seem to have kept a real clock or timer. */
const keepRealClocks = (runtime.earlierModules ?? []).filter(({file, isLoaded}) => {
  if (path.dirname(file) === __dirname || !/\.c?js$/.test(file) || !fs.existsSync(file)) return false;
  const text = fs.readFileSync(file, 'utf8');
  // A module that is still loading has run as far as its import of this library.
  const end = isLoaded ? text.length : text.search(/require\([^)]*(simulation|causalcheck)/);
  return KEEPS_A_CLOCK.test(text.slice(0, Math.max(end, 0)));
}).map(({file}) => file);

/** When the next timer is due, in microseconds of the run. @returns {number | undefined} */
function nextTimer() {
  while (timers.first?.isCancelled) timers.takeDue(Infinity);
  return timers.first && (timers.first.due - EPOCH_MS) * 1000;
}

/** Moves the clock to the next timer, and calls it. */
function fireTimer() {
  const timer = nextTimer() !== undefined && timers.takeDue(Infinity);
  if (!timer) return;
  time = timer.due;
  if (timer.period > 0) timers.add(Object.assign(timer, {due: time + timer.period}));
  timer.fire();
}

/** @param {number} microseconds of the run */
function setTime(microseconds) {
  time = Math.max(time, EPOCH_MS + Math.floor(microseconds / 1000));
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

/** @type {import('./api-runtime.js').World} */
const world = {
  timer(ms, fire, repeats) {
    // Seen from the past, the expiry of a user's entry is far enough away to overflow.
    const whole = Math.min(DELAY_MAX, Math.max(1, Math.trunc(ms) || 0));
    const timer = {due: time + whole, order: 0, period: repeats ? whole : 0, fire, isCancelled: false};
    timers.add(timer);
    return () => void (timer.isCancelled = true);
  },
  now: () => time + (skews.size === 0 ? 0 : skews.get(owner.getStore()?.client ?? '') ?? 0),
  monotonic: () => time - world.timeOrigin,
  timeOrigin: EPOCH_MS - UPTIME_MS,
  random: () => randomShare(world, 'math'),
  randomWord,
  delaysImmediates: false,  // their order is fixed anyway
  defersJobs: () => owner.getStore() !== undefined,
};
runtime.world = world;

/** Drops all timers and waiting jobs, and starts the clock and the random numbers anew. @param {string} newSeed */
function resetWorld(newSeed) {
  resetRuntime();
  timers = new EventQueue();
  time = EPOCH_MS;
  skews.clear();
  streams.clear();
  fileTimes.beginRun();
  seed = newSeed;
}

/** Gives the real clocks back, for the teardown of a test. */
function leaveWorld() {
  resetWorld('0');
  runtime.world = undefined;
  owner.disable();
}

/** The time without any client's skew, in milliseconds since 1970. @returns {number} */
const trueTime = () => time;

module.exports = {owner, real, skews, jobs, fileTimes, keepRealClocks, nextTimer, fireTimer, setTime, trueTime, resetWorld, leaveWorld};
