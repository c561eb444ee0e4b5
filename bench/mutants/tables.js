// The two npm stores as tables of verbs. Both tools make their calls through these. MUTANT names the store's source file.
'use strict';

/** @typedef {<T>(name: string, choices: readonly T[]) => T} Draw */

const source = require(String(process.env.MUTANT));

/** @type {Record<string, (draw: Draw) => any>} */
const TABLES = {
  'sorted-btree'(draw) {
    const tree = new source.default(undefined, undefined, draw('nodeSize', [32, 4, 7]));
    /** @type {import('../../libraries/node/api').Verbs} */
    const table = {
      put: (key, value) => tree.set(key, value),
      get: (key) => tree.get(key),
      has: (key) => tree.has(key),
      delete: (key) => tree.delete(key),
      remove: (key) => tree.delete(key),
      putIfAbsent: (key, value) => tree.setIfNotPresent(key, value),
      size: () => tree.size,
      entries: () => tree.entries(),
      scan: ({gte = '', lt = '\uffff'}) => tree.getRange(gte, lt, false),
      deleteRange: ({gte = '', lt = '\uffff'}) => tree.deleteRange(gte, lt, false),
      clear: () => tree.clear(),
      invariant: () => tree.checkValid(),
      snapshot() {
        const copy = tree.clone();
        return {get: (key) => copy.get(key), entries: () => copy.toArray()};
      },
      contract: {sorted: true, ranges: ['gte', 'lt'], evicts: false},
    };
    return table;
  },
  'lru-cache'(draw) {
    const max = draw('max', [5, 1, 2, 20]), cache = new source.LRUCache({max});
    /** @type {import('../../libraries/node/api').Verbs} */
    const table = {
      put: (key, value) => cache.set(key, value),
      get: {get: (key) => cache.get(key), peek: (key) => cache.peek(key)},
      has: (key) => cache.has(key),
      delete: (key) => cache.delete(key),
      remove: (key) => cache.delete(key),
      size: () => cache.size,
      keys: {newest: () => cache.keys(), oldest: () => cache.rkeys()},
      clear: () => cache.clear(),
      contract: {capacity: max, eviction: 'lru'},
    };
    return table;
  },
};

module.exports = TABLES;
if (require.main === module) require('../../libraries/node/api').serve(({draw}) => TABLES[process.argv[2]](draw), {disposable: true});
