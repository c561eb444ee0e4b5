// The results of a store whose contract has stable_results.
'use strict';
const {AssertionError} = require('node:assert');

// A result is read again after each of the next few calls, and then at doubling ages.
const AGES = new Set([1, 2, 3, 4, 8, 16, 32, 64]);
const AGE_MAX = 64;
const TEXT_MAX = 80;

/** @param {string} text */
const brief = (text) => (text.length > TEXT_MAX ? `${text.slice(0, TEXT_MAX)}...` : text);

class KeptResults {
  /** @type {{method: string, read: () => unknown, was: string, age: number}[]} */
  #kept = [];

  /** @param {string} method @param {unknown} result as the protocol has it @param {() => unknown} read encodes it again */
  keep(method, result, read) {
    this.#kept.push({method, read, was: JSON.stringify(result), age: 0});
  }

  /** After each call. Returns an error if an earlier result has changed. */
  check() {
    while (this.#kept.length > 0 && this.#kept[0].age > AGE_MAX) this.#kept.shift();
    for (const one of this.#kept) {
      const now = AGES.has(one.age++) ? JSON.stringify(one.read()) : one.was;
      if (now === one.was) continue;
      this.#kept = [];
      return new AssertionError({message: `an earlier result of ${one.method} has changed from ${brief(one.was)} to ${brief(now)}`});
    }
    return undefined;
  }
}

module.exports = {KeptResults};
