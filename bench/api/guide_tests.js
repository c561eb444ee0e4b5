// Tests as the guide writes them, with the calls that fast_check.js makes. STORE chooses one.
'use strict';
const {createRequire} = require('node:module');
const {test} = require('../../libraries/node/node-test');

if (process.env.STORE === 'Map') {
  test('Map', () => {
    const map = new Map();
    return {put: (key, value) => map.set(key, value), get: (key) => map.get(key), delete: (key) => map.delete(key)};
  }, {disposable: true, strict: true});
} else {
  const {ClassicLevel} = createRequire(`${process.env.PACKAGES}/`)('classic-level');
  test('classic-level', async ({folder}) => {
    const db = new ClassicLevel(folder);
    await db.open();
    return {put: (key, value) => db.put(key, value), get: (key) => db.get(key), delete: (key) => db.del(key), close: () => db.close()};
  }, {folder: true, strict: true, faults: 'none'});
}
