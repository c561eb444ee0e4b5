// LokiJS in memory, with a unique index on the key, or with the argument `binary` with an ordinary one.
'use strict';
const {serve} = require('../../libraries/node');
const Loki = require('lokijs');

const isUnique = process.argv[2] !== 'binary';
const rows = new Loki('unused').addCollection('rows', isUnique ? {unique: ['key']} : {indices: ['key']});
const find = (key) => (isUnique ? rows.by('key', key) : rows.findOne({key}));

serve({
  put(key, value) {
    const row = find(key);
    return row ? rows.update({...row, value}) : rows.insert({key, value});
  },
  get: (key) => find(key)?.value,
  delete: (key) => (rows.findAndRemove ? rows.findAndRemove({key}) : rows.removeWhere({key})),
});
