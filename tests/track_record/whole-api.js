// Packages with their whole API, for `scripts/track-record --whole-api`. The first argument names one.
'use strict';
const {promisify} = require('node:util');
const {serve, fromMap} = require('../../libraries/node/api');

const capacityOf = (draw) => draw('capacity', [5000, 2, 5]);
const INDEX = {min: -4, max: 4};

/** Operations that call the methods of `store` with these names, and are compared with those of a reference. */
function operationsOf(store, argsOf) {
  return Object.fromEntries(Object.entries(argsOf).map(([name, args]) => [name, {args, run: (...given) => store[name](...given)}]));
}

const STORES = {
  'tiny-lru'({draw}) {
    const capacity = capacityOf(draw);
    const cache = require('tiny-lru')(capacity);
    return {put: (key, value) => cache.set(key, value), get: (key) => cache.get(key), delete: (key) => cache.remove(key),
            size: () => cache.length, contract: {capacity}};
  },
  'lru_map'({draw}) {
    const capacity = capacityOf(draw);
    const cache = new (require('lru_map').LRUMap)(capacity);
    return {...fromMap(cache, {capacity}), get: {get: (key) => cache.get(key), find: (key) => cache.find(key)}, take: (key) => cache.delete(key)};
  },
  async 'memdown'({name}) {
    const db = require('memdown')(name);
    const call = (object, method, ...args) => promisify(object[method]).call(object, ...args);
    const text = (value) => (value === undefined ? value : String(value));
    await call(db, 'open');
    return {
      put: (key, value) => call(db, 'put', key, value),
      get: (key) => call(db, 'get', key).then(text, (error) => (/NotFound/.test(error.message) ? undefined : Promise.reject(error))),
      delete: (key) => call(db, 'del', key),
      batch: (steps) => call(db, 'batch', steps.map(({op, key, value}) => ({type: op === 'put' ? 'put' : 'del', key, value}))),
      async *scan({gte, lte, reverse = false, limit = -1}) {
        const iterator = db.iterator({start: reverse ? lte : gte, end: reverse ? gte : lte, reverse, limit});
        const next = () => new Promise((resolve, reject) => iterator.next((error, ...pair) => (error ? reject(error) : resolve(pair))));
        for (let pair = await next(); pair[0] !== undefined; pair = await next()) yield pair.map(text);
        await call(iterator, 'end');
      },
      contract: {ranges: ['gte', 'lte', 'reverse', 'limit']},
    };
  },
  'sorted-btree'({draw}) {
    const tree = new (require('sorted-btree').default)(undefined, undefined, draw('maxNodeSize', [32, 4]));
    return {...fromMap(tree, {keys: 'number', sorted: true}), remove: (key) => tree.delete(key), putMany: (pairs) => tree.setPairs(pairs),
            putIfAbsent: (key, value) => tree.setIfNotPresent(key, value), deleteMany: (keys) => tree.deleteKeys(keys)};
  },
  '@cacheable/node-cache'({draw}) {
    const cache = new (require('@cacheable/node-cache').NodeCache)({useClones: draw('useClones', [true, false])});
    return {put: (key, value) => cache.set(key, value), get: (key) => cache.get(key), has: (key) => cache.has(key),
            delete: (key) => cache.del(key), deleteMany: (keys) => cache.mdel(keys), take: (key) => cache.take(key), keys: () => cache.keys(),
            putMany: (pairs) => cache.mset(pairs.map(([key, value]) => ({key, value}))), clear: () => cache.flushAll(),
            putExpiring: (key, value, ms) => cache.set(key, value, ms / 1000), expire: (key, ms) => cache.ttl(key, ms / 1000),
            close: () => cache.close()};
  },
  'memory-cache'() {
    const cache = require('memory-cache');
    cache.clear();
    return {put: (key, value) => cache.put(key, value), get: (key) => cache.get(key), delete: (key) => cache.del(key),
            putExpiring: (key, value, ms) => cache.put(key, value, ms), size: () => cache.size(), keys: () => cache.keys(),
            clear: () => cache.clear()};
  },
  'lru-cache'({draw}) {
    const capacity = capacityOf(draw);
    const limit = draw('limit', ['max', 'maxSize']) === 'max' ? {} : {maxSize: capacity, sizeCalculation: () => 1};
    const cache = new (require('lru-cache'))({max: 5000, ...(limit.maxSize ? limit : {max: capacity}), ttlResolution: 0});
    return {...fromMap(cache, {capacity}), get: {get: (key) => cache.get(key), peek: (key) => cache.peek(key)},
            putExpiring: (key, value, ttl) => cache.set(key, value, {ttl}), maintain: () => cache.purgeStale()};
  },
  'ioredis-mock'() {
    const redis = new (require('ioredis-mock'))();
    return {
      put: (key, value) => redis.set(key, value), get: (key) => redis.get(key), delete: (key) => redis.del(key),
      operations: {
        getset: {args: ['key', 'value'], run: (key, value) => redis.getset(key, value),
                 model: (map, key, value) => [map.get(key) ?? null, map.set(key, value)][0]},
        setnx: {args: ['key', 'value'], run: (key, value) => redis.setnx(key, value),
                model: (map, key, value) => Number(!map.has(key) && Boolean(map.set(key, value)))},
        exists: {args: ['key'], run: (key) => redis.exists(key), model: (map, key) => Number(map.has(key))},
      },
    };
  },
  'deque'() {
    const deque = new (require('@datastructures-js/deque').Deque)();
    const push = (end) => ({args: ['value'], run: (value) => void deque[`push${end}`](value),
                            model: (items, value) => void items[end === 'Front' ? 'unshift' : 'push'](value)});
    const read = (name, model) => ({run: () => deque[name](), model: (items) => model(items) ?? null});
    return {
      model: () => [],
      operations: {pushFront: push('Front'), pushBack: push('Back'), popFront: read('popFront', (items) => items.shift()),
                   popBack: read('popBack', (items) => items.pop()), front: read('front', (items) => items[0]),
                   back: read('back', (items) => items.at(-1)), size: read('size', (items) => items.length),
                   toArray: read('toArray', (items) => [...items])},
    };
  },
  'denque'() {
    const queue = new (require('denque'))();
    const reference = () => Object.assign([], {
      peekAt(index) { return this.at(index); },
      toArray() { return [...this]; },
      remove(index, count) { return this.at(index) === undefined ? undefined : [...this.splice(index, count)]; },
    });
    return {reference, operations: operationsOf(queue, {push: ['value'], unshift: ['value'], pop: [], shift: [], peekAt: [INDEX],
                                                        toArray: [], remove: [INDEX, {min: 1, max: 4}]})};
  },
};

serve(STORES[process.argv[2]], {disposable: true, clock: ['@cacheable/node-cache', 'memory-cache', 'lru-cache'].includes(process.argv[2])});
