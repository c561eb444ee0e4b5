// expiring_store.js BUG: a store with expiry. With the bug `forgets`, `shortens` or `halves`, only an unclean restart changes a time to live.
// With `unsaved`, only the next write saves an `expire`.
'use strict';
const fs = require('node:fs');
const api = require('../../libraries/node/api.js');

const NEVER = 1e18;
const bug = process.argv[2];
const recovered = {forgets: () => NEVER, shortens: (until) => until - 7000, halves: (until) => (until + Date.now()) / 2}[bug] ??
  ((until) => until);

function sync(path) {
  const file = fs.openSync(path, 'r');
  try {
    fs.fsyncSync(file);
  } finally {
    fs.closeSync(file);
  }
}

api.serve(({folder, now}) => {
  const saved = fs.readdirSync(folder).includes('state') ? JSON.parse(fs.readFileSync(`${folder}/state`, 'utf8')) : {entries: []};
  const map = new Map(saved.entries.map(([key, {value, until}]) => [key, {value, until: saved.isClean ? until : recovered(until)}]));
  function save(isClean = false) {
    for (const [key, {until}] of map) if (until <= now()) map.delete(key);
    fs.writeFileSync(`${folder}/new`, JSON.stringify({isClean, entries: [...map]}));
    sync(`${folder}/new`);
    fs.renameSync(`${folder}/new`, `${folder}/state`);
    sync(folder);
  }
  function put(key, value, ms = NEVER) {
    map.set(key, {value, until: now() + ms});
    save();
  }
  function get(key) {
    if (map.get(key)?.until <= now()) save();
    return map.get(key)?.value;
  }
  function expire(key, ms) {
    if (get(key) === undefined) return;
    map.get(key).until = now() + ms;
    if (bug !== 'unsaved') save();
  }
  return {put, get, expire, putExpiring: put, close: () => save(true), contract: {evicts: false}};
}, {folder: true, clock: true});
