// unstorage with the driver that the argument names. The raw calls are the ones that do not parse a value. Version 2
// writes files atomically on request, and older ones ignore that option.
'use strict';
const {serve} = require('../../libraries/node');
const {folder} = require('./parts.js');

const load = (name) => import(require.resolve(name));

Promise.all([load('unstorage'), load(`unstorage/drivers/${process.argv[2]}`)]).then(([{createStorage}, driver]) => {
  const storage = createStorage({driver: driver.default({base: folder(), atomic: true})});
  serve({
    put: (key, value) => storage.setItemRaw(key, value),
    get: (key) => storage.getItemRaw(key),
    delete: (key) => storage.removeItem(key),
  });
});
