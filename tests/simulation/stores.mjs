// node stores.mjs NAME [bug]: small stores under simulation. Each is correct unless `bug` is given.
import {simulate, gated, Rejected, SimulatedS3} from 'causalcheck/simulation';
import {createHash, randomBytes, randomUUID, webcrypto} from 'node:crypto';
import fs from 'node:fs';
import net from 'node:net';
import {setTimeout as sleep} from 'node:timers/promises';
import {promisify} from 'node:util';
import zlib from 'node:zlib';

const [name, bug] = process.argv.slice(2);
const table = (map = new Map()) => gated(map, {reads: ['get'], writes: ['set', 'delete'], lists: ['keys']});
const plain = (below = table()) => ({put: (key, value) => below.set(key, value), get: (key) => below.get(key)});

// The bug: a read fills the cache with a value that a write has replaced meanwhile.
function cache() {
  const below = table(), cached = new Map();
  let begun = 0, open = 0;
  return {
    async put(key, value) {
      cached.delete(key), ++begun, ++open;
      await below.set(key, value);
      cached.delete(key), --open;
    },
    async get(key) {
      if (cached.has(key)) return cached.get(key);
      const before = open === 0 && begun;
      const value = await below.get(key);  // the read that fills
      if (bug || before === begun) cached.set(key, value);
      return value;
    },
  };
}

// A log with an object for each entry. The bug: after a lost response it does not look whether the entry is its own.
function s3Log() {
  const s3 = new SimulatedS3({pageSize: 2});
  const send = async (path, init) => {
    for (let tries = 1; ; ++tries) {
      try {
        const response = await s3.fetch(`${s3.endpoint}/bucket${path}`, {...init, signal: AbortSignal.timeout(500)});
        if (response.status === 503 || response.status === 409) throw new Error(`status ${response.status}`);
        return {status: response.status, text: await response.text()};
      } catch (error) {
        if (tries === 6) throw error;
        await sleep(20 * tries * Math.random());
      }
    }
  };
  const count = async (topic) => {
    let entries = 0;
    for (let token = ''; token !== undefined;) {
      const {text} = await send(`?list-type=2&prefix=${topic}/${token && `&continuation-token=${token}`}`);
      entries += text.split('<Contents>').length - 1;
      token = /<NextContinuationToken>(.*?)</.exec(text)?.[1];
    }
    return entries;
  };
  return {
    async commit(topic, body) {
      for (let slot = await count(topic); ; ++slot) {
        const {status} = await send(`/${topic}/${slot}`, {method: 'PUT', body, headers: {'if-none-match': '*'}});
        if (status === 200 || (!bug && (await send(`/${topic}/${slot}`)).text === body)) return slot;
      }
    },
    read: async (topic) => Promise.all(Array.from({length: await count(topic)}, async (_, slot) => (await send(`/${topic}/${slot}`)).text)),
  };
}

// Subscribers poll in the background. The bug: polls overlap, and each hands over what it found.
function poller() {
  const logs = new Map();
  const below = gated({
    append: (topic, message) => (logs.get(topic) ?? logs.set(topic, []).get(topic)).push(message) - 1,
    from: (topic, position) => (logs.get(topic) ?? []).slice(position),
  }, {reads: ['from'], writes: ['append']});
  return {
    commit: (topic, message) => below.append(topic, message),
    read: (topic) => below.from(topic, 0),
    subscribe(topic, handler) {
      let position = 0, isPolling = false;
      const timer = setInterval(async () => {
        if (isPolling && !bug) return;
        isPolling = true;
        for (const message of await below.from(topic, position).catch(() => [])) handler(message, position++);
        isPolling = false;
      }, bug ? 2 : 20);
      return () => clearInterval(timer);
    },
  };
}

// The bug: an error leaves the lock taken.
function lock() {
  const below = table();
  let last = Promise.resolve();
  const locked = async (work) => {
    const before = last;
    let release;
    last = new Promise((done) => (release = done));
    await before;
    const result = await (bug ? work() : work().finally(release));
    release();
    return result;
  };
  return {put: (key, value) => locked(() => below.set(key, value)), get: (key) => locked(() => below.get(key))};
}

// The last writer wins. The bug: by its own clock.
function lastWriter() {
  const rows = new Map();
  const below = gated({
    get: (key) => rows.get(key)?.value,
    set: (key, value, time) => void (time >= (rows.get(key)?.time ?? 0) && rows.set(key, {value, time})),
  }, {reads: ['get'], writes: ['set']});
  return {put: (key, value) => below.set(key, value, bug ? Date.now() : 1), get: (key) => below.get(key)};
}

// Everything that is a source of disorder outside a simulation decides the order of its storage calls.
function disorder() {
  const below = table(), file = new URL(import.meta.url);
  const sources = [
    () => webcrypto.subtle.digest('SHA-256', randomBytes(20_000)).then((hash) => Buffer.from(hash).toString('hex')),
    () => fs.promises.readFile(file).then(randomUUID),
    () => promisify(fs.stat)(file).then(() => Date.now()),
    () => promisify(zlib.gzip)(randomBytes(9)).then((bytes) => createHash('md5').update(bytes).digest('hex')),
    () => sleep(9 * Math.random()).then(() => performance.now()),
  ];
  return {...plain(below), async put(key, value) {
    await Promise.all(sources.map(async (source) => below.get(`other ${await source()}`)));
    await below.set(key, value);
  }};
}

function allMethods() {
  const map = new Map(), below = table(map);
  const atomic = gated({
    putIf(key, value, expected) {
      if ((map.get(key) ?? null) !== expected) throw new Rejected('something else is there');
      return value === null ? map.delete(key) : map.set(key, value).has(key);
    },
    transact: (steps) => steps.map(({op, key, value}) => (op === 'get' ? map.get(key) : op === 'put' ? map.set(key, value) : map.delete(key))),
  }, {writes: ['putIf', 'transact']});
  const methods = {
    ...plain(below), putIf: atomic.putIf, transact: atomic.transact, delete: (key) => below.delete(key),
    getMany: (keys) => Promise.all(keys.map((key) => below.get(key))),
    list: async () => [...await below.keys()].slice(bug ? 1 : 0),
    maintain: () => sleep(5), reopen: () => sleep(5), close: () => sleep(5),
  };
  return {...methods, connect: () => ({...methods})};
}

// Leaks.
const kept = new Map();
let puts = 0;
const counting = (store) => ({...store, put: async (key, value) => (await sleep(++puts % 7), store.put(key, value))});
const leaks = {
  moduleState: () => counting(cache()),
  moduleData: () => plain(table(kept)),
  socket: cache,
};
if (name === 'socket') net.createServer().listen(0, '127.0.0.1');

const stores = {plain: () => plain(), isolated: () => plain(), cache, s3Log, poller, lock, lastWriter, disorder, allMethods, ...leaks};
const options = {isolated: {isolated: true}, s3Log: {retries: 'none'}, poller: {lag_ms: 200}};
simulate(stores[name], options[name]);
