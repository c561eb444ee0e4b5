#!/usr/bin/env node
// An adapter for `causalcheck fuzz 'exec:node @name@_adapter.js'`. Let its methods talk to your store.
//
// An error means that nobody knows whether the call happened. Where it certainly did not, throw a
// causalcheck.Rejected. causalcheck.d.ts lists the other methods that a store may have.
'use strict';
const causalcheck = require('./causalcheck.js');

class Store {
  /** @type {Map<string, string[]>} */
  logs = new Map();

  /**
   * Returns the place of the message in its topic, counted from 0.
   * @param {string} topic @param {string} message
   */
  async commit(topic, message) {
    const log = this.logs.get(topic) ?? [];
    this.logs.set(topic, log);
    return log.push(message) - 1;
  }

  /** @param {string} topic */
  async read(topic) {
    return this.logs.get(topic) ?? [];
  }

  // Add those that your store has. If commit cannot return a place, declare slots: 'none' below.
  // subscribe(topic, handler)    calls handler(message) for every message, from the first one on
  // reopen()                     closes the store cleanly and opens it again
  // maintain()                   compacts or vacuums
}

causalcheck.serve(new Store(), {retries: 'none'});  // no message enters a log twice
