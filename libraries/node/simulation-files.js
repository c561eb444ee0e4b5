// File times on the virtual clock. Making a FileTimes wraps the functions of node:fs. The files themselves are not changed.
//
// A real time is shown as the virtual time at which it was first seen. The files that a step has named are looked at when
// it ends. The kernel's clock ticks too slowly to tell steps apart, so a call that certainly changes a time says so.
'use strict';
const fs = require('node:fs');
const path = require('node:path');
const {fileURLToPath} = require('node:url');
const {real} = require('./api-runtime.js');

/** @typedef {(...args: any[]) => any} Method */

const ALL = ['atime', 'mtime', 'ctime', 'birthtime'];
const CONTENT = ['mtime', 'ctime'];
const WATCHED_MAX = 16;
const SLACK_MS = 60_000;

const {statSync, existsSync} = fs, realNow = real.now;
const since = realNow() - SLACK_MS;

/** @param {unknown} file a path, URL or descriptor @returns {string | undefined} */
function pathOf(file) {
  if (file instanceof URL) return fileURLToPath(file);
  return typeof file === 'string' || Buffer.isBuffer(file) ? String(file) : undefined;
}

class FileTimes {
  /** @type {Map<string, {real: number, size: number, virtual: number}>} by device, inode and field */
  #known = new Map();
  /** @type {Map<string, string[]>} by path: the fields that this step has changed */
  #changed = new Map();
  /** @type {Set<string>} the last paths that were opened for writing */
  #watched = new Set();
  #now;

  /** @param {() => number} now the virtual time in milliseconds since 1970 */
  constructor(now) {
    this.#now = now;
    this.#wrapWriters();
    this.#wrapStats();
  }

  beginRun() {
    for (const all of [this.#known, this.#changed, this.#watched]) all.clear();
  }

  endStep() {
    if (this.#changed.size + this.#watched.size === 0) return;
    this.#look(new Set([...this.#watched, ...this.#changed.keys()]));
    this.#changed.clear();
  }

  /** @param {Iterable<string>} files */
  #look(files) {
    for (const file of files) {
      const found = existsSync(file) && statSync(file, {throwIfNoEntry: false});
      if (!found) continue;
      for (const field of this.#changed.get(file) ?? []) this.#known.delete(`${found.dev} ${found.ino} ${field}`);
      this.#translated(found);
    }
  }

  /** Older times, and those that the store has set itself, stay as they are. @param {any} stats */
  #translated(stats) {
    const isBig = typeof stats?.ino === 'bigint';
    for (const field of stats ? ALL : []) {
      const real = Math.floor(Number(stats[`${field}Ms`])), size = CONTENT.includes(field) ? Number(stats.size) : 0;
      if (real < since || real > realNow() + SLACK_MS) continue;
      const key = `${Number(stats.dev)} ${Number(stats.ino)} ${field}`;
      let known = this.#known.get(key);
      if (known?.real !== real || known.size !== size) this.#known.set(key, (known = {real, size, virtual: this.#now()}));
      stats[field] = new Date(known.virtual);
      stats[`${field}Ms`] = isBig ? BigInt(known.virtual) : known.virtual;
      if (isBig) stats[`${field}Ns`] = BigInt(known.virtual) * 1_000_000n;
    }
    return stats;
  }

  /** @param {string} file @param {string[]} fields */
  #note(file, fields) {
    this.#changed.set(file, [...new Set([...this.#changed.get(file) ?? [], ...fields])]);
  }

  /** The directory of `file` gains or loses it. @param {string} file @param {string[]} fields */
  #noteEntry(file, fields) {
    this.#note(file, fields);
    this.#note(path.dirname(file), CONTENT);
  }

  /** @param {string} file @param {string | number} flags as for fs.open */
  #opens(file, flags) {
    const {O_WRONLY, O_RDWR, O_CREAT, O_TRUNC, O_EXCL} = fs.constants;
    const has = (/** @type {RegExp} */ letters, /** @type {number} */ bits) => (typeof flags === 'number' ? (flags & bits) !== 0 : letters.test(flags));
    if (!has(/[wa+]/, O_WRONLY | O_RDWR | O_CREAT)) return;
    this.#watched.delete(file);
    this.#watched = new Set([...this.#watched, file].slice(-WATCHED_MAX));
    if (!existsSync(file)) this.#noteEntry(file, ALL);
    else if (has(/w/, O_TRUNC) && !has(/x/, O_EXCL)) this.#note(file, CONTENT);
  }

  /** @param {string} file @param {string | undefined} target its new name, if it gets one */
  #moves(file, target) {
    if (!existsSync(file)) return;
    this.#look([file]);
    this.#changed.delete(file);
    this.#noteEntry(file, []);
    if (target === undefined) return;
    this.#changed.delete(target);
    this.#noteEntry(target, ['ctime']);
  }

  /** Wraps the synchronous, callback and promise forms. @param {string} name @param {(call: Method, args: any[]) => unknown} around */
  static #wrap(name, around) {
    for (const [object, member] of /** @type {[any, string][]} */ ([[fs, `${name}Sync`], [fs, name], [fs.promises, name]])) {
      const original = object[member];
      if (!original) continue;
      object[member] = Object.defineProperties((/** @type {any[]} */ ...args) => around(original, args), Object.getOwnPropertyDescriptors(original));
    }
  }

  #wrapWriters() {
    /** @type {Record<string, (file: string, ...rest: any[]) => void>} */
    const before = {
      open: (file, flags) => this.#opens(file, typeof flags === 'string' || typeof flags === 'number' ? flags : 'r'),
      writeFile: (file, _, options) => this.#opens(file, options?.flag ?? 'w'),
      appendFile: (file, _, options) => this.#opens(file, options?.flag ?? 'a'),
      copyFile: (file, target, mode) => this.#opens(pathOf(target) ?? file, mode & fs.constants.COPYFILE_EXCL ? 'wx' : 'w'),
      mkdir: (file) => void (existsSync(file) || this.#noteEntry(file, ALL)),
      truncate: (file) => this.#note(file, CONTENT),
      utimes: (file) => this.#note(file, ['ctime']),
      rename: (file, target) => this.#moves(file, pathOf(target)),
      link: (file, target) => this.#moves(file, pathOf(target)),
      ...Object.fromEntries(['unlink', 'rm', 'rmdir'].map((name) => [name, (/** @type {string} */ file) => this.#moves(file, undefined)])),
    };
    for (const [name, note] of Object.entries(before)) {
      FileTimes.#wrap(name, (call, args) => {
        const file = pathOf(args[0]);
        if (file !== undefined) note(file, ...args.slice(1));
        return call(...args);
      });
    }
  }

  #wrapStats() {
    const shown = (/** @type {unknown} */ stats) => {
      this.#look(this.#changed.keys());
      return this.#translated(stats);
    };
    /** @param {Method} call @param {any[]} args */
    const stat = (call, args) => {
      const callback = args.at(-1);
      if (typeof callback === 'function') {
        return call(...args.slice(0, -1), (/** @type {unknown} */ error, /** @type {unknown} */ stats) => (error ? callback(error) : callback(error, shown(stats))));
      }
      const result = call(...args);
      return result instanceof Promise ? result.then(shown) : shown(result);
    };
    for (const name of ['stat', 'lstat', 'fstat']) FileTimes.#wrap(name, stat);
    const {open} = fs.promises;
    fs.promises.open = async (...args) => {
      const handle = await open(...args), own = handle.stat.bind(handle);
      return Object.assign(handle, {stat: (/** @type {unknown[]} */ ...options) => stat(own, options)});
    };
  }
}

module.exports = {FileTimes};
