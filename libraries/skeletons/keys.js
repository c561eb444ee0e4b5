#!/usr/bin/env node
// An adapter for `causalcheck fuzz 'exec:node @name@_adapter.js'`. Let its methods talk to your store.
//
// An error means that nobody knows whether the call happened. Where it certainly did not, throw a
// causalcheck.Rejected, and where a read meets damaged data, a causalcheck.Undecodable.
// causalcheck.d.ts lists the other methods that a store may have.
'use strict';
const causalcheck = require('./causalcheck.js');

class Store {
  /** @type {Map<string, string>} */
  values = new Map();

  /** @param {string} key @param {string} value */
  async put(key, value) {
    this.values.set(key, value);
  }

  /** @param {string} key */
  async get(key) {
    return this.values.get(key);
  }

  /** @param {string} key */
  async delete(key) {
    this.values.delete(key);
  }

  // Add those that your store has. Each finds bugs that the others miss.
  // putIf(key, value, expected)    compare-and-set
  // getMany(keys)                  one value for each key
  // list(prefix)                   keys, or [key, value] pairs
  // transact(steps)                several gets, puts and deletes as one transaction
  // putExpiring(key, value, ms)    a put with a time to live
  // subscribe(key, handler)        calls handler(value) for each change of the key
  // reopen()                       closes the store cleanly and opens it again
  // maintain()                     compacts or vacuums
}

causalcheck.serve(new Store(), {scope: 'all'});  // causal order holds across keys
