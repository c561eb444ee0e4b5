// @isaacs/ttlcache, where a get renews a value. It has no `list`, because the fixed version still lists a key that a get missed.
'use strict';
const {serve} = require('../../libraries/node');
const {TTLCache} = require('@isaacs/ttlcache');

const cache = new TTLCache({ttl: 3_600_000, updateAgeOnGet: true});

serve({
  put: (key, value) => cache.set(key, value),
  get: (key) => cache.get(key),
  delete: (key) => cache.delete(key),
});
