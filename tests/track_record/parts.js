// What the adapters of the track record share.
'use strict';
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');

/** A new folder. scripts/track-record removes it. */
const folder = () => fs.mkdtempSync(path.join(os.tmpdir(), 'store-'));

/** Calls a method that takes a callback. */
const called = (object, method, ...given) =>
  new Promise((resolve, reject) => object[method](...given, (error, result) => (error ? reject(error) : resolve(result))));

/** `store` with its calls made one after another. */
function inTurn(store) {
  let queue = Promise.resolve();
  const queued = (method) => (...given) => {
    const result = queue.then(() => method(...given));
    queue = result.catch(() => {});
    return result;
  };
  return Object.fromEntries(Object.entries(store).map(([name, method]) => [name, queued(method)]));
}

module.exports = {called, folder, inTurn};
