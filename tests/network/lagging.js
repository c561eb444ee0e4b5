// lagging.js [BUG]: causal replicas with a hold-back queue, which repair their gaps by gossip.
// `releases-early`: when a gap fills, the later updates of that origin are applied without their causes.
// `drops-tombstones`: a delete is forgotten after three seconds.
'use strict';
const {serve} = require('../../libraries/node/api');
const bug = process.argv[2];

serve((env) => env.nodes(3, (node) => {
  const rows = new Map(), logs = [[], [], []];
  let held = [], time = 0;
  const clock = () => logs.map((log) => log.length);
  const isNext = (update) => update.clock[update.origin] === logs[update.origin].length;
  const hasCauses = (update) => update.clock.every((count, origin) => count <= logs[origin].length);
  function apply(update) {
    logs[update.origin].push(update);
    time = Math.max(time, Math.floor(update.time));
    if (rows.get(update.key)?.time > update.time) return;
    rows.set(update.key, update);
    if (bug === 'drops-tombstones' && update.value === undefined) node.after(3000, () => rows.get(update.key) === update && rows.delete(update.key));
  }
  function receive(update) {
    if (update.clock[update.origin] < logs[update.origin].length) return;
    if (!isNext(update) || !hasCauses(update)) return void held.push(update);
    for (let next = update; next; next = held.find((one) => isNext(one) && (hasCauses(one) || (bug === 'releases-early' && one.origin === update.origin)))) apply(next);
    held = held.filter((one) => one.clock[one.origin] >= logs[one.origin].length);
  }
  function write(key, value) {
    const update = {key, value, origin: node.id, clock: clock(), time: time + 1 + node.id / 4};
    apply(update);
    node.peers.forEach((peer) => node.send(peer, {update}));
  }
  node.every(500, () => node.peers.forEach((peer) => node.send(peer, {has: clock()})));
  node.onMessage((from, {update, has}) => (update ? receive(update) : logs[node.id].slice(has[node.id]).forEach((lacked) => node.send(from, {update: lacked}))));
  return {put: write, delete: (key) => write(key, undefined), get: (key) => rows.get(key)?.value};
}, {consistency: 'causal', restarts: false, tolerates: 0, keys: ['plain']}), {disposable: true});
