// lru-cache, large enough never to evict. The argument `sized` sets a limit for each entry that no value reaches.
'use strict';
const {serve} = require('../../libraries/node');
const LRU = require('lru-cache');

const sized = {maxEntrySize: 2 ** 24, sizeCalculation: (value) => value.length + 1};
const cache = new LRU({max: 1000, ...(process.argv[2] === 'sized' ? sized : {})});

serve({
  put: (key, value) => cache.set(key, value),
  get: (key) => cache.get(key),
  delete: (key) => cache.delete(key),
});
