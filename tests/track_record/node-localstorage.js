// node-localstorage in a folder.
'use strict';
const {serve} = require('../../libraries/node');
const {LocalStorage} = require('node-localstorage');
const {folder} = require('./parts.js');

const storage = new LocalStorage(folder(), 2 ** 30);

serve({
  put: (key, value) => storage.setItem(key, value),
  get: (key) => storage.getItem(key),
  delete: (key) => storage.removeItem(key),
  list: () => Array.from({length: storage.length}, (_, i) => storage.key(i)),
});
