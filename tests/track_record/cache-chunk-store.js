// cache-chunk-store over memory-chunk-store. A key is a store of one chunk. Chunks have one length, so a chunk holds
// the number of a value. Calls are made in turn, because the newest version still has a race between get and put.
'use strict';
const {serve} = require('../../libraries/node');
const Cache = require('cache-chunk-store');
const Memory = require('memory-chunk-store');
const {called, inTurn} = require('./parts.js');

const keys = new Map();

function of(key) {
  if (!keys.has(key)) keys.set(key, {chunks: new Cache(new Memory(4)), values: []});
  return keys.get(key);
}

serve(inTurn({
  put(key, value) {
    const chunk = Buffer.alloc(4);
    chunk.writeUInt32BE(of(key).values.push(value) - 1);
    return called(of(key).chunks, 'put', 0, chunk);
  },
  async get(key) {
    try {
      return of(key).values[(await called(of(key).chunks, 'get', 0)).readUInt32BE()];
    } catch (error) {
      if (!error.notFound) throw error;
    }
  },
  delete: (key) => keys.delete(key),
}));
