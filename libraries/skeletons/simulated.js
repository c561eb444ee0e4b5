#!/usr/bin/env node
// An adapter for `causalcheck fuzz 'exec:node @name@_adapter.js' --faults heavy`, under deterministic simulation.
//
// Require simulation.js before your own code: it makes timers, clocks and random numbers virtual.
// simulation.d.ts describes `gated` and SimulatedS3, and causalcheck.d.ts the other methods that a store may have.
'use strict';
const {simulate, gated} = require('../node/simulation.js');

// Replace this class with your own code. An error means that nobody knows whether the call happened.
class Store {
  /** @param {{get(key: string): Promise<string | undefined>, set(key: string, value: string): unknown, delete(key: string): unknown}} table */
  constructor(table) {
    this.table = table;
  }

  /** @param {string} key @param {string} value */
  async put(key, value) {
    await this.table.set(key, value);
  }

  /** @param {string} key */
  async get(key) {
    return this.table.get(key);
  }

  /** @param {string} key */
  async delete(key) {
    await this.table.delete(key);
  }
}

// The function is called for each run. Put `gated` around what your code calls: the schedule orders those calls, and
// faults strike them.
simulate(() => new Store(gated(new Map(), {reads: ['get'], writes: ['set', 'delete']})));
