// shared_reads.js [joins]: clients A and C share an instance, whose reads may join one that is under way.
'use strict';

const {serve} = require('../../libraries/node/api');

serve((env) => {
  const rows = new Map();
  const bucket = env.gated({get: (key) => rows.get(key), put: (key, value) => void rows.set(key, value)}, {reads: ['get']});
  const instances = [new Map(), new Map()].map((running) => ({
    put: (key, value) => bucket.put(key, value),
    get(key) {
      if (process.argv[2] !== 'joins') return bucket.get(key);
      if (!running.has(key)) running.set(key, bucket.get(key).finally(() => running.delete(key)));
      return running.get(key);
    },
  }));
  return {...instances[0], connect: (client) => instances[client.charCodeAt(0) % 2], contract: {consistency: 'linearizable'}};
}, {disposable: true, simulate: true});
