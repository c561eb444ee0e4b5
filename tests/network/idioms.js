// node idioms.js real|nodes|simulate: idioms whose results have to be those of the real runtime. `get` runs the one that it names.
'use strict';
const {AsyncLocalStorage} = require('node:async_hooks');
const crypto = require('node:crypto');
const {EventEmitter, once} = require('node:events');
const fs = require('node:fs');
const {Readable} = require('node:stream');
const {buffer} = require('node:stream/consumers');
const timers = require('node:timers/promises');
const {promisify} = require('node:util');
const zlib = require('node:zlib');

const mode = process.argv[2];
const saved = () => ({...require('node:timers'), sleep: timers.setTimeout, readFile: fs.promises.readFile, pbkdf2: promisify(crypto.pbkdf2)});
const before = saved();
const api = mode !== 'real' && require('../../libraries/node/api.js');
const after = saved(), {now} = Date, {randomUUID} = crypto;
const early = mode === 'simulate' ? after : before;  // only nodes take over real timers

const sleep = timers.setTimeout;
const waited = (read) => async () => {
  const start = read();
  await sleep(20);
  return read() - start >= 15;
};
const isFired = async (stop, set = setTimeout) => {
  let has = false;
  stop(set(() => (has = true), 2));
  await sleep(10);
  return has;
};
const named = (error) => [error.name, error.code, error.cause?.name];

const idioms = {
  promises: () => sleep(2, 'value'),
  promisify: async () => [await promisify(setTimeout)(2, 'a'), await promisify(setImmediate)('b')],
  scheduler: () => timers.scheduler.wait(2).then(() => timers.scheduler.yield()),
  saved: () => new Promise((resolve) => after.setTimeout(resolve, 2, 'value')),
  savedEarly: () => Promise.all([early.sleep(3, 'a'), new Promise((resolve) => early.setImmediate(resolve, 'b')),
                                 isFired(early.clearTimeout, early.setTimeout), isFired((timer) => timer.refresh(), early.setTimeout)]),
  intervalEarly: () => new Promise((resolve) => {
    let count = 0;
    const timer = early.setInterval(() => ++count === 3 && resolve(clearInterval(timer)), 2);
  }),
  async interval() {
    const seen = [];
    for await (const value of timers.setInterval(2, 'tick')) if (seen.push(value) === 3) break;
    return seen;
  },
  abort: () => sleep(60000, 0, {signal: AbortSignal.timeout(2)}).catch(named),
  abortInterval: () => timers.setInterval(60000, 0, {signal: AbortSignal.timeout(2)}).next().catch(named),
  abortOnce: () => Promise.all([once(new EventEmitter(), 'never', {signal: AbortSignal.timeout(2)}).catch(named), sleep(10)]),
  hasRef: () => [setTimeout(() => {}).hasRef(), setTimeout(() => {}).unref().hasRef()],
  clearById: () => isFired((timer) => clearTimeout(Number(timer))),
  refreshAfterClose: () => isFired((timer) => timer.close().refresh()),
  self: () => new Promise((resolve) => setInterval(function () { resolve(this.close() === this); }, 2)),
  hrtime: waited(() => Number(process.hrtime.bigint()) / 1e6),
  hrtimeSince: waited(() => process.hrtime([0, 999999999]).reduce((seconds, rest) => seconds * 1000 + rest / 1e6)),
  uptime: waited(() => process.uptime() * 1000),
  savedClock: waited(now),
  date: () => [Math.abs(Date.parse(Date()) - new Date()) < 60000, Math.abs(performance.timeOrigin + performance.now() - now()) < 60000],
  context() {
    const storage = new AsyncLocalStorage();
    return storage.run('mine', () => new Promise((resolve) => setTimeout(() => resolve(storage.getStore()), 2)));
  },
  async ticks() {
    for (let i = 0; i < 20; ++i) await new Promise((resolve) => process.nextTick(() => queueMicrotask(resolve)));
  },
  async digests() {
    let bytes = Buffer.from('a');
    for (let i = 0; i < 50; ++i) bytes = Buffer.from(await crypto.webcrypto.subtle.digest('SHA-1', bytes));
    return bytes.toString('hex');
  },
  nestedJobs: () => promisify(fs.writeFile)(`${process.env.CAUSALCHECK_FOLDER}/written`, 'a'),
  keys: async () => (await promisify(crypto.generateKeyPair)('ed25519')).publicKey.type,
  jobsEarly: async () => [(await early.pbkdf2('a', 'b', 1, 4, 'sha1')).toString('hex'), (await early.readFile(__filename)).length],
  file: async () => (await buffer(fs.createReadStream(__filename))).length,
  gzip: async () => String(await promisify(zlib.gunzip)(await buffer(Readable.from(['a', 'b']).pipe(zlib.createGzip())))),
  module: async () => (await import('data:text/javascript,export default 7')).default,
};

const others = {
  random: () => [randomUUID(), randomUUID(), crypto.randomBytes(8).toString('hex'), crypto.randomInt(2 ** 40),
                 ...crypto.getRandomValues(new Uint32Array(1)), Math.random()],
  socket: () => once(require('node:net').createServer().listen(0, '127.0.0.1'), 'listening'),
  process: () => promisify(require('node:child_process').execFile)('true'),
  thread: () => once(new (require('node:worker_threads').Worker)('', {eval: true}), 'exit'),
};

const get = async (name) => JSON.stringify([await (idioms[name] ?? others[name])()]);

async function saveAll() {
  const results = {};
  for (const name of Object.keys(idioms)) results[name] = await get(name);
  fs.writeFileSync(`${mode}.json`, JSON.stringify(results));
  return api && api.fromMap(new Map());
}

if (mode === 'real') saveAll();
else if (mode === 'simulate') api.serve(saveAll, {simulate: true, disposable: true});
else api.serve((env) => env.nodes(3, () => ({get: (name) => get(process.argv[3] ?? name), put() {}}), {consistency: 'eventual'}), {disposable: true});
