// cache-manager with two tiers in memory, both large enough never to evict.
'use strict';
const {serve} = require('../../libraries/node');
const manager = require('cache-manager');
const {called} = require('./parts.js');

const tier = () => manager.caching({store: 'memory', max: 1000, ttl: 3600});
const cache = manager.multiCaching([tier(), tier()]);

serve({
  put: (key, value) => called(cache, 'set', key, value, {}),
  get: (key) => called(cache, 'get', key, {}),
  delete: (key) => called(cache, 'del', key, {}),
});
