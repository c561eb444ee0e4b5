// quick-lru, small enough to evict.
'use strict';
const {serve} = require('../../libraries/node');
const QuickLRU = require('quick-lru');

const cache = new QuickLRU({maxSize: 10});

serve({
  put: (key, value) => cache.set(key, value),
  get: (key) => cache.get(key),
  delete: (key) => cache.delete(key),
  list: () => cache,
}, {keeps: 'cache'});
