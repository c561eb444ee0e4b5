// node-json-db in a file, saved at every write.
'use strict';
const {serve} = require('../../libraries/node');
const path = require('node:path');
const {Config, JsonDB} = require('node-json-db');
const {folder} = require('./parts.js');

const config = new Config(path.join(folder(), 'data'));
let db = new JsonDB(config);

serve({
  put: (key, value) => db.push(`/${key}`, value),
  get: async (key) => (await db.getData('/'))[key],
  delete: (key) => db.delete(`/${key}`),
  reopen: () => (db = new JsonDB(config)),
});
