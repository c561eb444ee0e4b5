// Speaks the protocol of sync engines (docs/reference/sync-engines.md) for a module: node host.mjs MODULE [ARGUMENT...]
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { setImmediate as nextTask, setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { inspect } from 'node:util';
import { deserialize, serialize } from 'node:v8';

// Standard output is for answers. What the engine prints is shown when something fails.
const answer = process.stdout.write.bind(process.stdout);
process.stdout.write = process.stderr.write.bind(process.stderr);

// The engine sees the time of the plan. Between two settings the clock runs as any other.
const realNow = Date.now;
let clockOffset = 0;
Date.now = () => realNow() + clockOffset;
globalThis.Date = new Proxy(Date, {
  construct: (real, given, target) => Reflect.construct(real, given.length > 0 ? given : [Date.now()], target),
});

/** A mistake in the module, for which a stack would say nothing. */
class Misuse extends Error {}

const SETTINGS = ['documents', 'claims', 'stores', 'moves', 'losesMessages', 'syncsPartly', 'refuses', 'clockBoundMs', 'exchanges', 'nests', 'textUnit', 'overlaps', 'deletes', 'edits',
  'loadsLater', 'reusesProcess'];
/** The optional methods of a replica, by their names in the protocol. */
const EXTRAS = { transact: 'transact', updates: 'exportUpdates', snapshot: 'exportSnapshot' };
const PUBLISHED_MAX = 64;

/** @type {import('./engine.js').Engine} */
let engine;
/** The replica or the server that this process is. @type {any} */
let opened;
let isReplica = false;

/** @param {string} name @param {...unknown} given */
function call(name, ...given) {
  if (typeof opened?.[name] !== 'function') throw new Misuse(`what open() returns needs a function ${name}()`);
  return opened[name](...given);
}

/** Random bytes that are the same for the same seed. @param {number} seed */
function bytesOf(seed) {
  let draws = 0;
  return () => createHash('sha256').update(`${seed} ${draws++}`).digest();
}

/** @param {number} seed */
function coinOf(seed) {
  const next = bytesOf(seed);
  return () => next()[0] < 128;
}

/** The seed 0, which shrinking tries, always picks 0. @param {number} seed */
function pickOf(seed) {
  const next = bytesOf(seed);
  return (/** @type {number} */ count) => (seed === 0 || count < 1 ? 0 : next().readUInt32BE() % count);
}

/** @type {string[]} */
const outgoing = [];
/** @param {unknown} message */
const encode = (message) => serialize(message).toString('base64');
/** @param {unknown} message */
const send = (message) => void outgoing.push(encode(message));

/** Calls the method for one write. Only a nested document gets a path. @param {any} request */
function edit({ do: name, key, value, makes, at, from, by, path, which }) {
  if (name === 'edit') return engine.edits?.[key](opened, pickOf(which));
  const empty = /** @type {Record<string, unknown>} */ ({ map: {}, list: [], text: '', counter: 0 })[makes];
  /** @type {Record<string, unknown[]>} */
  const given = {
    insert: [makes ? { id: key } : key, at],
    move: [key, from, at],
    add: [key],
    put: [key, empty ?? value],
    increment: [by],
    delete: [key, from],
  };
  return call(name, ...given[name], ...(path ? [path] : []));
}

/** Makes the writes in order, and waits only for those that return a promise. @param {any[]} requests @returns {unknown} */
function editAll(requests) {
  for (const [index, request] of requests.entries()) {
    const result = edit(request);
    if (typeof result?.then === 'function') return result.then(() => editAll(requests.slice(index + 1)));
  }
  return undefined;
}

/** An engine may refuse a write during a sync, or give the sync up for it. @param {() => unknown} action */
async function mayFail(action) {
  try {
    await action();
    return {};
  } catch (error) {
    if (error instanceof Misuse) throw error;
    console.error(error);
    return { failed: true };
  }
}

/** The sync that writes overlap. @type {Promise<object> | undefined} */
let syncing;

/** @param {unknown} value */
const plain = (value) => (value === undefined ? undefined : JSON.parse(JSON.stringify(value)));

/** Half of a surrogate pair has no UTF-8, so it is shown as U+FFFD. @param {string} key @param {unknown} value */
const wellFormed = (key, value) => (typeof value === 'string' ? value.replace(/\p{Surrogate}/gu, '\uFFFD') : value);

/** The document type, the last view, and the change events since; no list if the replica emits none. */
const watched = { document: '', view: /** @type {unknown} */ (undefined), changes: /** @type {any[] | undefined} */ (undefined) };

/** @param {string} text @param {{at: number, remove?: number, insert?: string}} change */
function spliced(text, { at, remove = 0, insert = '' }) {
  const units = engine.textUnit === 'utf-8' ? Buffer.from(text) : engine.textUnit === 'code-point' ? [...text] : text;
  const part = (/** @type {number[]} */ ...range) => (Array.isArray(units) ? units.slice(...range).join('') : units.slice(...range).toString());
  return part(0, at) + insert + part(at + remove);
}

/**
 * `value` after one change event. An event for a container that is not there changes nothing.
 * @param {any} value @param {any} change @param {(string | number)[]} path @returns {any}
 */
function changed(value, change, path) {
  const isObject = typeof value === 'object' && value !== null;
  if (path.length > 0) {
    if (isObject && Object.hasOwn(value, path[0])) value[path[0]] = changed(value[path[0]], change, path.slice(1));
  } else if ('by' in change) {
    if (typeof value === 'number') return value + change.by;
  } else if ('at' in change) {
    if (typeof value === 'string') return spliced(value, change);
    if (Array.isArray(value)) value.splice(change.at, change.remove ?? 0, ...change.insert ?? []);
  } else if (watched.document === 'set') {
    return [...value.filter((/** @type {string} */ element) => element !== change.key), ...('value' in change ? [change.key] : [])];
  } else if (isObject && 'value' in change) {
    value[change.key] = change.value;
  } else if (isObject) {
    delete value[change.key];
  }
  return value;
}

/** The change events after which the event loop went on, so that an application could have drawn its view. @type {WeakSet<object>} */
const lastOfTask = new WeakSet();

/** @param {any[]} changes @param {unknown} change */
function noteChange(changes, change) {
  changes.push(plain(change));
  setImmediate(() => changes.at(-1) instanceof Object && lastOfTask.add(changes.at(-1)));
}

/**
 * The last view with the events since then applied, and the views on the way. There are none at the first read.
 * @param {unknown} view what is shown now
 */
function viewsByEvents(view) {
  if (!watched.changes) return {};
  const changes = watched.changes.splice(0);
  const before = watched.view;
  watched.view = plain(watched.document === 'map' && Array.isArray(view) ? Object.fromEntries(view) : view);
  if (before === undefined) return {};
  /** @type {unknown[]} */
  const published = [];
  const byEvents = changes.reduce((value, change, index) => {
    if (lastOfTask.has(changes[index - 1]) && published.length < PUBLISHED_MAX) published.push(plain(value));
    if (!['key', 'at', 'by'].some((name) => Object.hasOwn(change ?? {}, name))) {
      throw new Misuse(`the change event ${inspect(change)} needs one of key, at, by`);
    }
    return changed(value, change, change.path ?? []);
  }, before);
  return { by_events: byEvents, published };
}

/** @type {Record<string, (request: any) => Promise<object | void>>} */
const handlers = {
  async hello() {
    process.argv.splice(1, 1); // the module finds its arguments where a program would
    if (!existsSync(process.argv[1])) throw new Misuse(`there is no file ${process.argv[1]} (from ${process.cwd()})`);
    engine = (await import(pathToFileURL(process.argv[1]).href)).default;
    if (typeof engine?.open !== 'function') throw new Misuse('the module needs `export default { documents, open }`');
    const { open, serve, ...settings } = engine;
    const told = Object.entries(settings).map(([name, value]) => {
      if (!SETTINGS.includes(name)) throw new Misuse(`"${name}" has no meaning; known are open, serve, ${SETTINGS.join(', ')}`);
      return [name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`), name === 'edits' ? Object.keys(value ?? {}) : value];
    });
    return { sync_protocol: 1, server: serve !== undefined, overlaps: true, ...Object.fromEntries(told) };
  },
  async serve({ document, folder }) {
    opened = await engine.serve?.({ document, folder });
    return { address: opened?.address };
  },
  async tick() {},
  async open({ document, folder, replica, server }) {
    opened = await engine.open({ document, folder, replica, server });
    isReplica = true;
    const has = (/** @type {string} */ name) => typeof opened?.[name] === 'function';
    const changes = has('onChange') && document !== 'custom' ? /** @type {any[]} */ ([]) : undefined;
    Object.assign(watched, { document, view: undefined, changes });
    if (changes) await call('onChange', (/** @type {unknown} */ change) => noteChange(changes, change));
    return { extras: Object.entries(EXTRAS).filter(([, method]) => has(method)).map(([extra]) => extra) };
  },
  ...Object.fromEntries(['insert', 'move', 'add', 'put', 'increment', 'edit', 'delete'].map(
    (name) => [name, async (/** @type {any} */ request) => { await edit(request); }],
  )),
  async transact({ edits }) {
    /** @type {unknown[]} */
    const results = [];
    await call('transact', () => results[results.push(editAll(edits)) - 1]);
    if (results.length === 0) throw new Misuse('transact(edits) has to call edits()');
    await Promise.all(results);
  },
  async updates() { return { messages: [...await call('exportUpdates')].map(encode) }; },
  async snapshot() { return { messages: [encode(await call('exportSnapshot'))] }; },
  async read() {
    if (watched.changes) await nextTask(); // some engines emit their events in a later task
    let shows = await call('read');
    if (shows instanceof Map) shows = Object.fromEntries(shows);
    if (typeof shows === 'object' && shows?.[Symbol.iterator]) shows = [...shows];
    return { shows, ...viewsByEvents(shows) };
  },
  async flush() { await call('flush'); },
  async close() {
    if (isReplica && engine.stores !== false) await call('flush');
    await opened.close?.();
    opened = undefined;
  },
  async sync({ partly }) { await call('sync', { partly: partly !== undefined, coin: coinOf(partly) }); },
  async begin_sync() {
    syncing = mayFail(() => handlers.sync({}));
    syncing.catch(() => {}); // the next request reports it
  },
  async write_in_sync({ edit: request, after_ms: wait }) {
    await Promise.race([syncing, wait > 0 ? sleep(wait) : nextTask()]);
    return mayFail(() => edit(request));
  },
  async end_sync() { return syncing; },
  async connect({ peer, partly }) {
    outgoing.length = 0; // what was sent while it was offline
    await call('connect', { peer, partly, send });
    return { messages: outgoing.splice(0) };
  },
  async receive({ messages }) {
    for (const message of messages) await call('receive', deserialize(Buffer.from(message, 'base64')), send);
    return { messages: outgoing.splice(0) };
  },
};

/** What was thrown, without the frames of this host and of Node.js. @param {unknown} error */
function inWords(error) {
  if (error instanceof Misuse) return error.message;
  const isOurs = (/** @type {string} */ line) => line.includes(import.meta.url) || /^\s+at .*node:/.test(line);
  return inspect(error).replace(/^(\s+at .*) \{$/gm, '$1\n{').split('\n').filter((line) => !isOurs(line)).slice(0, 30).join('\n');
}

for await (const line of createInterface({ input: process.stdin })) {
  const request = JSON.parse(line);
  // A clock is set back only between two processes; here a request may merely have been slow to arrive.
  if (request.do === 'hello' || request.now_ms > Date.now()) clockOffset = request.now_ms - realNow();
  try {
    answer(`${JSON.stringify(await handlers[request.do](request) ?? {}, wellFormed)}\n`);
  } catch (error) {
    answer(`${JSON.stringify({ error: inWords(error) })}\n`);
  }
}
if (!isReplica) await opened?.close?.();
process.exit(0);
