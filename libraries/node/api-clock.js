// The clock that a test of expiry moves. Real time goes on beside it, so no short timer of a store ever hangs.
'use strict';

/** @typedef {{due: number, delay: number, repeats: boolean, fire: () => void}} Pending */

// Jest may have replaced or removed the globals.
const nodeTimers = require('node:timers');
const real = {now: Date.now, setTimeout: nodeTimers.setTimeout, clearTimeout: nodeTimers.clearTimeout, setImmediate: nodeTimers.setImmediate};
const DELAY_MAX = 2 ** 31 - 1;  // Node.js takes a longer one as 1 ms
const FIRINGS_MAX = 200;  // in one wait; then the clock jumps to its end
const TIMERS_TO_SWEEP = 4096;

let offset = 0;
let isInstalled = false;
/** @type {Map<NodeJS.Timeout, Pending>} */
const timers = new Map();

const now = () => real.now() + offset;
const sleep = (/** @type {number} */ ms) => new Promise((resolve) => real.setTimeout(resolve, ms));
const turn = () => new Promise((resolve) => real.setImmediate(resolve));

/** @param {NodeJS.Timeout} timer */
const isOver = (timer) => Reflect.get(timer, '_destroyed') === true;

/** @template {Function} F @param {F} set @param {boolean} repeats @returns {F} */
function noting(set, repeats) {
  return new Proxy(set, {apply(target, self, [callback, given, ...rest]) {
    const timer = Reflect.apply(target, self, [callback, given, ...rest]);
    const delay = given >= 1 && given <= DELAY_MAX ? Number(given) : 1;
    const pending = {due: now() + delay, delay, repeats, fire: () => callback.apply(timer, rest)};
    if (timers.size % TIMERS_TO_SWEEP === TIMERS_TO_SWEEP - 1) {
      for (const other of timers.keys()) if (isOver(other)) timers.delete(other);
    }
    timers.set(timer, pending);
    const {refresh} = timer;
    timer.refresh = () => {
      timers.set(timer, Object.assign(pending, {due: now() + delay}));
      return refresh.call(timer);
    };
    return timer;
  }});
}

/** Makes Date, performance.now, process.hrtime and the global timers follow the moved clock. */
function install() {
  isInstalled = true;
  const sinceStart = performance.now.bind(performance), nanoseconds = process.hrtime.bigint;
  const bigint = () => nanoseconds() + BigInt(offset) * 1000000n;
  Date.now = now;
  globalThis.Date = new Proxy(Date, {
    construct: (target, given, kind) => Reflect.construct(target, given.length > 0 ? given : [now()], kind),
  });
  performance.now = () => sinceStart() + offset;
  process.hrtime = Object.assign((/** @type {[number, number]} */ [seconds, rest] = [0, 0]) => {
    const passed = bigint() - BigInt(seconds) * 1000000000n - BigInt(rest);
    return /** @type {[number, number]} */ ([Number(passed / 1000000000n), Number(passed % 1000000000n)]);
  }, {bigint});
  globalThis.setTimeout = noting(setTimeout, false);
  globalThis.setInterval = noting(setInterval, true);
}

/** Fires the first timer that is due by `end`, at its time. False if there is none. @param {number} end */
async function fireNext(end) {
  /** @type {[NodeJS.Timeout, Pending] | undefined} */
  let first;
  for (const entry of timers) {
    if (isOver(entry[0])) timers.delete(entry[0]);
    else if (entry[1].due <= end && (!first || entry[1].due < first[1].due)) first = entry;
  }
  if (!first) return false;
  const [timer, pending] = first;
  offset += Math.max(0, Math.ceil(pending.due - now()));
  if (pending.repeats) {
    pending.due = now() + pending.delay;
  } else {
    timers.delete(timer);
  }
  try {
    pending.fire();
  } finally {
    if (!timers.has(timer)) real.clearTimeout(timer);  // unless it has refreshed itself
  }
  await turn();
  return true;
}

/** Lets `ms` pass. If `isLate`, the timers that fall due wait for the next call. @param {number} ms @param {boolean} isLate */
async function wait(ms, isLate) {
  if (!isInstalled) return sleep(ms);
  await turn();  // work that takes no time ends first, and may set timers
  const end = now() + ms;
  for (let left = isLate ? 0 : FIRINGS_MAX; left > 0 && await fireNext(end);) --left;
  offset += Math.max(0, Math.ceil(end - now()));
  for (let left = isLate ? 0 : timers.size + FIRINGS_MAX; left > 0 && await fireNext(end);) --left;
  return undefined;
}

/** Between two runs. */
function rewind() {
  offset = 0;
  timers.clear();
}

module.exports = {real, now, turn, install, sleep, wait, rewind, isInstalled: () => isInstalled};
