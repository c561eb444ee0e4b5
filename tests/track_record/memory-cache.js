// memory-cache.
'use strict';
const {serve} = require('../../libraries/node');
const cache = require('memory-cache');

serve({
  put: (key, value) => cache.put(key, value),
  putExpiring: (key, value, ms) => cache.put(key, value, ms),
  get: (key) => cache.get(key),
  delete: (key) => cache.del(key),
});
