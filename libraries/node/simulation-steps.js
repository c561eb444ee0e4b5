// The program's side of docs/spec/lock-step-protocol.md: read a line, run until nothing more can happen, write a report.
'use strict';
const {ChildProcess} = require('node:child_process');
const {createHash} = require('node:crypto');
const fs = require('node:fs');
const {Socket} = require('node:net');
const path = require('node:path');
const {fileURLToPath} = require('node:url');
const {inspect} = require('node:util');
const {Worker} = require('node:worker_threads');
const {stackOf} = require('./api-errors.js');
const {owner, real, skews, jobs, fileTimes, keepRealClocks, nextTimer, fireTimer, setTime, resetWorld, leaveWorld} = require('./simulation-world.js');

/** @typedef {{fault?: string, through?: boolean}} Opening */
/** @typedef {{input: number, output: number, end: () => void}} Link the descriptors of the protocol, and what follows the last request */
/**
 * One call of what lies below the code under test.
 * @typedef {object} StorageCall
 * @property {'read' | 'write' | 'list'} kind
 * @property {string | undefined} key the one thing that it touches, if there is only one
 * @property {string} text
 * @property {(fault?: string) => unknown} effect
 * @property {(fault: string) => unknown} error
 * @property {() => string} detail `text` with all arguments
 * @property {(result: any) => string} [told]
 * @property {string} [where]
 * @property {boolean} [s3]
 */

const TICK_MS = 250;
const TICKS_TO_BLAME_A_HANDLE = 2;
const TICKS_TO_GIVE_UP_ON_IDLE = 12;
const REAL_WAIT_MS = 2000;  // for a storage call that waits for a socket,
const REAL_WAIT_BESIDE_TIMERS_MS = 50;  // or perhaps for a virtual timer
const FREE_PASSES = 1000;
/** @type {import('./simulation-world.js').Owner} */
const NOBODY = {client: '', request: 0};

const state = {
  tracing: false,
  /** The seed of a run in which simulated services vary. */
  variation: '',
  /** Outside a run, so many storage calls may still pass without a gate. */
  freePasses: 100 * FREE_PASSES,
  /** @type {Map<number, (opening: Opening) => void>} */
  gates: new Map(),
  lastGate: 0,
  /** @type {Map<string, {isOver: boolean}>} by client; one that has died gets a new life */
  lives: new Map(),
  /** @type {(client: string) => void} */
  onDeath: () => {},
  hasDeadClient: false,  // in this run
  effects: 0,  // under way
  requests: 0,  // open
  /** What keeps the event loop from ever being empty. */
  outside: '',
  /** @type {Set<string>} that can strike */
  faults: new Set(['delay', 'drop-request', 'drop-answer', 'late-request', 'refuse', 'reset', 'partition', 'flip']),
  responses: '',
  hasBegun: false,  // the first run
  /** An error before the first run that would have ended a real process. */
  crashAtStart: '',
  /** @type {{gates: object[], timer_us?: number, results?: object[], notes?: string[], warnings?: string[], crash?: string}} */
  report: {gates: []},
};

/** @param {string} text */
const warn = (text) => void (state.report.warnings ??= []).push(text);

/**
 * This run's choice among legal behaviours; the first in a run that does not vary. It depends only on the seed and `name`,
 * and so not on the schedule.
 * @template T @param {string} name @param {T[]} choices
 */
function drawn(name, choices) {
  return choices[state.variation ? createHash('md5').update(`${state.variation} ${name}`).digest().readUInt32BE() % choices.length : 0];
}

/** @param {unknown} value */
function shown(value) {
  if (value instanceof Uint8Array) return JSON.stringify(Buffer.from(value.subarray(0, 4000)).toString());
  if (value instanceof Error) return String(value);
  return inspect(value, {depth: 3, breakLength: Infinity, compact: true, maxStringLength: 4000, maxArrayLength: 8});
}

/** The place that makes a storage call, and the nearest one outside node_modules. Empty unless the run is traced. */
function callSite() {
  if (!state.tracing) return '';
  const limit = Error.stackTraceLimit;
  Error.stackTraceLimit = 60;
  const stack = String(new Error().stack);
  Error.stackTraceLimit = limit;
  const places = stack.split('\n').flatMap((line) => {
    const [, name, row] = /(?:\(|at (?:async )?)((?:file:\/\/)?\/.*):(\d+):\d+\)?$/.exec(line) ?? [];
    const file = name?.startsWith('file:') ? fileURLToPath(name) : name;
    const isOurs = file && path.dirname(file) === __dirname && /^(causalcheck|(api|simulation)(-\w+)?)\.js$/.test(path.basename(file));
    return file && !isOurs ? [`${path.relative('.', file)}:${row}`] : [];
  });
  const own = places.find((place) => !place.includes('node_modules/'));
  const first = (places[0] ?? '').replace(/.*node_modules\//, '');
  return own === undefined || own === places[0] ? first : `${first}, from ${own}`;
}

/** @param {{id: number} & Record<string, unknown>} gate @returns {Promise<Opening>} */
function stopAt(gate) {
  state.report.gates.push(gate);
  return new Promise((open) => state.gates.set(gate.id, open));
}

/** @returns {Promise<never>} */
const never = () => new Promise(() => {});

/** No storage call of the client's connection returns any more, so that it cannot clean up. @param {string} client */
function die(client) {
  Object.assign(state.lives.get(client) ?? {}, {isOver: true});
  state.lives.delete(client);
  state.hasDeadClient = true;
  state.onDeath(client);
  return never();
}

/** Whether `request` neither opens nor closes a connection or the store. @param {{op: string, calls?: string[][]}} request */
const isCall = ({op, calls = []}) => !['open', 'close'].includes(op) && !calls.some(([, method]) => /^(reopen|reconnect)\b/.test(method));

/** @param {StorageCall} call @param {number} id @param {string} [fault] @returns {Promise<{value?: any, error?: unknown}>} */
async function takeEffect(call, id, fault) {
  const gates = state.gates;
  ++state.effects;
  let outcome;
  try {
    outcome = {value: await call.effect(fault)};
  } catch (error) {
    outcome = {error};
  }
  if (gates !== state.gates) return never();  // its run is over
  --state.effects;
  if (state.tracing) {
    const text = 'error' in outcome ? `throws ${shown(outcome.error)}` : (call.told ?? shown)(outcome.value);
    (state.report.results ??= []).push({id, text});
  }
  return outcome;
}

/** Stops `call` before its effect and before its response, and acts out the fault that strikes it. @param {StorageCall} call */
async function throughGates(call) {
  if (state.freePasses > 0) {
    --state.freePasses;
    return call.effect();
  }
  const {client, request, inCall, life} = owner.getStore() ?? NOBODY;
  if (life?.isOver) return never();
  const id = ++state.lastGate;
  const {kind, key, text, s3} = call;
  const traced = state.tracing ? {detail: call.detail(), where: call.where ?? callSite()} : undefined;
  const {fault, through} = await stopAt({id, request, client, kind, key, text, s3, in_call: s3 && inCall, ...traced});
  if (fault === 'restart-client') return die(client);
  if (fault === 'late-request') stopAt({id}).then(() => takeEffect(call, id));
  if (fault === 'late-request' || fault === 'refuse' || fault === 'drop-request') throw call.error(fault);
  const outcome = await takeEffect(call, id, fault);
  if (life?.isOver) return never();
  if (!through) await stopAt({id});
  if (fault === 'drop-answer' || fault === 'reset') throw call.error(fault);
  if ('error' in outcome) throw outcome.error;
  return outcome.value;
}

/** Blocking input and output, which keeps nothing open in the event loop. */
class Pipe {
  #input;
  #output;
  #buffer = Buffer.allocUnsafe(1 << 16);
  #size = 0;

  /** @param {Link} link */
  constructor({input, output}) {
    // Node.js makes its own descriptors non-blocking.
    this.#input = Pipe.#reopened('r', input);
    this.#output = Pipe.#reopened('a', output);
  }

  /** @param {string} flags @param {number} descriptor */
  static #reopened(flags, descriptor) {
    const name = `/dev/fd/${descriptor}`;
    return fs.fstatSync(descriptor).isFIFO() && fs.existsSync(name) ? fs.openSync(name, flags) : descriptor;
  }

  /** @param {number} ms */
  static sleep(ms) {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
  }

  /** @param {() => number} transfer */
  static #blocking(transfer) {
    for (;;) {
      try {
        return transfer();
      } catch (error) {
        if (Object(error).code !== 'EAGAIN' && Object(error).code !== 'EINTR') throw error;
        Pipe.sleep(0.1);
      }
    }
  }

  /** The next line, parsed; a shutdown at the end of the input. */
  read() {
    let end = this.#size === 0 ? -1 : this.#buffer.indexOf(10);
    while (end < 0 || end >= this.#size) {
      if (this.#size === this.#buffer.length) this.#buffer = Buffer.concat([this.#buffer], 2 * this.#size);
      const from = this.#size;
      this.#size += Pipe.#blocking(() => fs.readSync(this.#input, this.#buffer, from, this.#buffer.length - from, null));
      if (this.#size === from) return {op: 'shutdown'};
      end = this.#buffer.indexOf(10, from);
    }
    const line = this.#buffer.toString('utf8', 0, end);
    if (end + 1 < this.#size) this.#buffer.copyWithin(0, end + 1, this.#size);
    this.#size -= end + 1;
    return JSON.parse(line);
  }

  /** @param {string} text */
  write(text) {
    const bytes = Buffer.from(text);
    for (let at = 0; at < bytes.length;) at += Pipe.#blocking(() => fs.writeSync(this.#output, bytes, at));
  }
}

/** What is open in the event loop and will not end by itself, in words. */
function openHandles() {
  const handles = Reflect.get(process, '_getActiveHandles')().filter((/** @type {any} */ handle) => ![0, 1, 2].includes(handle.fd));
  const names = handles.map((/** @type {any} */ handle) =>
    `an open ${handle.constructor.name}${handle.remotePort ? ` to ${handle.remoteAddress}:${handle.remotePort}` : ''}`);
  if (activeResources().includes('Timeout')) names.push('a real timer, set before causalcheck/simulation was imported');
  return [...new Set(names)].join(' and ');
}

/** @param {string} what */
function noteOutside(what) {
  state.outside = what;
  warn(`${what} keeps the event loop busy. What it does is outside the simulation, so runs may not replay exactly, and a ` +
       'virtual timeout may expire before it answers. Confirm a failure with serve in place of simulate');
}

/**
 * Child processes, threads and sockets on which `unref` was called. They can end a wait although the event loop is empty.
 * @type {Map<object, {name: string, isOfStore: boolean}>}
 */
const detached = new Map();
for (const {name, prototype} of /** @type {any[]} */ ([ChildProcess, Worker, Socket])) {
  const {unref} = prototype;
  prototype.unref = function () {
    if (!detached.has(this) && !this.destroyed && ![0, 1, 2].includes(this.fd)) {
      detached.set(this, {name: `an open ${name}`, isOfStore: owner.getStore() !== undefined});
      this.once(this instanceof Socket ? 'close' : 'exit', () => detached.delete(this));
    }
    return unref.call(this);
  };
}

/** @returns {string[]} */
const activeResources = () => Reflect.get(process, 'getActiveResourcesInfo')();

/**
 * Resumes `control` whenever the process is idle. That is when the event loop is empty, which Node.js tells by
 * `beforeExit`. With an open socket it never is, and idleness has to be estimated.
 * @param {Iterator<void>} control @param {() => void} end called when `control` has returned
 */
function whenIdle(control, end) {
  let ticks = 0;
  const nothing = () => {};
  const goOn = () => {
    ticks = 0;
    if (jobs.waiting.length > 0) jobs.waiting.shift()?.();
    else if (control.next().done) return stop();
    return void (state.outside ? estimate(real.now(), 0) : setImmediate(nothing));
  };
  const stop = () => {
    ticker.close();
    process.removeAllListeners('beforeExit');
    setImmediate(nothing);
    end();
  };
  const estimate = (/** @type {number} */ since, /** @type {number} */ quiet) => setImmediate(() => {
    const waited = real.now() - since;
    const active = activeResources();
    const patience = nextTimer() === undefined ? REAL_WAIT_MS : REAL_WAIT_BESIDE_TIMERS_MS;
    const awaitsEffect = state.effects > 0 && state.report.gates.length === 0 && waited < patience;
    const isBusy = jobs.running > 0 || awaitsEffect || active.some((name) => /Req|Connect|Write/.test(name)) ||
      (active.includes('Immediate') && waited < REAL_WAIT_BESIDE_TIMERS_MS);
    if (isBusy) estimate(since, 0);
    else if (quiet < 2) estimate(since, quiet + 1);
    else goOn();
  });
  process.removeAllListeners('beforeExit').on('beforeExit', function idle() {
    // Other listeners would take each step for the end of the process.
    if (process.listenerCount('beforeExit') > 1) process.removeAllListeners('beforeExit').on('beforeExit', idle);
    goOn();
  });
  const ticker = real.setInterval(() => {
    if (state.outside || ++ticks < TICKS_TO_BLAME_A_HANDLE || jobs.running > 0) return;
    const outside = openHandles() || (ticks < TICKS_TO_GIVE_UP_ON_IDLE ? '' : 'a loop or a native module');
    if (!outside) return;
    noteOutside(outside);
    estimate(real.now(), 0);
  }, TICK_MS).unref();
  setImmediate(nothing);
}

/** @param {string} what @param {unknown} error @param {boolean} isFatal whether it would end a real process */
function noteError(what, error, isFatal) {
  console.error(error);
  const text = `${what}: ${typeof error === 'string' ? error : shown(error)}`;
  if (isFatal && !state.hasBegun) state.crashAtStart ||= text;
  if (state.freePasses > 0) return;
  (state.report.notes ??= []).push(text);
  // The timers of a dead client still fire.
  if (isFatal && !state.hasDeadClient && !state.report.crash) Object.assign(state.report, {crash: text, stack: stackOf(error)});
}

/** Whether the program has a listener of its own. @param {string} event */
const isHandled = (event) => process.listenerCount(event) > 1;

/** @param {unknown} error */
const noteUncaught = (error) => noteError('uncaught exception', error, !isHandled('uncaughtException'));

/** @param {unknown} error */
function noteRejection(error) {
  const onlyWarns = /--unhandled-rejections[= ](warn|none)/.test([process.env.NODE_OPTIONS, ...process.execArgv].join(' '));
  noteError('unhandled rejection', error, !onlyWarns && !isHandled('unhandledRejection') && !isHandled('uncaughtException'));
}

function fireTimerSafely() {
  try {
    fireTimer();
  } catch (error) {
    noteUncaught(error);
  }
}

/** Runs `work` outside a run: gates are open, and timers fire at once. Returns whether it has ended. @param {() => unknown} work */
function* freely(work) {
  /** @type {PromiseSettledResult<unknown> | undefined} */
  let result;
  owner.run(NOBODY, () => Promise.allSettled([(async () => work())()]).then(([settled]) => (result = settled)));
  yield;
  for (let turns = 0; !result && turns < FREE_PASSES && (nextTimer() !== undefined || state.outside); ++turns) {
    if (nextTimer() === undefined) Pipe.sleep(10);
    else fireTimerSafely();
    yield;
  }
  return /** @type {PromiseSettledResult<unknown> | undefined} */ (result);
}

/** Answers the requests of a campaign, with a new store for each run. */
class Runs {
  /** @type {any} */
  #adapter;
  /** @type {Set<number>} */
  #sessions = new Set();
  /** @type {unknown} */
  #closed;
  #pipe;

  /** @param {() => Promise<any>} makeAdapter @param {boolean} isolated @param {Link} link */
  constructor(makeAdapter, isolated, link) {
    this.#pipe = new Pipe(link);
    this.makeAdapter = makeAdapter;
    this.isolated = isolated;
    state.onDeath = (client) => this.#adapter.abandon(client);
  }

  *serve() {
    for (;;) {
      const line = this.#pipe.read();
      if (line.op === 'shutdown') return yield* this.#endRun();
      if (line.op) {
        yield* this.#answerPlainly(line);
        continue;
      }
      if (line.seed !== undefined) yield* this.#reset(line);
      this.#apply(line);
      yield;
      this.#report();
    }
  }

  /** @param {{id: number, op: string}} request */
  *#answerPlainly({id, op}) {
    /** @type {object} */
    let answer = {outcome: 'fail', text: 'this adapter calls simulate, which needs a newer causalcheck'};
    if (op === 'hello') {
      const made = yield* freely(() => this.#makeStore());
      if (made?.status !== 'fulfilled') {
        console.error(made?.reason ?? 'the function that was given to simulate does not return');
        process.exit(1);
      }
      answer = {outcome: 'ok', ...this.#adapter.hello};
    }
    if (this.#adapter?.isTable) {
      const told = yield* freely(() => this.#adapter.answer({id, op}));
      const text = this.#adapter.isClosing() ? 'close does not return, so it may be waiting for background work' : 'the store does not return';
      answer = told?.status === 'fulfilled' ? JSON.parse(String(told.value)) : {outcome: 'info', text};
    }
    if (op === 'hello') answer = {...answer, lock_step: {version: 1, isolated: this.isolated, faults: [...state.faults], answers_500: true}};
    this.#pipe.write(`${JSON.stringify({id, ...answer})}\n`);
  }

  async #makeStore() {
    const adapter = await this.makeAdapter();
    if (adapter.store === this.#closed) {
      throw new TypeError('simulate needs a new store for each run: write simulate(() => new MyStore())');
    }
    return (this.#adapter = adapter);
  }

  // What waits at a gate or for a timer never goes on. Only the close methods are called, for files and their locks.
  *#endRun() {
    const adapter = this.#adapter, sessions = this.#sessions;
    this.#adapter = undefined;
    this.#sessions = new Set();
    Object.assign(state, {gates: new Map(), effects: 0, freePasses: FREE_PASSES});
    resetWorld('0');
    if (adapter?.store.connect) {
      yield* freely(() => Promise.all([...sessions].map((session) => adapter.answer({id: 0, session, op: 'close'}))));
    }
    if (typeof adapter?.store.close !== 'function') return;
    const closed = yield* freely(() => (this.#closed = adapter.store).close());
    if (closed?.status === 'rejected') warn(`close failed at the end of a run: ${closed.reason}`);
  }

  /** @param {{seed: string, trace: boolean, vary?: boolean}} line */
  *#reset({seed, trace, vary}) {
    yield* this.#endRun();
    resetWorld(seed);
    const report = {gates: [], warnings: state.report.warnings, crash: state.crashAtStart || undefined};
    state.hasBegun = true;
    state.lives.clear();
    state.hasDeadClient = false;
    state.variation = vary ? seed : '';
    Object.assign(state, {gates: new Map(), lastGate: 0, effects: 0, requests: 0, freePasses: 0, tracing: trace, responses: '', report});
  }

  /** @param {any} line */
  #apply(line) {
    if (line.timer) return fireTimerSafely();
    setTime(line.now_us);
    if (line.request) return this.#begin(line.request, line.client ?? '', line.skew_ms ?? 0);
    const open = state.gates.get(line.open);
    state.gates.delete(line.open);
    return open?.(line);
  }

  /** @param {{id: number, session: number, op: string}} request @param {string} client @param {number} skew */
  #begin(request, client, skew) {
    if (skew) skews.set(client, skew);
    else skews.delete(client);
    if (request.op === 'open') this.#sessions.add(request.session);
    ++state.requests;
    const gates = state.gates;
    const respond = (/** @type {string} */ response) => {
      if (gates !== state.gates) return;  // its run is over
      --state.requests;
      state.responses += `${response}\n`;
    };
    const fail = (/** @type {unknown} */ error) => {
      console.error(error);
      return JSON.stringify({id: request.id, outcome: 'info', text: String(error)});
    };
    if (!state.lives.has(client)) state.lives.set(client, {isOver: false});
    owner.run({client, request: request.id, inCall: isCall(request), life: state.lives.get(client)}, () => {
      if (request.op !== 'reset') return this.#adapter.answer(request).then(respond);
      return this.#makeStore().then((adapter) => adapter.answer(request), fail).then(respond);
    });
  }

  #report() {
    fileTimes.endStep();
    if (state.requests > 0 && state.gates.size === 0) {
      // A handle that a tool has opened is of interest only if nothing else can end the wait.
      const handle = [...detached.values()].find(({isOfStore}) => isOfStore || nextTimer() === undefined);
      if (handle && !state.outside) noteOutside(handle.name);
    }
    if (state.outside && state.requests > 0 && state.gates.size === 0) {
      // The request may wait for real input, so it is not deadlocked.
      stopAt({id: ++state.lastGate, text: 'waits for real input'}).then(() => Pipe.sleep(1));
    }
    state.report.timer_us = nextTimer();
    this.#pipe.write(`${state.responses}${JSON.stringify(state.report)}\n`);
    state.responses = '';
    state.report = {gates: []};
  }
}

// A module may wait for a timer while it is loaded.
let timersAtStart = FREE_PASSES;
function fireTimerAtStart() {
  if (nextTimer() === undefined || --timersAtStart < 0) return;
  fireTimer();
  setImmediate(() => {});
}
process.on('beforeExit', fireTimerAtStart);

/** @param {() => Promise<any>} makeAdapter @param {boolean} isolated @param {Link} link */
function serveInLockStep(makeAdapter, isolated, link = {input: 0, output: 1, end: () => process.exit()}) {
  const runs = new Runs(makeAdapter, isolated, link);
  process.stdout.write = process.stderr.write.bind(process.stderr);
  process.on('unhandledRejection', noteRejection).on('uncaughtException', noteUncaught);
  for (const file of keepRealClocks) {
    warn(`${path.relative('.', file)} seems to keep a real clock, which may cause a false failure. Import causalcheck/simulation first`);
  }
  whenIdle(function* () {
    try {
      yield* runs.serve();
    } catch (error) {
      console.error(error);
      process.exit(1);
    }
  }(), () => {
    process.off('unhandledRejection', noteRejection).off('uncaughtException', noteUncaught);
    state.freePasses = Infinity;
    leaveWorld();
    link.end();
  });
}

module.exports = {serveInLockStep, throughGates, callSite, shown, warn, drawn, faults: state.faults};
