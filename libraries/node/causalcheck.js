// Adapters and assertions for CausalCheck. causalcheck.d.ts says what each function does.
'use strict';
const fs = require('node:fs');
const path = require('node:path');

/** @typedef {import('./causalcheck').Store} Store */
/** @typedef {import('./causalcheck').Keys} Keys */
/** @typedef {import('./causalcheck').Log} Log */
/** @typedef {import('./causalcheck').Declaration} Declaration */
/** @typedef {string | {base64: string}} Payload */
/** @typedef {{payload: Payload, slot?: number, topic?: string}} Entry */
/** @typedef {{topic: string, payload?: Payload, delete?: boolean}} Step */
/**
 * Each `op` has some of these members.
 * @typedef {{id: number, session: number, op: string, run: string, topics: string[], client: string, node: string,
 *            topic: string, payload: Payload, delete: boolean, if: {payload: Payload} | null,
 *            steps: Step[], resume: string | null, ttl_ms?: number}} Request
 */
/**
 * One subscription. `calls` has the arguments of its handler that are not yet passed on.
 * It starts at the beginning, but the session was given all before `from` already.
 * @typedef {{calls: [unknown, unknown][], count: number, from: number, stop?: unknown}} Watch
 */
/**
 * `next` is the position from which each topic of a log is still to be passed on; `resume` is what it began as.
 * `received` has the times at which its last two receives began.
 * @typedef {{client: string, connection?: Promise<Store>, connected?: Store, watches: Map<string, Watch>, next: Record<string, number>,
 *            resume: string, received: number[]}} Session
 */

class Rejected extends Error {
  /** Followers reject most calls, so a network turns the costly stacks off in runs that it does not show. */
  static _hasStack = true;

  /** @param {any[]} args */
  constructor(...args) {
    const limit = Error.stackTraceLimit;
    if (!Rejected._hasStack) Error.stackTraceLimit = 0;
    super(...args);
    if (!Rejected._hasStack) Error.stackTraceLimit = limit;
  }
}
class Undecodable extends Error {}

// A store is given strings only. Bytes that are no text stand behind this mark.
const BYTES = 'causalcheck-base64:';

/** @param {Payload} payload */
const toValue = (payload) => (typeof payload === 'string' ? payload : BYTES + payload.base64);

/** @param {unknown} position */
const toSlot = (position) => /** @type {number} */ (typeof position === 'bigint' ? Number(position) : position);

const POWERS = {maintain: 'maintain', reopen: 'reopen'};
const KEY_POWERS = {putIf: 'commit_if', getMany: 'poll_all', transact: 'transact_read_then_write', list: 'list',
                    subscribe: 'subscribe', putExpiring: 'expiry'};

const GRACE_MS = 500;  // the protocol ignores no response that comes sooner

/** @type {typeof import('./causalcheck').nodes} */
const nodes = (role = '') => process.env[`CAUSALCHECK_NODES${role && '_'}${role.toUpperCase()}`]?.split(',') ?? [];

const NODE_POWERS = {pause: ['pause', 'resume'], partition: ['cut', 'heal'], leader: ['findLeader']};

/** What a store with several nodes adds to `hello`. @param {Store} store @param {Declaration} declaration @param {string[]} powers */
function replicated(store, declaration, powers) {
  const names = declaration.nodes ?? nodes();
  if (names.length < 2) return {};
  const has = (/** @type {string} */ method) => typeof Reflect.get(store, method) === 'function';
  const more = Object.entries(NODE_POWERS).filter(([, methods]) => methods.every(has)).map(([power]) => power);
  return {nodes: names, reads_nodes: has('put' in store ? 'getAt' : 'readAt'), powers: [...powers, ...more]};
}

/** A store whose reads ask `node` alone, if `store` can do that. @param {Store} store @param {string} node @returns {Store} */
function replicaOf(store, node) {
  const {getAt, readAt} = /** @type {Keys & Log} */ (store);
  if ('put' in store) return getAt ? {put: store.put, get: (key) => getAt.call(store, node, key)} : store;
  return readAt ? {commit: store.commit, read: (topic) => readAt.call(store, node, topic)} : store;
}

/** The fields of `hello` in the exec protocol. */
const VERSION = '0.4.0';
const FIELDS = ['consistency', 'claims', 'waived', 'offers', 'level', 'scope', 'retries', 'slots', 'reads', 'keeps', 'deletes', 'revisions',
                'powers', 'concurrency', 'lag_ms', 'nodes', 'replicas', 'failover_ms', 'reads_nodes', 'process_per_client',
                'in_turn', 'push', 'protocol', 'folder', 'closes', 'turns', 'lock_step', 'pairs_clients', 'transact_any_order',
                'remounts', 'detects_corruption', 'strict', 'untested'];

/** Optional methods, each with the names that stores commonly have for it. @type {Record<string, string[]>} */
const OTHER_NAMES = {delete: ['del', 'remove', 'removeItem', 'erase', 'unset'], putIf: ['cas', 'compareAndSet', 'compareAndSwap', 'setIf'],
                     getMany: ['mget', 'multiGet', 'getMulti'], list: ['listKeys'], transact: ['transaction', 'txn'],
                     putExpiring: ['setex', 'putWithTtl'], subscribe: [], maintain: ['compact', 'vacuum'], reopen: [],
                     connect: [], restart: [], findLeader: [], getAt: [], readAt: []};

/** @param {string} name */
const folded = (name) => name.toLowerCase().replace(/[^a-z0-9]/g, '');

/** The edit distance of two names, ignoring case and underscores. A swap is one edit. @param {string} one @param {string} other */
function distance(one, other) {
  const a = folded(one), b = folded(other);
  const rows = [Array.from({length: b.length + 1}, (_, j) => j)];
  for (let i = 1; i <= a.length; i++) {
    const row = (rows[i] = [i]);
    for (let j = 1; j <= b.length; j++) {
      row[j] = Math.min(rows[i - 1][j] + 1, row[j - 1] + 1, rows[i - 1][j - 1] + Number(a[i - 1] !== b[j - 1]));
      if (i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1]) row[j] = Math.min(row[j], rows[i - 2][j - 2] + 1);
    }
  }
  return rows[a.length][b.length];
}

/** @param {string} name */
const stem = (name) => folded(name).replace(/(ies|ing|ed|es|s|y|e)$/, '');

/** Whether `name` may be meant as `known`. Short names get one edit, or `path` would be `push`. @param {string} name @param {string} known */
function isMisspelling(name, known) {
  const given = folded(name), right = folded(known);
  const edits = right.length > 5 && given[0] === right[0] ? 2 : 1;
  return distance(name, known) <= edits || stem(name) === stem(known) || (given.length > 2 && right.startsWith(given));
}

/** @type {Set<string>} */
const warned = new Set();

/**
 * Throws if a name in `options` is a misspelling of a `known` one that is absent. Any other unknown name gets one warning.
 * @param {string} caller @param {object} options @param {string[]} known @param {(text: string) => void} warn
 */
function checkOptions(caller, options, known, warn = console.error) {
  const names = Object.keys(options ?? {});
  for (const name of names.filter((one) => !known.includes(one))) {
    const [meant] = known.filter((one) => !names.includes(one) && isMisspelling(name, one))
      .sort((a, b) => distance(name, a) - distance(name, b));
    if (meant) throw new TypeError(`${caller} has no option '${name}'; did you mean '${meant}'?`);
    if (!warned.has(name)) warn(`${caller} has no option '${name}', and ignores it`);
    warned.add(name);
  }
}

/** The optional methods that `store` lacks, each with a method of a similar name that it has. @param {Store} store */
function nearMisses(store) {
  /** @type {string[]} */
  const names = [];
  for (let owner = store; owner && owner !== Object.prototype; owner = Object.getPrototypeOf(owner)) {
    for (const [name, {value}] of Object.entries(Object.getOwnPropertyDescriptors(owner))) {
      if (typeof value === 'function' && !name.startsWith('_')) names.push(name);
    }
  }
  const misses = Object.entries(OTHER_NAMES).flatMap(([method, others]) => {
    if (typeof Reflect.get(store, method) === 'function') return [];
    const isNear = (/** @type {string} */ name) =>
      distance(name, method) <= Number(method.length > 5) || others.some((other) => folded(other) === folded(name));
    return names.filter(isNear).slice(0, 1).map((name) => [method, name]);
  });
  return misses.length > 0 ? {near_misses: Object.fromEntries(misses)} : {};
}

/** The names of the methods, getters and ways of `store`. The summary names those that only a table would have called. @param {Store} store */
function methodsOf(store) {
  /** @type {string[]} */
  const names = [];
  for (let owner = store; owner && owner !== Object.prototype; owner = Object.getPrototypeOf(owner)) {
    for (const [name, {value, get}] of Object.entries(Object.getOwnPropertyDescriptors(owner))) {
      const parts = value && Object.getPrototypeOf(value) === Object.prototype ? Object.entries(Object.getOwnPropertyDescriptors(value)) : [];
      const hasOperations = name === 'operations' && parts.some(([, part]) => part.value?.run);
      if (typeof value === 'function' || get || hasOperations) names.push(name);
      names.push(...parts.filter(([, part]) => typeof part.value === 'function').map(([way]) => `${name}.${way}`));
    }
  }
  return names.filter((name) => !name.startsWith('_'));
}

/** @param {unknown} value */
function decoded(value) {
  const bytes = value instanceof ArrayBuffer ? new Uint8Array(value) : value;
  return bytes instanceof Uint8Array ? Buffer.from(bytes).toString() : value;
}

/** What the methods of a store tell of it. @param {Store} store @param {Declaration} declaration */
function declared(store, declaration) {
  const powers = store.crash && store.restart ? ['crash'] : [];
  for (const [method, power] of Object.entries({...POWERS, ...('put' in store ? KEY_POWERS : {})})) {
    const offered = Reflect.get(store, method);
    // subscribe(listener) is a common method with another meaning.
    if (typeof offered === 'function' && !(method === 'subscribe' && offered.length === 1)) powers.push(power);
  }
  if ('put' in store && 'get' in store) {
    // What the protocol assumes of keys without revisions. The other two session guarantees need a whole log.
    const claims = declaration.slots && !declaration.consistency ? {claims: ['read-your-writes', 'monotonic-reads']} : {};
    return {protocol: 2, library: VERSION, keeps: 'latest', deletes: store.delete ? 'nothing' : 'none', powers, ...claims};
  }
  if ('commit' in store && 'read' in store) {
    // Topics are followed one by one, so a feed says nothing of the order across them.
    const reads = declaration.reads ?? (store.subscribe || declaration.slots === 'none' ? 'feed' : 'latest');
    const feed = reads === 'feed' ? {reads, scope: 'topic'} : {};
    const keeps = reads === 'latest' && declaration.slots === 'none' ? 'latest' : 'log';
    return {protocol: 2, library: VERSION, slots: 'contiguous', level: 'total', deletes: 'none', keeps, powers, ...feed};
  }
  throw new TypeError('serve(new MyStore()) needs an object with put and get, or with commit and read');
}

/** @param {string} method @param {unknown} results @param {unknown[]} asked @returns {unknown[]} */
function oneForEach(method, results, asked) {
  if (Array.isArray(results) && results.length === asked.length) return results;
  throw new TypeError(`${method} has to return an array with ${asked.length} elements, one for each that it was given`);
}

class Adapter {
  /** @type {Map<number, Session>} */
  #sessions = new Map();
  /** @type {Map<string, unknown>} by client: what the `close` of its last connection returned */
  #tokens = new Map();
  /** @type {Map<string, string[]>} by key and slot: the value that was last reported there */
  #reported = new Map();
  /** @type {Set<string>} */
  #written = new Set();
  /** @type {string[]} */
  #topics = [];
  #run = '';
  /** @type {Set<string>} the values of this run that are JSON text */
  #json = new Set();

  /** @type {(() => Promise<Store>) | undefined} */
  #make;
  /** @type {((folder: string) => Store | Promise<Store>) | undefined} of a store in a folder */
  mount;
  #isMounted = true;
  /** @type {((error: unknown) => object) | undefined} of a table */
  factsOf;

  /** @param {Store} store @param {Declaration} declaration @param {() => Promise<Store>} [make] for every run but the first */
  constructor(store, declaration, make) {
    this.store = store;
    this.#make = make;
    const own = {...declared(store, declaration), key_separator: '-', transact_any_order: true,
                 ...(make ? {new_store_each_run: true} : {})};
    this.hello = {...own, ...replicated(store, declaration, own.powers), ...nearMisses(store), store_methods: methodsOf(store), ...declaration};
    this.hasSlots = (this.hello.slots ?? 'none') !== 'none';
    this.subscribes = this.hello.reads === 'feed' && 'subscribe' in store;
  }

  /** The line that answers `request`. @param {Request} request */
  async answer(request) {
    const {id} = request;
    try {
      const result = await this.#perform(request);
      return JSON.stringify({id, outcome: 'ok', ...result, node: this.#nodeOf(request)});
    } catch (error) {
      if (error instanceof Rejected) return JSON.stringify({id, outcome: 'fail', text: error.message, node: this.#nodeOf(request)});
      console.error(error);
      const undecodable = error instanceof Undecodable;
      if (undecodable && request.op === 'drain') return JSON.stringify({id, outcome: 'ok', entries: [{unreadable: true}]});
      return JSON.stringify({id, outcome: 'info', text: String(error), facts: this.factsOf?.(error), undecodable, node: this.#nodeOf(request)});
    }
  }

  /** The node that the session's connection says it talks to. @param {Request} request */
  #nodeOf(request) {
    const node = Reflect.get(this.#sessions.get(request.session)?.connected ?? {}, 'node');
    return typeof node === 'string' ? node : undefined;
  }

  /** @param {string} topic */
  #key(topic) {
    return `${this.#run}-${topic}`;
  }

  /** @param {Request} request */
  async #perform(request) {
    switch (request.op) {
      case 'hello':
        return this.hello;
      case 'reset':
        await this.#endRun().catch(console.error);
        if (this.#make && this.#run !== '') {
          await this.store.close?.();
          this.store = await this.#make();
        }
        this.#run = request.run;
        this.#topics = request.topics;
        this.#json.clear();
        this.#tokens = new Map();
        this.#reported.clear();
        return {};
      case 'open':
        await this.#open(request);
        return {};
      case 'close':
        return {resume: await this.#close(request.session)};
      case 'drain':
        return {entries: await this.#entries(replicaOf(this.store, request.node), this.#key(request.topic))};
      case 'leader':
        return {leader: (await this.store.findLeader?.()) ?? null};
      case 'crash':
      case 'pause':
      case 'resume':
      case 'cut':
      case 'heal':
        await this.store[request.op]?.(request.node);
        return {};
      case 'restart':
        await this.store.restart?.(request.node);
        for (const session of this.#sessions.values()) await this.#unsubscribe(session).catch(console.error);
        return {};
      case 'shutdown':
      case 'unmount':
        await this.#endRun().catch(console.error);
        if (!this.#isMounted) return {};
        this.#isMounted = false;
        await this.store.close?.();
        return {};
      case 'mount':
        if (!this.mount) throw new Rejected('there is no mount');
        this.store = await this.mount(Reflect.get(request, 'folder'));
        this.#isMounted = true;
        return {};
      default:
        return this.#call(request);
    }
  }

  /** A call of a client. @param {Request} request */
  async #call(request) {
    const session = this.#sessions.get(request.session);
    if (!session) throw new Rejected(`session ${request.session} is not open`);
    const key = this.#key(request.topic);
    const store = this.store.connect ? await this.#connect(session) : this.store;
    const keys = /** @type {Required<Keys>} */ (store);
    switch (request.op) {
      case 'commit':
      case 'commit_if':
        this.#written.add(key);
        return this.#acknowledged(await this.#write(store, key, request));
      case 'poll':
        return this.#polled(key, await this.#entries(store, key));
      case 'poll_all': {
        const asked = request.topics.map((topic) => this.#key(topic));
        return {entries: oneForEach('getMany', await keys.getMany(asked), asked).map((found) => this.#entry(found))};
      }
      case 'list':
        return this.#list(keys, request.topics.map((topic) => this.#key(topic)));
      case 'subscribe':
        for (const topic of request.topics) await this.#watch(session, store, topic);
        return {};
      case 'notified':
        return {entries: session.watches.get(request.topic)?.calls.map(([found]) => this.#entry(found)) ?? []};
      case 'maintain':
        await (store.maintain ? store.maintain() : this.store.maintain?.());
        return {};
      case 'reopen':
        for (const open of this.#sessions.values()) await this.#disconnect(open);
        await this.store.reopen?.();
        return {};
      case 'transact':
        return this.#transact(keys, request.steps);
      case 'receive':
        return {entries: await this.#receive(session, /** @type {Log} */ (store))};
      default:
        throw new Rejected(`there is no ${request.op}`);
    }
  }

  /** Returns what the store returned. @param {Store} store @param {string} key @param {Request} request */
  async #write(store, key, request) {
    const value = toValue(request.payload);
    if (/^(\{|0$|false$)/.test(value)) this.#json.add(value);
    if (!('put' in store)) return store.commit(key, value);
    if (request.op === 'commit_if') {
      const done = await store.putIf?.(key, request.delete ? null : value, request.if && toValue(request.if.payload));
      if (done === false) throw new Rejected('something else is there');
      if (done !== true && !this.hasSlots) throw new TypeError('putIf has to return true or false');
      return done;
    }
    if (request.delete) {
      if (!store.delete) throw new Rejected('the store has no delete');
      return store.delete(key);
    }
    return request.ttl_ms === undefined ? store.put(key, value) : store.putExpiring?.(key, value, request.ttl_ms);
  }

  /** @param {unknown} value as a read returned it @returns {Payload} */
  #payload(value) {
    const text = decoded(value);
    if (typeof text === 'string') return text.startsWith(BYTES) ? {base64: text.slice(BYTES.length)} : text;
    const problem = `a read gave a value of type ${typeof text}, not a string`;
    if (this.#json.size > 0 && this.#json.has(JSON.stringify(text))) {
      throw new Undecodable(`${problem}: the store parsed the string that was put`);
    }
    throw new TypeError(problem);
  }

  /** @param {unknown} position */
  #acknowledged(position) {
    return this.hasSlots ? {slot: toSlot(position)} : {};
  }

  /** What a read of a key found. @param {unknown} found @returns {Entry | null} */
  #entry(found) {
    if (found === null || found === undefined) return null;
    if (!this.hasSlots) return {payload: this.#payload(found)};
    const {value, revision} = Object(found);
    if (revision === undefined) throw new TypeError('with slots declared, a read has to return {value, revision}');
    return {payload: this.#payload(value), slot: toSlot(revision)};
  }

  /** @param {Store} store @param {string} key @returns {Promise<Entry[]>} */
  async #entries(store, key) {
    if (!('put' in store)) {
      return Array.from(await store.read(key), (value, slot) => ({payload: this.#payload(value), ...this.#acknowledged(slot)}));
    }
    const entry = this.#entry(await store.get(key));
    return entry ? [entry] : [];
  }

  /**
   * The newest entry, and those in front of it that differ from what was last reported in their slots.
   * @param {string} key @param {Entry[]} found
   */
  #polled(key, found) {
    const entry = found.pop() ?? null;
    if (!this.hasSlots) return {entry};
    const reported = this.#reported.get(key) ?? [];
    this.#reported.set(key, reported);
    const earlier = found.filter(({payload}, slot) => {
      const before = reported[slot];
      reported[slot] = toValue(payload);
      return reported[slot] !== before;
    });
    return earlier.length === 0 ? {entry} : {entry, earlier};
  }

  /** What a listing has for each of `keys`, and the names in it. @param {Required<Keys>} store @param {string[]} keys */
  async #list(store, keys) {
    /** @type {Map<unknown, unknown>} */
    const found = new Map();
    const names = new Set(), prefix = this.#key('');
    /** @type {string[]} */
    const listed = [];
    const listing = await store.list(prefix);
    for await (const item of Symbol.asyncIterator in listing ? listing : [...listing]) {
      const name = decoded(item);
      if (typeof name === 'string') names.add(name);
      else if (Array.isArray(item) && item.length > 1) found.set(decoded(item[0]), item[1]);
      else throw new TypeError('list has to return keys, or [key, value] pairs');
      const key = String(typeof name === 'string' ? name : decoded(item[0]));
      if (key.startsWith(prefix)) listed.push(key.slice(prefix.length));
    }
    for (const key of keys) if (names.has(key)) found.set(key, await store.get(key));
    return {entries: keys.map((key) => this.#entry(found.get(key))), listed};
  }

  /** @param {Required<Keys>} store @param {Step[]} asked */
  async #transact(store, asked) {
    const steps = asked.map(({topic, payload, delete: deletes}) => {
      const key = this.#key(topic);
      if (payload === undefined) return /** @type {const} */ ({op: 'get', key});
      this.#written.add(key);
      return /** @type {import('./causalcheck').Step} */ (deletes ? {op: 'delete', key} : {op: 'put', key, value: toValue(payload)});
    });
    const done = await store.transact(steps);
    if (!this.hasSlots && steps.every(({op}) => op !== 'get')) return {entries: []};
    const results = oneForEach('transact', done, steps);
    const entries = results.filter((_, i) => steps[i].op === 'get').map((found) => this.#entry(found));
    return this.hasSlots ? {entries, slots: results.filter((_, i) => steps[i].op !== 'get').map(toSlot)} : {entries};
  }

  /** The session's subscription to `topic`, made if there is none. @param {Session} session @param {Store} store @param {string} topic */
  async #watch(session, store, topic) {
    const known = session.watches.get(topic);
    if (known) return known;
    /** @type {Watch} */
    const watch = {calls: [], count: 0, from: session.next[topic] ?? 0};
    /** @param {unknown} value @param {unknown} [position] */
    const handler = (value, position) => {
      watch.calls.push([value, this.hasSlots ? position ?? watch.count : watch.count]);
      ++watch.count;
    };
    watch.stop = await /** @type {Required<Log>} */ (store).subscribe(this.#key(topic), handler);
    session.watches.set(topic, watch);
    return watch;
  }

  /** The messages that the session has not been given yet. @param {Session} session @param {Log} log */
  async #receive(session, log) {
    const topics = this.#topics;
    session.received = [session.received[1], performance.now()];
    const sources = await Promise.all(topics.map(async (topic) => {
      if (this.subscribes) return this.#watch(session, log, topic);
      const calls = Array.from(await log.read(this.#key(topic)), (value, slot) => [value, slot]);
      return {calls, from: session.next[topic] ?? 0};
    }));
    const next = {...session.next};
    const entries = topics.flatMap((topic, i) => sources[i].calls.flatMap(([value, position]) => {
      const slot = toSlot(position);
      if (slot < sources[i].from) return [];
      next[topic] = Math.max(next[topic] ?? 0, slot + 1);
      return [{topic, payload: this.#payload(value), ...this.#acknowledged(slot)}];
    }));
    for (const source of sources) source.calls = [];
    session.next = next;
    return entries;
  }

  /** @param {Request} request */
  async #open({session: number, client, resume}) {
    /** @type {Session} */
    const session = {client, watches: new Map(), next: JSON.parse(resume || '{}'), resume: resume ?? '',
                     received: [Infinity, performance.now()]};
    this.#sessions.set(number, session);
    const store = this.store.connect ? await this.#connect(session) : this.store;
    if (this.subscribes) await Promise.all(this.#topics.map((topic) => this.#watch(session, store, topic)));
  }

  /** The session's connection, made if there is none. @param {Session} session */
  #connect(session) {
    const connect = async () => {
      const store = /** @type {Required<import('./causalcheck').Powers>} */ (this.store);
      const token = this.#tokens.get(session.client);
      const made = await (token === undefined ? store.connect(session.client) : store.connect(session.client, token));
      return (session.connected = made ?? this.store);
    };
    return (session.connection ??= connect().catch((error) => {
      session.connection = undefined;
      throw error;
    }));
  }

  /** @param {Session} session */
  async #unsubscribe(session) {
    const watches = [...session.watches.values()];
    session.watches.clear();
    for (const {stop} of watches) if (typeof stop === 'function') await stop();
  }

  /** @param {Session} session */
  async #disconnect(session) {
    const opened = session.connection, tokens = this.#tokens;
    session.connection = undefined;
    await this.#unsubscribe(session);
    const connection = await opened?.catch(() => undefined);
    const token = connection === this.store ? undefined : await connection?.close?.();
    if (token !== undefined && token !== null) tokens.set(session.client, token);
  }

  /** Returns where the client's next session goes on. @param {number} number */
  async #close(number) {
    const session = this.#sessions.get(number);
    if (!session) return '';
    this.#sessions.delete(number);
    // If the response to the last receive may have come too late, the next session repeats the messages of this one.
    const missed = performance.now() - session.received[0] > GRACE_MS;
    await this.#disconnect(session);
    return missed || this.hello.reads !== 'feed' ? session.resume : JSON.stringify(session.next);
  }

  // The next run has other keys, so it can begin even if this fails.
  async #endRun() {
    const written = this.#written;
    this.#written = new Set();
    for (const session of this.#sessions.keys()) await this.#close(session);
    if (Reflect.get(this.hello, 'folder')) return;  // the next process has to find the keys
    for (const key of written) await this.removeKey(key);
  }

  /** @param {string} key */
  removeKey(key) {
    return 'put' in this.store ? this.store.delete?.(key) : undefined;
  }
}

/** Ends the process. The report quotes the last paragraph. @param {unknown} error */
function giveUp(error) {
  const trace = error instanceof Error ? `${error.stack}\n\n` : '';
  const cause = error instanceof Error && error.cause ? `: ${error.cause}` : '';
  process.stderr.write(`${trace}${error}${cause}\n`, () => process.exit(1));
}

/** @type {typeof import('./causalcheck').serve} */
function serve(store, declaration = {}) {
  checkOptions('serve', declaration, FIELDS);
  const send = process.stdout.write.bind(process.stdout);
  // A function that has the methods itself is a store.
  if (typeof store !== 'function' || 'put' in store || 'commit' in store) {
    return answerRequests(new Adapter(/** @type {Store} */ (store), declaration), 'object', send);
  }
  process.stdout.write = process.stderr.write.bind(process.stderr);
  const isClass = /^class\b/.test(Function.prototype.toString.call(store)) || 'put' in Object(store.prototype) ||
    'commit' in Object(store.prototype);
  const make = async () => (isClass ? Reflect.construct(store, []) : Reflect.apply(store, undefined, []));
  make().then((first) => answerRequests(new Adapter(first, declaration, make), isClass ? 'class' : 'function', send)).catch(giveUp);
}

/** @param {Adapter} adapter @param {string} given to `serve` @param {(text: string, done?: () => void) => unknown} send */
function answerRequests(adapter, given, send) {
  if (given === 'folder' || !Reflect.get(adapter.hello, 'folder')) Object.assign(adapter.hello, {served_by: servedBy(given, adapter.store)});
  serveLines((request) => adapter.answer(request), send);
}

/** How a regression test gets at the store. @param {string} given to `serve` @param {{connect?: unknown}} store */
function servedBy(given, {connect}) {
  const [, file, ...rest] = process.argv;
  return {language: 'node', ...(file && {file, arguments: rest, given, connects: Boolean(connect), module: require.main === undefined})};
}

/**
 * A test leaves the standard streams to its runner, and speaks the protocol on other descriptors. `end` lets the test return.
 * @typedef {{input: number, output: number, end: () => void}} TestLink
 */

/** @param {number} fd @param {boolean} readable */
const pipeOf = (fd, readable) => new (require('node:net').Socket)({fd, readable, writable: !readable});

/** @param {(request: Request) => Promise<string>} answer @param {(text: string, done?: () => void) => unknown} send @param {TestLink} [link] */
function serveLines(answer, send, link) {
  process.stdout.write = process.stderr.write.bind(process.stderr);
  const input = link ? pipeOf(link.input, true) : process.stdin;
  const leave = () => {
    if (!link) process.exit();
    input.destroy();
    link.end();
  };
  if (link) {
    const output = pipeOf(link.output, false).on('error', leave);
    send = output.write.bind(output);
  }
  let last = Promise.resolve(), unfinished = '';
  const end = () => last.then(() => send('', leave));
  // Not readline: from Node.js 24 on, it also ends a line at U+2028, which a value may contain.
  input.setEncoding('utf8').on('end', end).on('data', (/** @type {string} */ text) => {
    const lines = text.split('\n');
    lines[0] = unfinished + lines[0];
    unfinished = lines.pop() ?? '';
    for (const line of lines) {
      /** @type {Request} */
      const request = JSON.parse(line);
      last = answer(request).then((response) => void send(response + '\n'));
      if (request.op === 'shutdown') end();
    }
  });
}

/** @type {typeof import('./causalcheck').serveFolder} */
async function serveFolder(open, declaration = {}) {
  const write = process.stdout.write;
  process.stdout.write = process.stderr.write.bind(process.stderr);
  try {
    const folder = process.env.CAUSALCHECK_FOLDER;
    if (!folder) throw new Error("CAUSALCHECK_FOLDER is not set: run this by causalcheck fuzz 'exec:node FILE'");
    checkOptions('serveFolder', declaration, FIELDS);
    const store = await open(folder);
    const closes = typeof store.close === 'function';
    const adapter = Object.assign(new Adapter(store, {remounts: closes, ...declaration, ...{folder: true, closes}}), {mount: open});
    answerRequests(adapter, 'folder', write.bind(process.stdout));
  } catch (error) {
    giveUp(error);
  }
}

/** @param {string} text */
const shellWord = (text) => (/^[\w./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

/** The one that CAUSALCHECK names, the one that came with the package, or the one in PATH. */
function program() {
  const folders = require.resolve.paths('causalcheck') ?? [];
  const packages = [__dirname, ...folders.map((folder) => path.join(folder, 'causalcheck'))];
  const brought = packages.map((folder) => path.join(folder, 'program/bin/causalcheck')).find(fs.existsSync);
  return process.env.CAUSALCHECK || brought || 'causalcheck';
}

/** @param {unknown} cause */
const missingProgram = (cause) => new Error(`${program()} cannot be started: put it into PATH, or name it in CAUSALCHECK. ` +
                                            'The release file brings it: npm install -D ./causalcheck-node-*.tgz', {cause});

/** @param {string} adapter */
function backendOf(adapter) {
  const isFile = /\.[cm]?[jt]s$/.test(adapter) && !/^(exec|sync):/.test(adapter);
  return isFile ? `exec:node ${shellWord(path.relative('.', adapter))}` : adapter;
}

/** @param {string[]} words @returns {Promise<{code: number | null, out: string, errors: string}>} */
function causalcheck(...words) {
  return new Promise((resolve, reject) => {
    const child = require('node:child_process').spawn(program(), words, {stdio: ['ignore', 'pipe', 'pipe']});
    const said = {out: '', errors: ''};
    child.stdout.setEncoding('utf8').on('data', (text) => (said.out += text));
    child.stderr.setEncoding('utf8').on('data', (text) => (said.errors += text));
    child.on('error', (cause) => reject(missingProgram(cause)));
    child.on('close', (code) => resolve({code, ...said}));
  });
}

/** @param {{sentence: string, counterexample?: string, notes?: string[], test?: string, artifact: string, again: {command: string}[]}} violation */
async function told({sentence, counterexample, notes = [], test, artifact, again}) {
  const replay = `Again: ${shellWord(program())}${again[0].command.slice('causalcheck'.length)}`;
  if (!artifact) return `${sentence}\n${replay}`;
  const failure = counterexample ?? ((await causalcheck('explain', artifact)).out || sentence);
  const lines = [...notes.map((note) => `  ${note}`), `Page: ${path.resolve(artifact, 'report.html')}`];
  return [failure.trimEnd(), ...lines, ...(test ? [`Test: ${path.resolve(test)}`] : []), replay].join('\n');
}

/** @type {typeof import('./causalcheck').assertHolds} */
async function assertHolds(adapter, ...flags) {
  const {code, out, errors} = await causalcheck('fuzz', backendOf(adapter), '--json', ...flags);
  const result = JSON.parse(out || '{}');
  for (const skipped of result.corpus_skipped ?? []) process.emitWarning(`causalcheck skipped ${skipped.path}: ${skipped.text}`);
  if (code === 0) return;
  const {backend = 'the adapter', verdict = 'no verdict', why, violations = [], corpus = [], latency = {}, problems = []} = result;
  const lines = [`${backend}: ${verdict}${why ? `, ${why}` : ''}`];
  for (const saved of corpus) {
    if (saved.outcome === 'not seen') continue;
    const here = saved.backend ? ` --backend ${shellWord(saved.backend)}` : '';
    lines.push(`${saved.outcome}: ${saved.text}\nAgain: ${shellWord(program())} replay ${shellWord(saved.path)}${here}`);
  }
  for (const violation of violations) lines.push(await told(violation));
  for (const problem of problems) lines.push(`problem: ${problem}`);
  for (const [call, {unknown}] of Object.entries(latency)) {
    if (unknown) lines.push(`The first error of a ${call}: ${unknown.first}`);
  }
  if (code !== 1) lines.push(errors);
  throw new Error(lines.join('\n'));
}

/** @type {typeof import('./causalcheck').assertConforms} */
async function assertConforms(adapter, ...flags) {
  const {code, out, errors} = await causalcheck('doctor', backendOf(adapter), ...flags);
  if (code !== 0) throw new Error(out + errors);
}

module.exports = {Rejected, Undecodable, nodes, serve, serveFolder, assertHolds, assertConforms, _Adapter: Adapter,
                  _checkOptions: checkOptions, _FIELDS: FIELDS, _serveLines: serveLines, _servedBy: servedBy,
                  _program: program, _missingProgram: missingProgram, _shellWord: shellWord};
