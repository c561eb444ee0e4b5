// localstorage-memory.
'use strict';
const {serve} = require('../../libraries/node');
const storage = require('localstorage-memory');

serve({
  put: (key, value) => storage.setItem(key, value),
  get: (key) => storage.getItem(key),
  delete: (key) => storage.removeItem(key),
});
