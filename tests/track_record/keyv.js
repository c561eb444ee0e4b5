// Keyv over a Map with a getMany, as its server stores have, or with the argument `sql` over a model of its SQL stores,
// in which each statement takes a millisecond and a delete is two statements. Calls are made in turn: in every version,
// a get that removes an expired value races with a put.
'use strict';
const {serve} = require('../../libraries/node');
const {setTimeout: sleep} = require('node:timers/promises');
const exported = require('keyv');
const {inTurn} = require('./parts.js');

const Keyv = exported.default ?? exported;
const rows = Object.assign(new Map(), {getMany: async (keys) => keys.map((key) => rows.get(key))});
const sql = {
  get: (key) => sleep(1).then(() => rows.get(key)),
  set: (key, value) => sleep(1).then(() => rows.set(key, value)),
  delete: async (key) => (await sql.get(key)) !== undefined && sleep(1).then(() => rows.delete(key)),
  clear: () => sleep(1).then(() => rows.clear()),
};
const isSql = process.argv[2] === 'sql';
const keyv = new Keyv({store: isSql ? sql : rows});

serve(inTurn({
  put: (key, value) => keyv.set(key, value),
  putExpiring: (key, value, ms) => keyv.set(key, value, ms),
  get: (key) => keyv.get(key),
  delete: (key) => keyv.delete(key),
  ...(isSql ? {} : {getMany: (keys) => keyv.get(keys)}),
}));
