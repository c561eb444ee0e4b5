// Widely used stores with their whole API. The first argument names one; scripts/whole-api installs them.
'use strict';
const {createRequire} = require('node:module');
const {serve, fromLevel, fromMap} = require('../../libraries/node/api');

const load = createRequire(`${process.env.PACKAGES}/`);

/** @param {import('../../libraries/node/api').Range} range */
const lmdbRange = ({gt, gte, lt, lte, reverse, limit}) => (reverse
  ? {start: lte ?? lt, exclusiveStart: lt !== undefined, end: gte ?? gt, inclusiveEnd: gte !== undefined, reverse, limit}
  : {start: gte ?? gt, exclusiveStart: gt !== undefined, end: lte ?? lt, inclusiveEnd: lte !== undefined, limit});

/** @type {Record<string, Parameters<typeof serve>[0]>} */
const STORES = {
  'Map': () => fromMap(new Map(), {values: 'json', stores_null: true}),
  'memory-level': ({draw}) => fromLevel(new (load('memory-level').MemoryLevel)({
    storeEncoding: draw('storeEncoding', ['buffer', 'view', 'utf8']), valueEncoding: draw('valueEncoding', ['utf8', 'json'])})),
  'classic-level': ({folder, draw}) => fromLevel(new (load('classic-level').ClassicLevel)(folder, {
    blockSize: draw('blockSize', [4096, 64]), valueEncoding: draw('valueEncoding', ['utf8', 'json', 'buffer'])})),
  'lru-cache'({draw}) {
    const max = draw('max', [5000, 2, 5]);
    const cache = new (load('lru-cache').LRUCache)({max, ttlResolution: 0, ttlAutopurge: draw('ttlAutopurge', [false, true])});
    return {...fromMap(cache, {capacity: max, eviction: 'lru', values: 'json'}), get: {get: (key) => cache.get(key), peek: (key) => cache.peek(key)},
            putExpiring: (key, value, ttl) => cache.set(key, value, {ttl}), timeToLive: (key) => cache.getRemainingTTL(key),
            maintain: () => cache.purgeStale()};
  },
  'quick-lru': async ({draw}) => {
    const maxSize = draw('maxSize', [5000, 2, 5]);
    const cache = new (await import(load.resolve('quick-lru'))).default({maxSize});
    return {...fromMap(cache, {capacity: maxSize, values: 'json'}), putExpiring: (key, value, maxAge) => cache.set(key, value, {maxAge})};
  },
  'node-cache'({draw}) {
    const cache = new (load('node-cache'))({useClones: draw('useClones', [true, false])});
    return {put: (key, value) => cache.set(key, value), get: (key) => cache.get(key), has: (key) => cache.has(key),
            delete: (key) => cache.del(key), deleteMany: (keys) => cache.del(keys), take: (key) => cache.take(key), keys: () => cache.keys(),
            putMany: (pairs) => cache.mset(pairs.map(([key, val]) => ({key, val}))), clear: () => cache.flushAll(),
            putExpiring: (key, value, ms) => cache.set(key, value, ms / 1000), expire: (key, ms) => cache.ttl(key, ms / 1000),
            close: () => cache.close(), contract: {values: 'json'}};
  },
  'keyv'() {
    const keyv = new (load('keyv').Keyv)();
    return {put: (key, value) => keyv.set(key, value), get: (key) => keyv.get(key), has: (key) => keyv.has(key), clear: () => keyv.clear(),
            delete: (key) => keyv.delete(key), getMany: (keys) => keyv.getMany(keys), hasMany: (keys) => keyv.hasMany(keys),
            deleteMany: (keys) => keyv.deleteMany(keys), putMany: (pairs) => keyv.setMany(pairs.map(([key, value]) => ({key, value}))),
            putExpiring: (key, value, ms) => keyv.set(key, value, ms), entries: () => keyv.iterator(), contract: {values: 'json'}};
  },
  'lmdb'({folder, draw}) {
    const db = load('lmdb').open({path: folder, noSync: true, compression: draw('compression', [false, true])});
    return {put: (key, value) => db.put(key, value), get: (key) => db.get(key), has: (key) => db.doesExist(key), delete: (key) => db.remove(key),
            getMany: (keys) => db.getMany(keys), putIfAbsent: (key, value) => db.ifNoExists(key, () => db.put(key, value)),
            scan: (range) => db.getRange(lmdbRange(range)).map((/** @type {any} */ {key, value}) => [key, value]), size: () => db.getCount(),
            clear: () => db.clearAsync(), close: () => db.close(), contract: {values: 'json', persistent: true}};
  },
};

serve(STORES[process.argv[2]], {disposable: true, clock: ['lru-cache', 'quick-lru', 'node-cache', 'keyv'].includes(process.argv[2])});
