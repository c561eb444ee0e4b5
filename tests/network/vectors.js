// vectors.js [BUG]: causal replicas with version vectors. One that lacks many writes gets a snapshot. See endings_test.py.
'use strict';

const {serve} = require('../../libraries/node/api');

const bug = process.argv[2];

serve((env) => env.nodes(3, (node) => {
  const rows = new Map(), log = [];
  let applied = [0, 0, 0], waiting = [], clock = 0;
  const isNew = (write, vector) => write.number > vector[write.origin];
  const merge = (write) => write.time > (rows.get(write.key)?.time ?? 0) && rows.set(write.key, write);
  const skipsCauses = (write) => bug === 'no-causes' || (bug === 'deletes-lack-causes' && write.value === undefined);
  const isReady = (write) => write.number === applied[write.origin] + 1 &&
    (skipsCauses(write) || write.causes.every((count, origin) => applied[origin] >= count));
  const take = (writes) => {
    waiting = [...waiting, ...writes].filter((write) => isNew(write, applied));
    for (let write; (write = waiting.find(isReady));) {
      merge(write);
      log.push(write);
      applied[write.origin] = write.number;
      clock = Math.max(clock, Math.floor(write.time));
    }
  };
  node.onMessage((from, {writes = [], has, snapshot}) => {
    if (snapshot) {
      snapshot.rows.forEach(merge);
      applied = applied.map((count, origin) => Math.max(count, snapshot.applied[origin]));
      if (bug !== 'snapshot-lacks-clock') clock = Math.max(clock, snapshot.clock);
    }
    take(writes);
    const lacks = has ? applied.reduce((sum, count, origin) => sum + Math.max(0, count - has[origin]), 0) : 0;
    const logged = lacks > 0 ? log.filter((write) => isNew(write, has)) : [];
    if (lacks > 6 || logged.length < lacks) node.send(from, {snapshot: {rows: [...rows.values()], applied: [...applied], clock}});
    else if (lacks > 0) node.send(from, {writes: logged});
  });
  node.every(100, () => node.peers.forEach((peer) => node.send(peer, {has: [...applied]})));
  const put = (key, value) => {
    const writes = [{key, value, origin: node.id, number: applied[node.id] + 1, causes: [...applied], time: clock + 1 + node.id / 4}];
    take(writes);
    node.peers.forEach((peer) => node.send(peer, {writes}));
  };
  return {put, get: (key) => rows.get(key)?.value, delete: (key) => put(key, undefined)};
}, {consistency: 'causal', restarts: false}), {disposable: true});
