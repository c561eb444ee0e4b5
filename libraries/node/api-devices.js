// The devices of a local-first application, as a table with a connection for each. docs/reference/devices.md describes them.
'use strict';
const {failsTest} = require('./api-errors.js');
const {deepCopy} = require('./api-node.js');

/** @typedef {import('./api-store.js').Table} Table */
/** @typedef {(device: import('./api').Device) => any} Start */

const STORAGE_MS_MAX = 100;
// Replicas that never agree are given ten minutes, which would be thousands of syncs.
const PAUSE_PER_AGE = 0.05;
const PAUSE_MS_MAX = 2000;

/** @param {number} ms */
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

/** An application, from its start on a device until it is closed. */
class Application {
  #isOpen = true;
  /** @type {Set<Promise<unknown>>} calls of the backend and of the storage */
  #pending = new Set();
  /** @type {Promise<unknown>} */
  #lastStorageCall = Promise.resolve();

  /** @param {string} name @param {Record<string, any>} kept @param {any} backend @param {Start} start */
  constructor(name, kept, backend, start) {
    this.kept = kept;
    const device = {
      name, kept, backend: this.#remote(backend), every: this.#every.bind(this),
      storage: {
        getItem: (/** @type {string} */ key) => this.#inStorage(() => deepCopy(kept[key])),
        setItem: (/** @type {string} */ key, /** @type {unknown} */ value) => {
          const copy = deepCopy(value);
          return this.#inStorage(() => void (kept[key] = copy));
        },
        removeItem: (/** @type {string} */ key) => this.#inStorage(() => void delete kept[key]),
      },
    };
    /** @type {Promise<Table>} */
    this.table = (async () => start(device))();
  }

  /** Returns what the device keeps. The timers of a library may go on, but they reach nothing. */
  async close() {
    const [started] = await Promise.allSettled([this.table]);
    if (started.status === 'fulfilled') await started.value?.close?.();
    this.#isOpen = false;
    await Promise.allSettled(this.#pending);
    return deepCopy(this.kept);
  }

  /** @param {() => unknown} call @returns {Promise<any>} which never settles once the application is closed */
  #whileOpen(call) {
    return new Promise((resolve) => {
      if (!this.#isOpen) return;
      const result = (async () => call())();
      const end = () => this.#pending.delete(result) && this.#isOpen && resolve(result);
      this.#pending.add(result);
      result.then(end, end);
    });
  }

  /** Requests and responses are copied, as on a network. @param {any} backend */
  #remote(backend) {
    return new Proxy({}, {
      get: (_, name) => (typeof backend[name] !== 'function' ? undefined
        : (/** @type {unknown[]} */ ...args) => this.#whileOpen(async () => deepCopy(await backend[name](...deepCopy(args))))),
    });
  }

  /** Calls take effect in their order. Most are quick. @param {() => unknown} effect */
  #inStorage(effect) {
    const ms = 1 + Math.floor(STORAGE_MS_MAX * Math.random() ** 3);
    return this.#whileOpen(() => (this.#lastStorageCall = this.#lastStorageCall.then(() => sleep(ms)).then(effect)));
  }

  /** @param {number} ms @param {() => unknown} sync */
  #every(ms, sync) {
    const began = performance.now();
    const next = () => setTimeout(run, Math.max(ms, Math.min(PAUSE_PER_AGE * (performance.now() - began), PAUSE_MS_MAX)));
    const run = async () => {
      if (!this.#isOpen) return;
      try {
        await sync();
      } catch (error) {
        if (failsTest(error)) throw error;
        console.error(`a sync failed, and will be tried again: ${error}`);
      }
      next();
    };
    next();
  }
}

/** @param {any} backend @param {Start} start @param {import('./api').Contract} [declared] @returns {Promise<Table>} */
async function devices(backend, start, {restarts = true, ...contract} = {}) {
  if (Object(backend) !== backend || typeof start !== 'function') {
    throw new TypeError('devices needs a gated backend, and a function that starts the application on one device and returns its table');
  }
  /** @type {Map<string, Promise<Application>>} */
  const running = new Map();
  const tableOf = async (/** @type {Application} */ application) => ({...await application.table, close: undefined});

  // A device stays online when its client disconnects, since it may have writes to send.
  const connect = async (/** @type {string} */ name) => {
    const last = running.get(name);
    const next = last && !restarts ? last : (async () => new Application(name, await (await last)?.close() ?? {}, backend, start))();
    running.set(name, next);
    return tableOf(await next);
  };
  // At the end of a run, one that waits at a gate never goes on.
  const close = async () => void await Promise.all([...running.values()].map(async (application) => (await application).close()));

  // The verbs have to be known before a client connects.
  const sample = new Application('sample', {}, backend, start);
  const verbs = await tableOf(sample);
  await sample.close();
  return {...verbs, connect, close, contract: {...(await sample.table).contract, ...contract, restarts}};
}

module.exports = {devices};
