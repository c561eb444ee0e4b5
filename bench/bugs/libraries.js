// Shows without CausalCheck what docs/results/bugs.md says against npm packages. scripts/bugs installs them.
'use strict';
const {once} = require('node:events');
const fs = require('node:fs');
const {createRequire} = require('node:module');
const net = require('node:net');
const os = require('node:os');
const {setTimeout: sleep} = require('node:timers/promises');
const {inspect, isDeepStrictEqual} = require('node:util');

const load = createRequire(`${process.env.PACKAGES}/`);

/** An empty collection of baerly-storage with an index of the field `status`, and the storage below it. */
async function baerly() {
  const {Db, MemoryStorage} = await import(`${process.env.PACKAGES}/node_modules/@gusto/baerly-storage/dist/index.js`);
  const storage = new MemoryStorage();
  const config = {collections: {rows: {indexes: [{name: 'by_status', on: 'status'}]}}};
  return {storage, rows: () => Db.create({storage, app: 'a', tenant: 't', config}).collection('rows')};
}

/** Runs `act` with a `Date.now` that only it moves. @template T @param {(move: (ms: number) => void) => T} act */
function withClock(act) {
  const real = Date.now;
  let now = real();
  Date.now = () => now;
  try {
    return act((ms) => { now += ms; });
  } finally {
    Date.now = real;
  }
}

/** @type {Record<string, () => Promise<{expected: unknown, got: unknown}>>} */
const BUGS = {
  async 'rxdb'() {
    const storage = load('rxdb/plugins/storage-memory').getRxStorageMemory();
    const db = await load('rxdb').createRxDatabase({name: 'db', storage, multiInstance: false});
    const properties = {id: {type: 'string', maxLength: 9}, value: {type: 'string'}};
    const {rows} = await db.addCollections({rows: {schema: {version: 0, primaryKey: 'id', type: 'object', properties}}});
    const read = async () => (await rows.findByIds(['a', 'a', 'b']).exec()).get('a').value;
    await rows.upsert({id: 'a', value: 'old'});
    await rows.upsert({id: 'b', value: 'other'});
    await read();
    await rows.upsert({id: 'a', value: 'new'});
    const got = await read();
    await db.close();
    return {expected: 'new', got};
  },
  async 'pouchdb-node'() {
    const folder = fs.mkdtempSync(`${os.tmpdir()}/pouchdb-`);
    const db = new (load('pouchdb-node'))(folder);
    await db.bulkDocs([{_id: 'a'}, {_id: '日'}]);
    const {rows} = await db.allDocs();
    await db.close();
    fs.rmSync(folder, {recursive: true});
    return {expected: ['a', '日'], got: rows.map((/** @type {{id: string}} */ row) => row.id)};
  },
  async 'sorted-btree'() {
    const tree = new (load('sorted-btree').default)([['a', 1], ['b', 2], ['c', 3]]);
    return {expected: [['a', 1]], got: tree.getRange('a', 'z', true, 1)};
  },
  async 'node-cache'() {
    const cache = new (load('node-cache'))();
    cache.set('__proto__', 'v');
    return {expected: ['v', ['__proto__']], got: [cache.get('__proto__'), cache.keys()]};
  },
  async 'memory-cache'() {
    const cache = load('memory-cache');
    withClock((move) => {
      cache.put('a', 'old', 1);
      move(2);
      cache.get('a');
      cache.put('a', 'new');
    });
    await sleep(5);
    return {expected: 'new', got: cache.get('a')};
  },
  async 'cacache'() {
    const cacache = load('cacache'), folder = fs.mkdtempSync(`${os.tmpdir()}/cacache-`);
    await cacache.put(folder, 'a', 'other');
    await cacache.put(folder, '__proto__', 'v');
    const {data} = await cacache.get(folder, '__proto__');  // which throws if the key was not stored
    const listed = Object.keys(await cacache.ls(folder)).sort();
    fs.rmSync(folder, {recursive: true});
    return {expected: ['v', ['__proto__', 'a']], got: [String(data), listed]};
  },
  async 'keyv'() {
    const keyv = new (load('keyv').Keyv)();
    await keyv.set('a', 'old', 1);
    await sleep(10);
    await Promise.all([keyv.getMany(['a']), keyv.set('a', 'new')]);
    return {expected: 'new', got: await keyv.get('a')};
  },
  async 'cacheable'() {
    const {Cacheable, Keyv} = load('cacheable');
    const store = new Map(), secondary = new Keyv({store});
    const cache = new Cacheable({secondary});
    await secondary.set('a', 'old');
    store.get = (key) => sleep(50, Map.prototype.get.call(store, key));  // a slow response
    await Promise.all([cache.get('a'), sleep(10).then(() => cache.set('a', 'new'))]);
    return {expected: 'new', got: await cache.get('a')};
  },
  async '@isaacs/ttlcache'() {
    const now = performance.now.bind(performance);
    performance.now = () => now() + 2 ** 32;  // 50 days of uptime
    const cache = new (load('@isaacs/ttlcache').TTLCache)();
    cache.set('long', 'v', {ttl: 60000}).set('short', 'v', {ttl: 10});
    await sleep(200);
    performance.now = now;
    return {expected: undefined, got: cache.get('short')};
  },
  async '@gusto/baerly-storage, index'() {
    const {storage, rows} = await baerly();
    await rows().insert({_id: 'a', status: 'open'});
    const remove = storage.delete.bind(storage);
    storage.delete = async (/** @type {unknown[]} */ ...request) => {  // a slow request, which another client's update overtakes
      storage.delete = remove;
      await rows().update('a', {status: 'open'});
      return remove(...request);
    };
    await rows().update('a', {status: 'closed'});
    const {status} = await rows().get('a');
    return {expected: {status, found: 1}, got: {status, found: (await rows().where({status}).all()).length}};
  },
  async '@gusto/baerly-storage, inserts that succeed'() {
    const {rows} = await baerly();
    await rows().insert({_id: 'other'});
    const inserts = await Promise.allSettled([1, 2].map((value) => rows().insert({_id: 'a', value})));
    return {expected: 1, got: inserts.filter(({status}) => status === 'fulfilled').length};
  },
  async '@gusto/baerly-storage, conditional updates that succeed'() {
    const {rows} = await baerly();
    await rows().insert({_id: 'a', value: 0});
    const [first, second] = await Promise.all([1, 2].map((value) => rows().where({value: 0}).update({value})));
    return {expected: 1, got: first.modified + second.modified};
  },
  async 'jackd'() {
    // This stands in for a beanstalkd whose responses to two calls arrive together.
    const server = net.createServer((socket) => socket.once('data', () => socket.end('RESERVED 1 3\r\njob\r\nINSERTED 2\r\n')));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const client = new (load('jackd'))();
    await client.connect({host: '127.0.0.1', port: /** @type {net.AddressInfo} */ (server.address()).port});
    const job = await Promise.race([client.reserve(), client.put('next')]);
    client.socket.destroy();
    server.close();
    return {expected: 'job', got: String(job.payload)};
  },
  async '@isaacs/ttlcache, keys'() {
    const cache = new (load('@isaacs/ttlcache').TTLCache)({ttl: 60000, updateAgeOnGet: true});
    cache.get('a');
    return {expected: [], got: [...cache.keys()]};
  },
  '@httpx/lru': async () => withClock((move) => {
    const cache = new (load('@httpx/lru').TimeLruCache)({maxSize: 100, defaultTTL: 60000});
    cache.set('b', 1);
    cache.set('a', 2);
    cache.get('b');
    move(63000);
    cache.get('b');
    cache.set('c', 3);
    cache.get('b');
    return {got: new Map(cache).get('c'), expected: cache.get('c')};
  }),
  'scuttlebutt': async () => withClock((move) => {
    const model = new (load('scuttlebutt/model'))();
    model.set('a', 1);
    move(-1);
    model.set('b', 2);
    return {expected: 2, got: model.get('b')};
  }),
  async '@automerge/automerge'() {
    const automerge = load('@automerge/automerge');
    /** @typedef {{k?: number}} Doc */
    const a = automerge.change(automerge.init('aa'), (/** @type {Doc} */ doc) => { doc.k = 1; });
    const c = automerge.change(automerge.init('cc'), (/** @type {Doc} */ doc) => { doc.k = 2; });
    const b = automerge.change(automerge.merge(automerge.init('bb'), c), (/** @type {Doc} */ doc) => { delete doc.k; });
    const merged = automerge.merge(c, automerge.merge(b, a));
    return {expected: automerge.load(automerge.save(merged)).k, got: merged.k};
  },
  async '@legendapp/state'() {
    const {ObservablePersistLocalStorageBase} = load('@legendapp/state/persist-plugins/local-storage');
    const disk = new Map();
    const plugin = new ObservablePersistLocalStorageBase({
      getItem: (/** @type {string} */ key) => disk.get(key) ?? null,
      setItem: disk.set.bind(disk),
      removeItem: disk.delete.bind(disk),
    });
    /** @type {object[]} */
    const server = [];
    const rows = load('@legendapp/state').observable(load('@legendapp/state/sync-plugins/crud').syncedCrud({
      list: () => sleep(200).then(() => [...server]),
      async create(/** @type {object} */ row) {
        server.push(row);
        return row;
      },
      persist: {name: 'rows', retrySync: true, plugin},
    }));
    rows.get();  // starts the first list
    await sleep(20);
    rows.a.set({id: 'a'});
    await sleep(800);
    return {expected: {client: {id: 'a'}, server: [{id: 'a'}]}, got: {client: rows.a.get(), server}};
  },
  async '@tanstack/db'() {
    /** @type {{id: string}[]} */
    const server = [];
    const rows = load('@tanstack/db').createCollection(load('@tanstack/query-db-collection').queryCollectionOptions({
      queryClient: new (load('@tanstack/query-core').QueryClient)({defaultOptions: {queries: {gcTime: Infinity}}}),
      queryKey: ['rows'],
      getKey: (/** @type {{id: string}} */ row) => row.id,
      startSync: true,
      queryFn: () => sleep(300, [...server]),
      async onInsert() {
        server.push({id: 'a'});
        await rows.utils.refetch();
        return {refetch: false};
      },
    }));
    rows.subscribeChanges(() => {});
    await sleep(30);  // the first load is on its way
    await rows.insert({id: 'a'}).isPersisted.promise;
    await sleep(1000);
    const got = rows.has('a');
    await rows.cleanup();
    return {expected: true, got};
  },
  async '@signaldb/sync'() {
    // Its CommonJS build does not start.
    const {SyncManager} = await import(`${process.env.PACKAGES}/node_modules/@signaldb/sync/dist/index.mjs`);
    const {Collection} = await import(`${process.env.PACKAGES}/node_modules/@signaldb/core/dist/index.mjs`);
    let server = [{id: 'a', value: 0}];
    const manager = new SyncManager({
      pull: async () => ({items: structuredClone(server)}),
      async push(/** @type {unknown} */ _, /** @type {{changes: {modified: typeof server}}} */ {changes}) {
        if (changes.modified.length > 0) server = changes.modified;
      },
    });
    const rows = new Collection();
    manager.addCollection(rows, {name: 'rows'});
    await manager.sync('rows');
    withClock((move) => {
      rows.updateOne({id: 'a'}, {$set: {value: 1}});
      move(-5000);
      rows.updateOne({id: 'a'}, {$set: {value: 2}});
    });
    await manager.sync('rows');
    await sleep(300);
    return {expected: 2, got: server[0].value};
  },
};

async function main() {
  for (const [name, show] of Object.entries(BUGS)) {
    const {expected, got} = await show();
    const reproduced = !isDeepStrictEqual(got, expected);
    console.log(reproduced ? `${name}: got ${inspect(got)}, expected ${inspect(expected)}` : `${name}: not reproduced`);
    if (!reproduced) process.exitCode = 1;
  }
}

main();
