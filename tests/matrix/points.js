// points.js HOST: a map whose puts can fail. With BUG=1 the value of a rejected put stays. See points_test.py.
'use strict';
const fs = require('node:fs');
const {serve, Rejected} = require('../../libraries/node/api');

const host = process.argv[2];

function verbs(points, rows, save = () => {}) {
  return {
    async put(key, value) {
      points.sometimes('overwrites', rows.has(key));
      points.sometimes('overflows', rows.size > Number(process.env.ROOM ?? 0));
      const fails = points.buggify(process.env.POINT ?? 'write fails');
      if (!fails || process.env.BUG) rows.set(key, value);
      if (fails) throw new Rejected('the disk is full');
      save();
    },
    get: async (key) => (process.env.STALE ? 'stale' : rows.get(key)),
    contract: {consistency: 'linearizable', keys: ['plain'], evicts: false, points: process.env.LISTED?.split(',')},
  };
}

function inFolder(env) {
  const file = `${env.folder}/rows`, rows = new Map(fs.existsSync(file) ? JSON.parse(fs.readFileSync(file)) : []);
  return verbs(env, rows, () => {
    fs.writeFileSync(`${file}.new`, JSON.stringify([...rows]));
    fs.renameSync(`${file}.new`, file);
  });
}

const HOSTS = {
  table: (env) => verbs(env, new Map()),
  connect: (env, rows = new Map()) => ({...verbs(env, rows), connect: () => verbs(env, rows)}),
  folder: inFolder,
  simulated: (env) => verbs(env, new Map()),
  network: (env, rows = new Map()) => env.nodes(3, (node) => verbs(node, rows)),
};
serve(HOSTS[host], {disposable: true, folder: host === 'folder', simulate: host === 'simulated'});
