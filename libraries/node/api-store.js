// The store of one run of the whole API: its connections, its handles, and the calls on them.
'use strict';
const clock = require('./api-clock.js');
const {problemOf, strays} = require('./api-errors.js');
const {KeptResults} = require('./api-kept.js');
const {AdapterError, Encoder, withBytes} = require('./api-values.js');
const {Watch} = require('./api-watch.js');

/** @typedef {Record<string, any>} Table */
/** @typedef {[client: string, method: string, returns: string, args: any[], on?: string | number | null, handle?: number]} Call */
/** @typedef {InstanceType<typeof KeptResults>} KeptResults */
/** @typedef {InstanceType<typeof Watch>} Watch */
/** @typedef {import('./api-errors.js').Problem} Problem */
/** @typedef {{target: any, isMessage?: boolean, isTransaction?: boolean, canMove?: boolean}} Handle */

const SKIPPED = Symbol('skipped');
const STRETCH_MS = 1000;

/** @param {any} value @returns {value is Promise<any>} */
const isPromise = (value) => typeof value?.then === 'function';

/** @template T @param {any} value @param {(value: any) => T} next @returns {T | Promise<T>} */
const after = (value, next) => (isPromise(value) ? value.then(next) : next(value));

/** @type {Map<string, [verb: string, way?: string]>} New strings would make each lookup in a table slow. */
const knownMethods = new Map();

/** @param {string} method */
function partsOf(method) {
  let parts = knownMethods.get(method);
  if (!parts) {
    const dot = method.indexOf('.');
    knownMethods.set(method, parts = dot < 0 ? [method] : [method.slice(0, dot), method.slice(dot + 1)]);
  }
  return parts;
}

/** The function of `table` for "get" or "get.peek". A bare verb is its first way. @param {Table} table @param {string} method */
function functionOf(table, method) {
  const own = table[method];
  if (typeof own === 'function') return own;
  const [verb, way] = partsOf(method);
  if (verb === 'operation') return table.operations?.[way ?? '']?.run;
  if (verb === 'generate') {
    const [place, name] = partsOf(way ?? '');
    return table.operations?.[name ?? '']?.args[place];
  }
  const ways = table[verb];
  if (typeof ways !== 'object' || ways === null) return undefined;
  return way !== undefined ? ways[way] : Object.values(ways)[0];
}

/** Such as "put" and "get.peek". A library's own object may have getters, which must not run. @param {Table | undefined} table */
function waysOf(table) {
  const isPlain = (/** @type {unknown} */ value) => value?.constructor?.name === 'Object';
  return Object.entries(Object.getOwnPropertyDescriptors(table ?? {})).flatMap(([verb, {value}]) => {
    if (isPlain(value)) return Object.keys(value).filter((way) => typeof value[way] === 'function').map((way) => `${verb}.${way}`);
    return typeof value === 'function' && isPlain(table) ? [verb] : [];
  });
}

/** A cursor that only goes on. @param {any} iterable */
function cursorOver(iterable) {
  const iterator = iterable?.[Symbol.asyncIterator]?.() ?? iterable?.[Symbol.iterator]?.();
  if (!iterator) return iterable;
  return {next: () => after(iterator.next(), ({done, value}) => (done ? undefined : value)), close: () => iterator.return?.()};
}

/** Closes a snapshot or cursor, or rolls a transaction back. @param {Handle} handle */
const release = ({target, isTransaction}) => (isTransaction ? functionOf(target, 'rollback').call(target) : target?.close?.());

/**
 * Charges a failure that came after the calls to the last one that succeeded.
 * @param {{results: unknown[], problems: unknown[][]}} told @param {Map<number, unknown>} open
 */
function chargeStray({results, problems}, open) {
  const failed = new Set(problems.map(([i]) => i));
  let last = results.length - 1;
  while (failed.has(last) || open.has(last)) --last;
  const stray = last >= 0 && strays.take();
  if (!stray) return;
  results[last] = null;
  problems.push([last, ...problemOf(stray.error, stray.kind)]);
}

class OpenStore {
  /** @type {Map<string, any>} by client: a table, or the promise of one */
  #connections = new Map();
  /** @type {Map<string, any>} by client and name, likewise */
  #namespaces = new Map();
  /** @type {Map<string, unknown>} by client: what the `close` of its last connection returned, if it has had one */
  #tokens;
  /** @type {Map<string, Promise<void>>} by client: a connection that is being closed */
  #closing = new Map();
  /** @type {Map<number, string>} the client of each session that owns a connection */
  #sessions = new Map();
  /** @type {Map<number, Handle>} */
  #handles = new Map();
  /** @type {Map<number, string>} the client of each snapshot and cursor */
  #openers = new Map();
  /** @type {Map<number, Watch>} by handle; they outlast a reopening, to be resumed */
  #watches = new Map();
  /** @type {KeptResults | undefined} */
  #kept;
  #isClosed = false;

  /**
   * @param {Table} table @param {() => Promise<Table>} open makes it again @param {string} prefix of the keys, unless it is disposable
   * @param {Map<string, unknown>} tokens which the nodes of a network share
   */
  constructor(table, open, prefix, tokens = new Map()) {
    this.#tokens = tokens;
    this.table = table;
    this.open = open;
    this.prefix = prefix;
    this.contract = table.contract ?? {};
    this.encoder = new Encoder(this.contract);
    if (this.contract.stable_results) this.#kept = new KeptResults();
    this.isTimed = Boolean(table.putExpiring || table.expire || this.contract.ttl_ms);
  }

  /** @param {string} client @param {unknown} on @returns {any} a table, or the promise of one */
  tableFor(client, on) {
    let table = this.table;
    if (table.connect) {
      if (!this.#connections.has(client)) this.#remember(this.#connections, client, after(this.#closing.get(client), () => this.#connect(client)));
      table = this.#connections.get(client);
    }
    if (typeof on !== 'string') return table;
    const name = `${this.table.connect ? client : ''} ${on}`;
    if (!this.#namespaces.has(name)) this.#remember(this.#namespaces, name, after(table, (own) => own.namespace?.(on) ?? {}));
    return this.#namespaces.get(name);
  }

  /** @param {string} client */
  #connect(client) {
    const token = this.#tokens.get(client);
    this.#tokens.set(client, token);
    return token === undefined ? this.table.connect(client) : this.table.connect(client, token);
  }

  /** Gives `client` a new connection with the token of `giver`, and says whether there is one. @param {string} client @param {string} giver */
  async #reconnect(client, giver) {
    if (client !== giver && this.#tokens.has(client)) return SKIPPED;  // it would lose its own session
    await this.disconnect(giver);
    const token = this.#tokens.get(giver);
    if (token !== undefined) this.#tokens.set(client, token);
    return token !== undefined;
  }

  /** @param {Map<string, any>} tables @param {string} name @param {any} made */
  #remember(tables, name, made) {
    tables.set(name, made);
    if (isPromise(made)) made.then((table) => tables.get(name) === made && tables.set(name, table), () => tables.get(name) === made && tables.delete(name));
  }

  /** The result of `call`, SKIPPED, or the promise of either. @param {Call} call */
  call([client, method, returns, given, on, handle]) {
    const args = this.encoder.hasBytes ? withBytes(given) : given;
    const watch = typeof on === 'number' && this.#watches.get(on);
    if (watch) return this.#callWatch(watch, method, args[0]);
    if (returns === 'h' && /^(watch|subscribe)/.test(method)) {
      return this.#watch(new Watch(client, method, args[0], this.encoder, this.contract), Number(handle));
    }
    if (returns === 'h') this.#openers.set(Number(handle), client);
    if (typeof on === 'number') return this.#callHandle(client, method, returns, args, on, handle);
    if (method === 'wait') return (this.prefix ? clock.sleep(args[0]) : clock.wait(args[0], args[1])).then(() => null);
    if (method === 'reconnect') return this.#reconnect(client, args[0]);
    if (method === 'getAt' || method.startsWith('generate')) return this.#callTable(this.table, method, returns, args);
    if (method === 'reopen') return this.reopen().then(() => null);
    if (method === 'close.store') return this.close().then(() => null);
    if (method === 'close.whileBusy') return this.#closeWhileBusy();
    const table = this.tableFor(client, on);
    if (isPromise(table)) return table.then((own) => this.#callTable(own, method, returns, args, handle));
    return this.#callTable(table, method, returns, args, handle);
  }

  #closeWhileBusy() {
    if (!this.contract.concurrent_close || !this.table.close || this.#isClosed) return SKIPPED;
    this.#isClosed = true;
    return after(this.table.close(), () => null);
  }

  /** @param {Table} table @param {string} method @param {string} returns @param {any[]} args @param {number} [handle] */
  #callTable(table, method, returns, args, handle) {
    if (method === 'invariant.$ways') return waysOf(table);
    const called = functionOf(table, method);
    if (!called || method === 'close') return SKIPPED;
    const result = called.apply(table, args);
    if (isPromise(result)) return result.then((value) => this.#result(table, method, returns, value, args, handle));
    return this.#result(table, method, returns, result, args, handle);
  }

  /** @param {Table} table @param {string} method @param {string} returns @param {any} result @param {any[]} args @param {number} [handle] */
  #result(table, method, returns, result, args, handle) {
    if (returns === 'h') {
      const iterates = method.startsWith('iterate'), isTransaction = method.startsWith('begin');
      if (isTransaction && !['put', 'commit', 'rollback'].every((verb) => functionOf(result ?? {}, verb))) {
        throw new AdapterError('begin has to return an object with put, commit and rollback');
      }
      this.#handles.set(Number(handle), {target: iterates ? cursorOver(result) : result, canMove: iterates, isTransaction});
    } else if (table.ack && method.startsWith('dequeue') && result !== undefined && result !== null) {
      if (handle) this.#handles.set(handle, {target: result, isMessage: true});
      return this.#valueOf(result);
    }
    if (this.#kept && 'vlt'.includes(returns) && Object(result) === result) return this.#keep(this.#kept, method, returns, result, args);
    return this.encoder.result(method, returns, result, args);
  }

  /**
   * An iterator cannot be read twice, so its items are kept.
   * @param {KeptResults} kept @param {string} method @param {string} returns @param {any} result @param {any[]} args
   */
  #keep(kept, method, returns, result, args) {
    /** @type {unknown[]} */
    const items = [];
    return after(this.encoder.result(method, returns, result, args, items), (encoded) => {
      const held = returns === 'l' && !Array.isArray(result) ? items : result;
      if (returns !== 't' || result.every?.((/** @type {any} */ one) => !one?.next)) {
        kept.keep(method, encoded, () => this.encoder.result(method, returns, held, args));
      }
      return encoded;
    });
  }

  /** @param {any} message */
  #valueOf(message) {
    if (typeof message === 'object' && 'value' in message) return this.encoder.value(message.value);
    throw new AdapterError('with ack, dequeue has to return an object with a value, or nothing');
  }

  /** @param {string} client @param {string} method @param {string} returns @param {any[]} args @param {number} number @param {number} [made] */
  #callHandle(client, method, returns, args, number, made) {
    const handle = this.#handles.get(number), [verb] = partsOf(method);
    if (!handle || ((verb === 'next' || verb === 'prev') && !handle.canMove)) return SKIPPED;
    if (handle.isMessage || method === 'close' || verb === 'commit' || verb === 'rollback') this.#handles.delete(number);
    if (handle.isMessage) return after(this.tableFor(client, null), (table) => this.#callTable(table, method, returns, [handle.target]));
    if (method === 'close') return after(release(handle), () => null);
    const moves = verb === 'next' || verb === 'prev' || verb === 'seek';
    if (!moves || !functionOf(handle.target, method)) return this.#callTable(handle.target, method, returns, args, made);
    handle.canMove = false;  // a cursor without a place must not be moved
    return after(this.#callTable(handle.target, method, returns, args), (row) => {
      handle.canMove = row !== null && row !== this.encoder.absent;
      return row;
    });
  }

  /** @param {Watch} watch @param {number} [handle] for a new one */
  async #watch(watch, handle) {
    const table = await this.tableFor(watch.client, null), subscribe = functionOf(table, watch.method);
    if (!subscribe) return SKIPPED;
    await watch.subscribe(subscribe.bind(table), (key) => this.#latest(table, watch, key));
    if (handle === undefined) return null;
    await this.#watches.get(handle)?.close();
    this.#watches.set(handle, watch);
    return null;
  }

  /** @param {Watch} watch @param {string} method @param {unknown} key */
  async #callWatch(watch, method, key) {
    if (method === 'notifications') return watch.notifications();
    if (method === 'close') return watch.close().then(() => null);
    if (method === 'resume') return watch.canResume ? this.#watch(watch) : SKIPPED;
    if (method !== 'catchUp') return SKIPPED;
    return watch.catchUp(key, await this.#latest(await this.tableFor(watch.client, null), watch, key));
  }

  /** The value of a key, or the last record of a topic. @param {Table} table @param {Watch} watch @param {unknown} key */
  async #latest(table, watch, key) {
    if (!watch.isOfLog) return functionOf(table, 'get').call(table, key);
    const last = (await this.#callTable(table, 'read', 'l', [key])).at(-1);
    return Array.isArray(last) ? last[1] : last;
  }

  /**
   * Makes the calls of one request. `order` has 3 to start the third one, and -3 to wait for it. In a burst each client has a loop.
   * @param {Call[]} calls @param {number[] | undefined} order @param {number} timeoutMs
   */
  async stretch(calls, order, timeoutMs, isBurst = false) {
    /** @type {{results: unknown[], problems: unknown[][], times?: number[], order?: number[]}} */
    const told = {results: isBurst ? calls.map(() => null) : [], problems: [], times: this.isTimed && !isBurst ? [] : undefined,
                  order: order || isBurst ? [] : undefined};
    /** @type {Map<number, Promise<void>>} */
    const open = new Map();
    const {results, times} = told;
    let lastNews = clock.real.now(), isOver = false;
    /** @param {number} i @param {unknown} result @param {Problem} [problem] */
    const finish = (i, result, problem = result === SKIPPED ? ['skipped', ''] : undefined) => {
      if (isOver) return;
      const stray = result === SKIPPED ? undefined : strays.take();
      const changed = problem || stray ? undefined : this.#kept?.check();
      if (stray) told.problems.push([i, ...problemOf(stray.error, stray.kind)]);
      else if (changed) told.problems.push([i, ...problemOf(changed)]);
      else if (problem) told.problems.push([i, ...problem]);
      else results[i] = result;
      if (times) times[2 * i + 1] = clock.now() + 1;
      told.order?.push(-i - 1);
      if (open.delete(i)) lastNews = clock.real.now();
    };
    /** @param {number} i @param {Promise<unknown>} result @returns {Promise<void>} */
    const awaitEnd = (i, result) => new Promise((resolve) => {
      /** @param {unknown} [value] @param {Problem} [problem] */
      const end = (value, problem) => {
        if (strays.listeners.delete(end)) resolve(finish(i, value, problem));
      };
      strays.listeners.add(end);
      result.then(end, (error) => end(null, problemOf(error)));
    });
    const start = (/** @type {number} */ i) => {
      results[i] = null;
      times?.push(clock.now(), 0);
      told.order?.push(i + 1);
      try {
        const result = this.call(calls[i]);
        if (isPromise(result)) open.set(i, awaitEnd(i, result));
        else finish(i, result);
      } catch (error) {
        finish(i, null, problemOf(error));
      }
    };
    const until = lastNews + Math.min(STRETCH_MS, timeoutMs);
    const run = async () => {
      for (let at = 0; at < (order?.length ?? calls.length) && !isOver; ++at) {
        const event = order ? order[at] : at + 1;
        if (event > 0) start(event - 1);
        if (open.size > 0 && (event < 0 || !order)) await open.get(Math.abs(event) - 1);
        if (open.size === 0 && (at % 16 === 0 || lastNews > until) && clock.real.now() > until) break;
      }
    };
    const loop = async (/** @type {string} */ client) => {
      for (let i = 0; i < calls.length && !isOver; ++i) {
        if (calls[i][0] !== client) continue;
        start(i);
        await open.get(i);
        if (clock.real.now() > until || told.problems.some(([at, status]) => at === i && status !== 'rejected' && status !== 'skipped')) break;
      }
    };
    ++strays.stretches;
    const running = isBurst ? Promise.all([...new Set(calls.map(([client]) => client))].map(loop)).then(() => {}) : run();
    if (timeoutMs === Infinity) await running;
    else if (open.size > 0 || isBurst) await Promise.race([running, this.#silence(() => lastNews + timeoutMs, running)]);
    isOver = true;
    await clock.turn();  // an error that a call has deferred shows now, and not in a later request
    --strays.stretches;
    chargeStray(told, open);
    if (open.size > 0) told.order ??= results.flatMap((_, i) => (open.has(i) ? [i + 1] : [i + 1, -i - 1]));
    for (const i of open.keys()) told.problems.push([i, 'failed', `no answer within ${timeoutMs} ms`]);
    return told;
  }

  /** Resolves at the time that `deadline` names by then. @param {() => number} deadline @param {Promise<void>} unless */
  #silence(deadline, unless) {
    return new Promise((resolve) => {
      /** @type {NodeJS.Timeout} */
      let timer;
      const look = () => {
        const left = deadline() - clock.real.now();
        if (left > 0) timer = clock.real.setTimeout(look, left);
        else resolve(undefined);
      };
      look();
      unless.then(() => clock.real.clearTimeout(timer));
    });
  }

  /** A late request has a second session of its client, which shares the connection. @param {number} session @param {string} client */
  openSession(session, client) {
    if (![...this.#sessions.values()].includes(client)) this.#sessions.set(session, client);
  }

  /** @param {number} session */
  async closeSession(session) {
    const client = this.#sessions.get(session);
    this.#sessions.delete(session);
    if (client !== undefined) await this.disconnect(client);
  }

  /** The client's next connection waits for this, to get its token. @param {string} client */
  async disconnect(client) {
    if (!this.#connections.has(client)) return this.#closing.get(client);
    const closed = this.#closeConnection(client, this.#connections.get(client));
    this.#connections.delete(client);
    for (const name of this.#namespaces.keys()) if (name.startsWith(`${client} `)) this.#namespaces.delete(name);
    const forget = () => void this.#closing.delete(client);
    this.#closing.set(client, closed.then(forget, forget));
    return closed;
  }

  /** Forgets the connection of a client that has died, and closes nothing. @param {string} client */
  abandon(client) {
    for (const byClient of [this.#connections, this.#closing, this.#tokens]) byClient.delete(client);
    for (const name of this.#namespaces.keys()) if (name.startsWith(`${client} `)) this.#namespaces.delete(name);
    for (const [number, watch] of this.#watches) if (watch.client === client) this.#watches.delete(number);
    for (const [number, opener] of this.#openers) if (opener === client) this.#handles.delete(number);
  }

  /** @param {string} client @param {any} opened a table, or the promise of one */
  async #closeConnection(client, opened) {
    for (const watch of this.#watches.values()) if (watch.client === client) await watch.close();
    for (const [number, handle] of [...this.#handles].reverse()) {
      if (this.#openers.get(number) === client && this.#handles.delete(number)) await release(handle);
    }
    const connection = await opened;
    if (connection !== this.table) this.#tokens.set(client, (await connection?.close?.()) ?? this.#tokens.get(client));
  }

  async close() {
    const handles = [...this.#handles.values()].reverse();
    this.#handles.clear();
    for (const watch of this.#watches.values()) await watch.close();
    for (const handle of handles) if (!handle.isMessage) await release(handle);
    for (const client of this.#connections.keys()) await this.disconnect(client);
    this.#namespaces.clear();
    const {table} = this;
    this.table = {};
    const wasClosed = this.#isClosed;
    this.#isClosed = false;
    if (!wasClosed) await table.close?.();
  }

  async reopen() {
    await this.close();
    this.table = await this.open();
  }
}

module.exports = {OpenStore, SKIPPED, functionOf, isPromise};
