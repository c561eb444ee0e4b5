// Adapters and assertions for CausalCheck. causalcheck.d.ts says what each function does.
'use strict';
const {spawn} = require('node:child_process');
const fs = require('node:fs');
const path = require('node:path');
const readline = require('node:readline');

/** @typedef {import('./causalcheck').Store} Store */
/** @typedef {string | {base64: string}} Payload */
/** @typedef {{payload: Payload, slot?: number}} Entry */
/**
 * Each `op` has some of these members.
 * @typedef {{id: number, session: number, op: string, run: string, topics: string[], client: string, node: string,
 *            topic: string, payload: Payload, delete: boolean, if: {payload: Payload} | null}} Request
 */

class Rejected extends Error {}
class Undecodable extends Error {}

// A store is given strings only. Bytes that are no text stand behind this mark.
const BYTES = 'causalcheck-base64:';

/** @param {Payload} payload */
const toValue = (payload) => (typeof payload === 'string' ? payload : BYTES + payload.base64);

/** @param {unknown} value @returns {Payload} */
function toPayload(value) {
  const text = value instanceof Uint8Array ? Buffer.from(value).toString() : value;
  if (typeof text !== 'string') throw new TypeError(`a read gave a value of type ${typeof text}, not a string`);
  return text.startsWith(BYTES) ? {base64: text.slice(BYTES.length)} : text;
}

/** What the methods of a store tell of it. @param {Store} store */
function declared(store) {
  const powers = store.crash && store.restart ? ['crash'] : [];
  if ('put' in store && 'get' in store) {
    if (store.putIf) powers.push('commit_if');
    return {protocol: 2, keeps: 'latest', deletes: store.delete ? 'nothing' : 'none', powers};
  }
  if ('commit' in store && 'read' in store) {
    return {protocol: 2, slots: 'contiguous', level: 'total', deletes: 'none', powers};
  }
  throw new TypeError('serve(new MyStore()) needs an object with put and get, or with commit and read');
}

/** @param {Store} store @param {string} key @param {Request} request */
async function write(store, key, request) {
  const value = toValue(request.payload);
  if (!('put' in store)) {
    const slot = await store.commit(key, value);
    return {slot: typeof slot === 'bigint' ? Number(slot) : slot};
  }
  if (request.op === 'commit_if') {
    const done = await store.putIf?.(key, request.delete ? null : value, request.if && toValue(request.if.payload));
    if (typeof done !== 'boolean') throw new TypeError('putIf has to return true or false');
    if (!done) throw new Rejected('something else is there');
  } else if (request.delete) {
    if (!store.delete) throw new Rejected('the store has no delete');
    await store.delete(key);
  } else {
    await store.put(key, value);
  }
  return {};
}

/** @param {Store} store @param {string} key @returns {Promise<Entry[]>} */
async function entries(store, key) {
  if (!('put' in store)) return Array.from(await store.read(key), (value, slot) => ({payload: toPayload(value), slot}));
  const value = await store.get(key);
  return value === null || value === undefined ? [] : [{payload: toPayload(value)}];
}

class Adapter {
  /** @type {Map<number, {connection: Store, client: string}>} by session */
  #connections = new Map();
  /** @type {Map<string, unknown>} by client: what the `close` of its last connection returned */
  #tokens = new Map();
  /** @type {Map<string, string[]>} by key and slot: the value that was last reported there */
  #reported = new Map();
  /** @type {Set<string>} */
  #written = new Set();
  #run = '';

  /** @param {Store} store @param {object} declaration */
  constructor(store, declaration) {
    this.store = store;
    this.hello = {...declared(store), ...declaration};
  }

  /** The line that answers `request`. @param {Request} request */
  async answer(request) {
    const {id} = request;
    try {
      return JSON.stringify({id, outcome: 'ok', ...(await this.#perform(request))});
    } catch (error) {
      if (error instanceof Rejected) return JSON.stringify({id, outcome: 'fail', text: error.message});
      console.error(error);
      const undecodable = error instanceof Undecodable;
      if (undecodable && request.op === 'drain') return JSON.stringify({id, outcome: 'ok', entries: [{unreadable: true}]});
      return JSON.stringify({id, outcome: 'info', text: String(error), undecodable});
    }
  }

  /** @param {Request} request */
  async #perform(request) {
    const store = this.#connections.get(request.session)?.connection ?? this.store;
    const key = `${this.#run}-${request.topic}`;
    switch (request.op) {
      case 'hello':
        return this.hello;
      case 'reset':
        await this.#endRun().catch(console.error);
        this.#run = request.run;
        this.#tokens = new Map();
        this.#reported.clear();
        return {};
      case 'open':
        await this.#open(request);
        return {};
      case 'commit':
      case 'commit_if':
        this.#written.add(key);
        return write(store, key, request);
      case 'poll':
        return this.#polled(key, await entries(store, key));
      case 'drain':
        return {entries: await entries(store, key)};
      case 'close':
        await this.#close(request.session);
        return {resume: ''};
      case 'crash':
      case 'restart':
        await store[request.op]?.(request.node);
        return {};
      case 'shutdown':
        await this.#endRun().catch(console.error);
        await store.close?.();
        return {};
      default:
        throw new Rejected(`there is no ${request.op}`);
    }
  }

  /**
   * The newest entry, and those in front of it that differ from what was last reported in their slots.
   * @param {string} key @param {Entry[]} found
   */
  #polled(key, found) {
    const entry = found.pop() ?? null;
    const reported = this.#reported.get(key) ?? [];
    this.#reported.set(key, reported);
    const earlier = found.filter(({payload}, slot) => {
      const before = reported[slot];
      reported[slot] = toValue(payload);
      return reported[slot] !== before;
    });
    return earlier.length === 0 ? {entry} : {entry, earlier};
  }

  /** @param {Request} request */
  async #open({session, client}) {
    if (!this.store.connect) return;
    const token = this.#tokens.get(client);
    const connection = await (token === undefined ? this.store.connect(client) : this.store.connect(client, token));
    this.#connections.set(session, {connection, client});
  }

  /** @param {number} session */
  async #close(session) {
    const open = this.#connections.get(session), tokens = this.#tokens;
    this.#connections.delete(session);
    if (!open || open.connection === this.store) return;
    const token = await open.connection?.close?.();
    if (token !== undefined && token !== null) tokens.set(open.client, token);
  }

  // The next run has other keys, so it can begin even if this fails.
  async #endRun() {
    const written = this.#written;
    this.#written = new Set();
    for (const session of this.#connections.keys()) await this.#close(session);
    if ('put' in this.store) for (const key of written) await this.store.delete?.(key);
  }
}

/** @type {typeof import('./causalcheck').serve} */
function serve(store, declaration = {}) {
  const adapter = new Adapter(store, declaration);
  const send = process.stdout.write.bind(process.stdout);
  process.stdout.write = process.stderr.write.bind(process.stderr);
  let last = Promise.resolve();
  const lines = readline.createInterface({input: process.stdin, terminal: false});
  lines.on('line', (line) => {
    /** @type {Request} */
    const request = JSON.parse(line);
    last = adapter.answer(request).then((answer) => void send(answer + '\n'));
    if (request.op === 'shutdown') lines.close();
  });
  lines.on('close', () => last.then(() => send('', () => process.exit())));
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

/** @param {string} adapter */
function backendOf(adapter) {
  const isFile = /\.[cm]?[jt]s$/.test(adapter) && !adapter.startsWith('exec:');
  return isFile ? `exec:node ${shellWord(path.relative('.', adapter))}` : adapter;
}

/** @param {string[]} words @returns {Promise<{code: number | null, out: string, errors: string}>} */
function causalcheck(...words) {
  return new Promise((resolve, reject) => {
    const child = spawn(program(), words, {stdio: ['ignore', 'pipe', 'pipe']});
    const said = {out: '', errors: ''};
    child.stdout.setEncoding('utf8').on('data', (text) => (said.out += text));
    child.stderr.setEncoding('utf8').on('data', (text) => (said.errors += text));
    child.on('error', (cause) =>
      reject(new Error(`${program()} cannot be started: put it into PATH, or name it in CAUSALCHECK`, {cause})));
    child.on('close', (code) => resolve({code, ...said}));
  });
}

/** @param {{sentence: string, artifact: string, again: {command: string}[]}} violation */
async function told({sentence, artifact, again}) {
  const replay = `Again: ${shellWord(program())}${again[0].command.slice('causalcheck'.length)}`;
  if (!artifact) return `${sentence}\n${replay}`;
  const {out} = await causalcheck('explain', artifact);
  return `${out || sentence}\nPage: ${path.resolve(artifact, 'report.html')}\n${replay}`;
}

/** @type {typeof import('./causalcheck').assertHolds} */
async function assertHolds(adapter, ...flags) {
  const {code, out, errors} = await causalcheck('fuzz', backendOf(adapter), '--json', ...flags);
  if (code === 0) return;
  const {backend = 'the adapter', verdict = 'no verdict', why, violations = [], corpus = [], latency = {}} = JSON.parse(out || '{}');
  const lines = [`${backend}: ${verdict}${why ? `, ${why}` : ''}`];
  for (const saved of corpus) {
    if (saved.outcome === 'not seen') continue;
    lines.push(`${saved.outcome}: ${saved.text}\nAgain: ${shellWord(program())} replay ${shellWord(saved.path)}`);
  }
  for (const violation of violations) lines.push(await told(violation));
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

module.exports = {Rejected, Undecodable, serve, assertHolds, assertConforms};
