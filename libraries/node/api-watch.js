// One watch of the whole API, and every notification that it gets. docs/reference/tables.md#watches has the rules.
'use strict';
const {isDeepStrictEqual} = require('node:util');
const clock = require('./api-clock.js');

/** @typedef {{key: unknown, value: unknown, revision?: unknown, read?: unknown[], joined?: true, late?: true}} Event */

const PROMISED_LAG_MS = 2000;
const UNPROMISED_LAG_MS = 20;
const EVENTS_MAX = 100000;

class Watch {
  /** @type {Event[]} */
  #events = [];
  #told = 0;
  /** @type {Promise<unknown>[]} that notifications have started */
  #reads = [];
  /** @type {{stop?: any, isClosed?: boolean, ended?: string} | undefined} */
  #subscription;
  /** @type {unknown} of the last notification */
  #revision;
  #hasTimedOut = false;
  #wake = () => {};

  /**
   * @param {string} client @param {string} method @param {unknown} target its key, prefix or topic
   * @param {InstanceType<typeof import('./api-values.js').Encoder>} encoder @param {import('./api').Contract} contract
   */
  constructor(client, method, target, encoder, contract) {
    this.client = client;
    this.method = method;
    this.isOfLog = method.startsWith('subscribe');
    this.target = target;
    this.encoder = encoder;
    this.promised = Array.isArray(contract.watch) ? contract.watch : ['complete'];
    const delivers = this.promised.includes('complete') || this.promised.includes('latest');
    this.lagMs = contract.lag_ms || (delivers ? PROMISED_LAG_MS : UNPROMISED_LAG_MS);
  }

  get canResume() {
    return this.#revision !== undefined;
  }

  /** From the last revision on, if there is one. @param {(...args: any[]) => unknown} watch @param {(key: unknown) => unknown} get */
  async subscribe(watch, get) {
    await this.close();
    /** @type {{stop?: any, isClosed?: boolean, ended?: string}} */
    const own = {};
    /** @param {any} first @param {...unknown} rest */
    const notify = (first, ...rest) => {
      if (own.ended) return;
      if (first instanceof Error) own.ended = String(first);
      else (Array.isArray(first) ? first : [[first, ...rest]]).forEach((change, i) => this.#note(change, i > 0, Boolean(own.isClosed), get));
      this.#wake();
    };
    /** @param {unknown} record @param {unknown} [offset] */
    const deliver = (record, offset) => (record instanceof Error ? notify(record) : notify(this.target, record, offset));
    own.stop = await watch(this.target, this.isOfLog ? deliver : notify, ...(this.canResume ? [this.#revision] : []));
    this.#subscription = own;
  }

  /** @param {any} change @param {boolean} isJoined @param {boolean} isLate @param {(key: unknown) => unknown} get */
  #note([key, value, revision], isJoined, isLate, get) {
    if (this.#events.length >= EVENTS_MAX) throw new RangeError('the notifications do not end');
    /** @type {Event} */
    const event = {key: this.encoder.row(key), value: this.encoder.value(value), ...(isJoined && {joined: true}), ...(isLate && {late: true})};
    this.#events.push(event);
    if (isLate) return;
    if (revision !== undefined && revision !== null) event.revision = this.encoder.row(this.#revision = revision);
    if (!this.promised.includes('readable')) return;
    // A read that fails says nothing of the version.
    const read = new Promise((resolve) => resolve(get(event.key)));
    this.#reads.push(read.then((found) => (event.read = [this.encoder.value(found)]), () => null));
  }

  async close() {
    const own = this.#subscription;
    this.#subscription = undefined;
    if (typeof own?.stop === 'function') await own.stop();
    if (own) own.isClosed = true;
  }

  /** Those since the last call. */
  async notifications() {
    while (this.#reads.length > 0) await Promise.all(this.#reads.splice(0));
    const first = this.#told;
    this.#told = this.#events.length;
    return {first, events: this.#events.slice(first), ended: this.#subscription?.ended};
  }

  /** Waits until the last notification of `key` has `value`. @param {unknown} key @param {unknown} value as a read returned it */
  async catchUp(key, value) {
    const expected = this.encoder.value(value);
    const isBehind = () => {
      const last = this.#events.filter((event) => event.key === key && !event.late).at(-1) ?? {value: this.encoder.absent};
      return Boolean(this.#subscription) && !this.#subscription?.ended && !isDeepStrictEqual(last.value, expected);
    };
    if (this.#hasTimedOut) return this.notifications();
    // Time is counted in turns of the event loop too, so that a stall of this process is not taken for silence.
    const until = clock.real.now() + this.lagMs;
    for (let turns = 0; isBehind() && (clock.real.now() < until || turns < 3); turns += clock.real.now() < until ? 0 : 1) {
      await new Promise((resolve) => {
        const timer = clock.real.setTimeout(resolve, 2);
        this.#wake = () => resolve(clock.real.clearTimeout(timer));
      });
    }
    this.#hasTimedOut = isBehind();
    return {...await this.notifications(), timed_out: this.#hasTimedOut || undefined};
  }
}

module.exports = {Watch};
