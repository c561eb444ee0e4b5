// Operations of one's own, with a model: a lock with a name. With the argument "racy", two callers can both get it.
'use strict';
const {serve} = require('../../libraries/node/api');

class Locks {
  /** @type {Map<string, string>} */
  owners = new Map();

  /** @param {string} name @param {string} owner */
  async tryLock(name, owner) {
    if (this.owners.has(name)) return false;
    if (process.argv[2] === 'racy') await null;
    this.owners.set(name, owner);
    return true;
  }

  /** @param {string} name @param {string} owner */
  async unlock(name, owner) {
    return this.owners.get(name) === owner && this.owners.delete(name);
  }
}

serve(() => {
  const locks = new Locks();
  return {
    model: () => new Map(),
    operations: {
      tryLock: {
        args: ['key', 'client'],
        run: (name, owner) => locks.tryLock(name, owner),
        model: (held, name, owner) => !held.has(name) && Boolean(held.set(name, owner)),
      },
      unlock: {
        args: ['key', 'client'],
        run: (name, owner) => locks.unlock(name, owner),
        model: (held, name, owner) => held.get(name) === owner && held.delete(name),
      },
    },
  };
}, {disposable: true});
