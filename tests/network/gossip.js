// The nodes of the conformance test. Each language has the same ones: they use all that a node gets, and promise nothing.
'use strict';

const {serve, Rejected} = require('../../libraries/node/api');

const HAS_DISK = process.env.GOSSIP_DISK === '1', IS_WATCHED = process.env.GOSSIP_WATCH === '1';

serve((env) => env.nodes(3, (node) => {
  const {kept} = node, waiting = new Map();
  const sendToPeers = (kind, number, text) => node.peers.forEach((peer) => node.send(peer, {kind, number, text}));
  kept.starts = (kept.starts ?? 0) + 1;
  kept.log ??= [];
  kept.counter ??= 0;
  const save = () => HAS_DISK && node.syncNow();
  save();
  let cancel = node.after(30, () => sendToPeers('late', kept.starts, ''));
  node.every(17, () => {
    const top = Math.floor(node.random() * 16);  // the highest four bits
    if (top < 6) node.send(top % 3, {kind: 'tick', number: (node.now() + node.monotonic()) % 1000, text: ''});
  });
  node.onConnect((peer) => node.send(peer, {kind: 'hello', number: kept.log.length, text: ''}));
  node.onMessage((from, {kind, number, text}) => {
    if (kind === 'write') {
      node.send(from, {kind: 'ack', number, text: ''});
      kept.log.push(text);
      save();
    } else if (kind === 'ack') {
      waiting.get(number)?.();
      waiting.delete(number);
    } else if (kind === 'tick' && number % 2 === 0) {
      cancel();
      cancel = node.after(5 + number % 20, () => sendToPeers('late', kept.starts, ''));
    } else if (kind === 'storm') {
      sendToPeers(kind, number, text);
    } else if (kind === 'fail') {
      throw new Error('told to fail');
    }
  });
  const put = (key, value) => {
    if (key === 'storm' || key === 'fail') return sendToPeers(key, 0, '');
    if (key === `n${node.id}`) throw new Rejected('not here');
    const number = 100 * kept.starts + kept.log.length;
    sendToPeers('write', number, value);
    kept.log.push(value);
    save();
    return new Promise((resolve) => waiting.set(number, resolve));
  };
  const get = () => kept.log.join(',');
  const poke = (n) => {
    kept.counter += n + 1;
    node.sometimes('pokes itself', n === node.id);
    if (node.buggify('parts')) {
      node.sync('log', () => void (kept.counter += 100));
      node.syncNow('counter');
      return;
    }
    node.sync(() => void (kept.counter += 100));
    if (n === 0) node.syncNow();
  };
  const watched = () => ({role: kept.counter % 2 ? 'Leader' : 'Follower', vote: kept.starts % 2 ? null : 1, lastIndex: kept.log.length});
  const maintain = HAS_DISK ? {poke} : undefined;
  // A session token is the ids of the nodes that the client has been at.
  const connect = (client, token = '') => ({put, maintain, get: (key) => (key === 'token' ? token : get()), close: () => token + node.id});
  return {put, get, maintain, connect, state: IS_WATCHED ? watched : HAS_DISK ? () => kept.counter : undefined};
}, {consistency: 'eventual', ...(HAS_DISK && {kept_needs_sync: true, takes_node: ['poke'], invariant: () => true})}), {disposable: true});
