// Tells when the code of a node has nothing more to do, and what it has started that a network cannot simulate.
//
// An async hook sees every promise, tick and request. Most events cause none, and then the network need not wait at all.
'use strict';
const {createHook} = require('node:async_hooks');
const {isFromRunner, stackOf} = require('./api-errors.js');
const {VirtualTimer, install, jobs, real, replace, runtime} = require('./api-runtime.js');

/** @typedef {InstanceType<typeof VirtualTimer>} VirtualTimer */

const DELAY_MAX = 2 ** 31 - 1;
const FRAMES_MAX = 30;
/** @type {Record<string, string>} by the type of an async resource */
const OUTSIDE = {
  TCPWRAP: 'a socket', UDPWRAP: 'a socket', PIPECONNECTWRAP: 'a socket',
  GETADDRINFOREQWRAP: 'DNS', QUERYWRAP: 'DNS', PROCESSWRAP: 'a child process', WORKER: 'a worker thread', MESSAGEPORT: 'a MessagePort',
  FSEVENTWRAP: 'a file watcher', STATWATCHER: 'a file watcher',
};

const {nextTick} = process;
let isWatching = false, isOwn = false, hasWork = false, hasTicks = false;
/** @type {(() => boolean)[]} each says whether some real work that ends by itself is still under way */
let pending = [];
/** @type {{name: string, resource: any, place: Error}[]} */
const outside = [];
/** @type {NodeJS.Timeout[]} */
const adopted = [];

/** A promise that the hook ignores. @param {(resolve: any) => unknown} schedule */
function ownWait(schedule) {
  isOwn = true;
  const promise = new Promise((resolve) => schedule(resolve));
  isOwn = false;
  return promise;
}

const turn = () => ownWait(real.setImmediate);

function here() {
  const limit = Error.stackTraceLimit;
  Error.stackTraceLimit = FRAMES_MAX;
  const place = new Error();
  Error.stackTraceLimit = limit;
  return place;
}

/** @param {string} name @param {unknown} [resource] */
function noteOutside(name, resource) {
  const place = here();
  hasWork = true;
  if (!isFromRunner(place)) outside.push({name, resource, place});
}

/**
 * Moves a real timer to the node's clock, before Node.js schedules it. It comes from a function that was saved before this library
 * was loaded.
 * @param {any} timeout @param {import('./api-runtime.js').World} world
 */
function adopt(timeout, world) {
  const fire = () => (timeout._destroyed ? timer.close() : Reflect.apply(timeout._onTimeout, timeout, timeout._timerArgs ?? []));
  /** @type {VirtualTimer} */
  const timer = new VirtualTimer(world, fire, timeout._idleTimeout, [], Boolean(timeout._repeat));
  adopted.push(Object.assign(timeout, {_idleTimeout: DELAY_MAX, refresh: () => timer.refresh() && timeout}));
}

/** A job of `crypto` or `fs` is asynchronous if it gets `ondone`, which happens after the hook. @param {any} job */
function awaitJob(job) {
  Object.defineProperty(job, 'ondone', {configurable: true, set(ondone) {
    let isRunning = true;
    pending.push(() => isRunning);
    Object.defineProperty(job, 'ondone', {value(/** @type {unknown[]} */ ...results) {
      isRunning = false;
      return ondone.apply(job, results);
    }});
  }});
}

const hasFileRequests = () => Reflect.get(process, 'getActiveResourcesInfo')().some((/** @type {string} */ name) => /^(FS|Close)Req/.test(name));

/** @param {number} _id @param {string} type @param {number} _trigger @param {any} resource */
function noteResource(_id, type, _trigger, resource) {
  if (type === 'VirtualTimer') return;
  hasWork = true;
  if (type === 'PROMISE' || isOwn || !runtime.world) return;
  if (type === 'TickObject') hasTicks = true;
  else if (type === 'Timeout' && resource._onTimeout && !isFromRunner(here())) adopt(resource, runtime.world);
  else if (type === 'Immediate') pending.push(() => resource._destroyed === false);
  else if (type.endsWith('REQUEST') || (type === 'FSREQCALLBACK' && resource.run)) awaitJob(resource);
  else if (type.startsWith('FSREQ') || type === 'FILEHANDLECLOSEREQ') pending.push(hasFileRequests);
  else if (Object.hasOwn(OUTSIDE, type)) noteOutside(OUTSIDE[type], resource);
}

/** The hook sees these too late for the caller's line, or not at all. */
function watchMethods() {
  /** @param {any} owner @param {string} name @param {(self: any, args: any[]) => unknown} note */
  const before = (owner, name, note) => replace(owner, {[name](_, args, method) {
    note(this, args);
    return method.apply(this, args);
  }});
  before(globalThis, 'fetch', () => noteOutside('fetch'));
  const {Server, Socket} = require('node:net');
  before(Server.prototype, 'listen', (server) => noteOutside('a socket', {hasRef: () => Boolean(server._handle?.hasRef())}));
  before(Socket.prototype, '_write', (socket) => socket.remotePort && noteOutside('a socket', socket._handle));
  before(require('node:worker_threads').Worker.prototype, 'postMessage', () => noteOutside('a worker thread'));
  const zlibStreams = Object.getPrototypeOf(Object.getPrototypeOf(Reflect.get(require('node:zlib'), 'Gzip').prototype));
  before(zlibStreams, '_transform', (stream) => {
    hasWork = true;
    pending.push(() => Boolean(stream._handle?.buffer) && stream.readableLength < stream.readableHighWaterMark);
  });
  /** @type {import('./api-runtime.js').Virtual} */
  const awaited = (_, args, start) => {
    let isRunning = true;
    pending.push(() => isRunning);
    return start(...args).finally(() => (isRunning = false));
  };
  replace(Reflect.get(globalThis, 'WebAssembly'), {compile: awaited, instantiate: awaited});
}

/** Call it before the first node starts. */
function watch() {
  if (isWatching) return;
  isWatching = true;
  install();
  watchMethods();
  createHook({init: noteResource, promiseResolve: () => void (hasWork = true)}).enable();
}

/** Whether the code that ran since the last call may have left something to wait for. */
function takeWork() {
  const had = hasWork;
  hasWork = false;
  return had;
}

/** Resolves after all callbacks of promises, if it is called from one. */
function afterPromises() {
  return ownWait(nextTick);
}

/** After `afterPromises`: the next thing to wait for, or nothing if the node is idle. */
function nextWait() {
  if (hasTicks) {
    hasTicks = false;
    return afterPromises();
  }
  if (pending.length > 0) pending = pending.filter((isRunning) => isRunning());
  if (pending.length + jobs.running + jobs.waiting.length === 0) return undefined;
  if (pending.length === 0) jobs.waiting.shift()?.();  // a running job may wait for it, as writeFile does for open
  hasTicks = true;
  return turn();
}

/** Names what the node has used outside the simulation. A handle after `unref` does not count, since nothing waits for it. */
function takeOutside() {
  const used = outside.length > 0 && outside.splice(0).find(({resource}) => resource?.hasRef?.() !== false);
  return used ? [used.name, ...stackOf(used.place).slice(0, 1)].join(' in ') : '';
}

/** At the end of a run. */
function forget() {
  for (const timeout of adopted.splice(0)) real.clearTimeout(timeout);
  pending.length = outside.length = 0;
}

module.exports = {afterPromises, forget, nextWait, takeOutside, takeWork, turn, watch};
