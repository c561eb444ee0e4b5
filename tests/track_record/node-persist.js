// node-persist, with a file for each key.
'use strict';
const {serve} = require('../../libraries/node');
const persist = require('node-persist');
const {folder} = require('./parts.js');

serve(async () => {
  const storage = persist.create({dir: folder(), expiredInterval: 0});
  await storage.init();
  return {
    put: (key, value) => storage.setItem(key, value),
    get: (key) => storage.getItem(key),
    delete: (key) => storage.removeItem(key),
  };
});
