// async-disk-cache in a folder.
'use strict';
const {serve} = require('../../libraries/node');
const Cache = require('async-disk-cache');
const {folder} = require('./parts.js');

const cache = new Cache('data', {location: folder()});

serve({
  put: (key, value) => cache.set(key, value),
  get: async (key) => (await cache.get(key)).value,
  delete: (key) => cache.remove(key),
});
