// Arguments and results of the whole API, as the exec protocol has them.
'use strict';

/** An adapter's mistake, for which the store is not blamed. */
class AdapterError extends Error {}

const UNDEFINED = {$: 'undefined'};
const DEPTH_MAX = 32;
const ITEMS_MAX = 1000000;

/** @param {any} value @returns {any} `value` with each {$bytes} as a Buffer */
function withBytes(value) {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(withBytes);
  if ('$bytes' in value) return Buffer.from(value.$bytes, 'hex');
  return Object.fromEntries(Object.entries(value).map(([name, member]) => [name, withBytes(member)]));
}

/** Turns what one store returns into JSON values. */
class Encoder {
  /** @param {import('./api').Contract} contract */
  constructor(contract) {
    this.hasBytes = contract.values === 'bytes';
    this.absent = contract.stores_null ? UNDEFINED : null;
  }

  /** @param {any} value @returns {unknown} */
  value(value, depth = 0) {
    if (typeof value === 'string' || typeof value === 'boolean' || value === null) return value;
    if (value === undefined) return this.absent;
    if (typeof value === 'number') return Number.isFinite(value) ? value : {$: String(value)};
    if (typeof value === 'bigint') return Number(value);
    if (typeof value !== 'object' || depth > DEPTH_MAX) return {$: `a ${typeof value}`};
    if (value instanceof Uint8Array || value instanceof ArrayBuffer) {
      const bytes = Buffer.from(/** @type {Uint8Array} */ (value));
      return this.hasBytes ? {$bytes: bytes.toString('hex')} : bytes.toString();
    }
    if (Array.isArray(value) || value instanceof Set || value instanceof Map) {
      return Array.from(/** @type {Iterable<unknown>} */ (value), (item) => this.value(item, depth + 1));
    }
    if (Object.prototype.toString.call(value) !== '[object Object]') return {$: String(value)};
    return Object.fromEntries(Object.entries(value).map(([name, member]) => [name, this.value(member, depth + 1)]));
  }

  /** A key, or a [key, value] pair. Keys are text even where values are bytes. @param {any} row */
  row(row) {
    if (typeof row === 'string') return row;
    const key = (/** @type {unknown} */ given) => (given instanceof Uint8Array ? Buffer.from(given).toString() : this.value(given));
    return Array.isArray(row) ? [key(row[0]), this.value(row[1])] : key(row);
  }

  /**
   * The result of a call, or a promise of it.
   * @param {string} method @param {string} returns as the request has it @param {any} result @param {any[]} args
   * @param {unknown[]} [items] gets those of a list or an iterator
   */
  result(method, returns, result, args, items) {
    switch (returns) {
      case 'v':
        return method === 'next' || method === 'prev' || method === 'seek' ? this.row(result) : this.value(result);
      case 'b':
        if (typeof result === 'boolean' || typeof result === 'number') return Boolean(result);
        throw new AdapterError(`${method} has to return true or false, not ${typeof result}`);
      case 'f':
        return result !== false;
      case 'l':
        return this.#list(method, result, items);
      case 't':
        return args[0].map((/** @type {{op: string}} */ {op}, /** @type {number} */ i) => {
          if (op !== 'get' && op !== 'scan') return null;
          if (!Array.isArray(result)) throw new AdapterError('transact has to return an array with a result for each step');
          return op === 'get' ? this.value(result[i]) : this.#list(op, result[i]);
        });
      default:
        return null;
    }
  }

  /** @param {string} method @param {any} items @param {unknown[]} [taken] @returns {unknown[] | Promise<unknown[]>} */
  #list(method, items, taken) {
    const hasValues = /^(getMany|hasMany|values|read)/.test(method);
    /** @type {unknown[]} */
    const all = [];
    const add = (/** @type {unknown} */ item) => {
      taken?.push(item);
      if (all.push(hasValues ? this.value(item) : this.row(item)) > ITEMS_MAX) throw new RangeError('the listing does not end');
    };
    if (typeof items === 'object' && items?.[Symbol.iterator]) {
      for (const item of items) add(item);
      return all;
    }
    if (!items?.[Symbol.asyncIterator]) throw new AdapterError(`${method} has to return an array or an iterator`);
    return (async () => {
      for await (const item of items) add(item);
      return all;
    })();
  }
}

module.exports = {AdapterError, Encoder, withBytes};
