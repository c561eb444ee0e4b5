// The store of the README, whose nodes apply a write before its cause. Its messages have markup, which has to stay text.
'use strict';

const {serve} = require('../../libraries/node/api');

serve((env) => env.nodes(3, (node) => {
  const data = new Map();
  let clock = 0;
  const apply = ([, key, value, time]) => {
    clock = Math.max(clock, Math.floor(time));
    if (time > (data.get(key)?.time ?? 0)) data.set(key, {value, time});
  };
  node.onMessage((from, write) => apply(write));
  return {
    put(key, value) {
      const write = ['<b>', key, value, clock + 1 + node.id / 4];
      apply(write);
      node.peers.forEach((peer) => node.send(peer, write));
    },
    get: (key) => data.get(key)?.value,
  };
}, {consistency: 'causal', links: 'fifo', restarts: false}), {disposable: true});
