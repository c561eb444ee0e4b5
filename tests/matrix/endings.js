// endings.js HOST ROW: a map behind three nodes, which does what ROW says once it has noticed a fault. See ending_rule_test.py.
'use strict';
const net = require('node:net');
const {nodes: addresses} = require('../../libraries/node');
const {serve, Rejected} = require('../../libraries/node/api');

const [host, row] = process.argv.slice(2);
const NODES = ['n1', 'n2', 'n3'], REPAIR_MS = 30_000, RECOVERY_MS = 180_000;
const lost = () => Object.assign(new Error('connection reset'), {code: 'ECONNRESET'});
let hangs = 0;

/** The verbs at `node`, around `rows`. `faultAt` returns the time of the first fault, if there was one. */
function verbsAt(node, rows, faultAt, reach = () => {}) {
  const guarded = (verb, work) => async (...given) => {
    await reach();
    if (faultAt() !== undefined) {
      if (node === 1 && (row === 'hang' || (row === 'hang-once' && hangs++ === 0))) await new Promise(() => {});
      if (node === 1 && verb === 'delete' && row === 'delete-hangs') await new Promise(() => {});
      if (node === 1 && verb === 'delete' && row === 'delete-fails') throw lost();
      if (row === 'shards' && node === given[0].charCodeAt(given[0].length - 1) % 2 && verb !== 'get') throw lost();
      if (row === 'follower' && node === 0 && verb !== 'get') throw host === 'network' ? new Rejected('a follower') : lost();
      const isRecovering = row === 'slow-recovery' && verb === 'delete' && Date.now() < faultAt() + RECOVERY_MS;
      if (row === verb || (row === 'client' && node === 1) || isRecovering) throw lost();
    }
    return work(...given);
  };
  return {put: guarded('put', (key, value) => void rows.set(key, value)), get: guarded('get', (key) => rows.get(key)),
          delete: guarded('delete', (key) => void rows.delete(key))};
}

const contract = {consistency: 'linearizable', keys: ['plain'], evicts: false};
const nodeOf = (client) => (client.charCodeAt(0) - 65) % 3;

function withConnections(env) {
  const rows = new Map();
  let faultAt;
  const notice = (error) => {
    faultAt ??= Date.now();
    if (error instanceof Error) throw lost();
  };
  const storage = host === 'storage' && env.gated({ping() {}}, {reads: ['ping']});
  const ping = (node) => new Promise((resolve, reject) => {
    const [ip, port] = addresses()[node].split(':');
    const link = net.connect(Number(port), ip, () => resolve(link.destroy())).on('error', reject);
  });
  const reach = {storage: () => storage.ping('a').catch(notice), cluster: (node) => ping(node).catch(notice)}[host];
  const at = (node) => verbsAt(node, rows, () => faultAt, () => reach?.(node));
  return {...at(0), connect: (client) => at(nodeOf(client)), ...(!reach && {cut: notice, heal() {}}), contract};
}

function onNetwork(env) {
  const rows = new Map();
  let faultAt;
  return env.nodes(3, (node) => {
    if (node.kept.hasStarted) faultAt ??= Date.now();
    node.kept.hasStarted = true;
    return verbsAt(node.id, rows, () => faultAt);
  }, contract);
}

/** Replicas that learn of each other's writes only when they repair, which with `no-repair` is never. */
function replicas(env) {
  let time = 0;
  const merge = (rows, told) => told.forEach((one, key) => rows.get(key)?.time >= one.time || rows.set(key, one));
  const at = (rows) => ({put: async (key, value) => void rows.set(key, {value, time: ++time}), get: async (key) => rows.get(key)?.value});
  const terms = {...contract, consistency: 'eventual'}, repairs = row === 'slow-repair';
  if (host === 'network') {
    return env.nodes(2, (node) => {
      const rows = node.kept.rows ??= new Map();
      node.onMessage((_, told) => merge(rows, told));
      node.every(REPAIR_MS, () => repairs && node.send(node.peers[0], rows));
      return at(rows);
    }, terms);
  }
  const sides = [new Map(), new Map()];
  const timer = setInterval(() => repairs && sides.forEach((rows, side) => merge(rows, sides[1 - side])), REPAIR_MS);
  return {...at(sides[0]), connect: (client) => at(sides[nodeOf(client) % 2]), close: () => clearInterval(timer), contract: terms};
}

serve(row.endsWith('repair') ? replicas : host === 'network' ? onNetwork : withConnections, {
  disposable: true, simulate: host === 'simulated' || host === 'storage',
  ...((host === 'real' || host === 'simulated') && !row.endsWith('repair') && {nodes: NODES, failover_ms: 20})});
