// A Map that ignores a delete while it has three keys or more. With `fast-check` as its argument, that library tests it.
'use strict';

function open() {
  const map = new Map();
  return {
    put: (key, value) => map.set(key, value),
    get: (key) => map.get(key),
    delete: (key) => map.size < 3 && map.delete(key),
  };
}

function withFastCheck() {
  const fc = require('fast-check');
  const call = fc.tuple(fc.constantFrom('put', 'get', 'delete'), fc.constantFrom('a', 'b', 'c', 'd'), fc.string());
  fc.assert(fc.property(fc.array(call, {size: 'medium'}), (calls) => {
    const store = open(), model = new Map();
    return calls.every(([method, key, value]) => {
      if (method === 'get') return store.get(key) === model.get(key);
      store[method](key, value);
      model[method === 'put' ? 'set' : 'delete'](key, value);
      return true;
    });
  }), {numRuns: 10_000});
}

if (process.argv[2] === 'fast-check') withFastCheck();
else require('../../libraries/node').serve(open);
