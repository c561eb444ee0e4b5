// last_writer.js LEVEL WORD...: three replicas of a last-writer-wins map. The words plant bugs, or choose legal habits.
'use strict';

const {serve, Rejected} = require('../../libraries/node/api');

function replica(node, is) {
  const {kept} = node, hasRestarted = Boolean(kept.rows), rows = kept.rows ??= new Map();
  kept.clock ??= 0;
  if (kept.undo) rows.set(...kept.undo);
  delete kept.undo;
  const isOut = () => hasRestarted && node.id === 2 && (is('never-rejoins') || (is('rejoins-late') && ticks < 100));
  const spread = (some = [...rows]) => node.peers.forEach((peer) => node.send(peer, some));
  let ticks = 0, wroteAt = 0, writes = 0, compactions = 0;
  node.onMessage((from, theirs) => theirs.forEach(([key, row]) => {
    kept.clock = Math.max(kept.clock, Math.floor(row.time));
    if (!(rows.get(key)?.time >= row.time)) rows.set(key, row);
  }));
  node.every(is('repairs-slowly') ? 20 : 200, () => {
    ++ticks;
    delete kept.undo;
    if (is('drops-tombstones')) rows.forEach((row, key) => node.monotonic() > row.deletedAt + (is('after-minutes') ? 150_000 : 5000) && rows.delete(key));
    if (is('repairs-slowly') ? ticks % 3000 !== 0 : is('gives-up') && ticks >= wroteAt + (is('after-minutes') ? 750 : 60)) return;
    spread([...rows].filter(([, row]) => !row.isSkipped));
  });
  if (is('sweeps')) node.every(900_000, () => is('sweeps-all') && rows.clear());
  const get = (key) => {
    if (isOut()) throw new Rejected('catching up');
    return rows.get(key)?.value;
  };
  const put = (key, value) => {
    if (isOut() || (is('fills') && kept.clock >= 100) || (is('rejects-long') && value?.length > 100)) throw new Rejected('no');
    if (is('throws-at-long') && value?.length > 100) throw new Error('too long');
    if (is('fails-late') && kept.clock >= 100) throw new Error('no snapshot');
    const time = Math.max(is('trusts-clock') ? 0 : kept.clock + 1, is('reads-clock') ? node.now() * 64 + (++writes % 64) : 0);
    const skipped = is('repairs-no-overwrites') && rows.has(key) && {isSkipped: true};
    rows.set(key, {value: is('trims') ? value?.trim() : value, time: (kept.clock = time) + node.id / 4, ...skipped});
    if (is('drops-tombstones') && value === undefined) rows.get(key).deletedAt = node.monotonic();
    wroteAt = ticks;
    if (!is('spreads-late')) spread();
  };
  return {
    get, put,
    delete(key) {
      if (is('dead-delete') && hasRestarted) throw new Error('the log of tombstones is closed');
      if (is('saves-deletes-late') && rows.has(key)) kept.undo = [key, rows.get(key)];
      if (!is('idle-delete')) put(key, undefined);
    },
    ...(is('compacts') && {maintain() { if (++compactions === 12 && kept.clock < 40 && is('compacts-all')) rows.clear(); }}),
  };
}

module.exports = {replica};

if (require.main === module) {
  const [consistency, ...words] = process.argv.slice(2);
  serve((env) => env.nodes(3, (node) => replica(node, (word) => words.includes(word)), {consistency}), {disposable: true, strict: true});
}
