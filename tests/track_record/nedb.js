// NeDB over a model of the page cache: a crash leaves of a file what it held at its last fsync. NeDB syncs only when
// it compacts, so every write is followed by a compaction.
'use strict';
const {serve} = require('../../libraries/node');
const fs = require('node:fs');
const path = require('node:path');
const util = require('node:util');
const {called, folder, inTurn} = require('./parts.js');

const durable = new Map();  // by inode
fs.fsync = (descriptor, done) => {
  const file = fs.fstatSync(descriptor);
  if (file.isFile()) durable.set(file.ino, fs.readFileSync(`/proc/self/fd/${descriptor}`));
  setImmediate(done);
};

// These versions of NeDB call two functions that Node.js has since removed.
Object.assign(util, {isDate: util.types.isDate, isRegExp: util.types.isRegExp});
const Datastore = require('nedb');
const filename = path.join(folder(), 'data');
let db = new Datastore({filename, autoload: true});
const compact = () => called(db.persistence, 'persistCachedDatabase');

serve(inTurn({
  put: (key, value) => called(db, 'update', {_id: key}, {_id: key, value}, {upsert: true}).then(compact),
  get: async (key) => (await called(db, 'findOne', {_id: key}))?.value,
  delete: (key) => called(db, 'remove', {_id: key}, {}).then(compact),
  crash() {},
  restart() {
    fs.writeFileSync(filename, durable.get(fs.statSync(filename).ino) ?? '');
    db = new Datastore({filename});
    return called(db, 'loadDatabase');
  },
}));
