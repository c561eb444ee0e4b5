// Preloaded into the Vitest that serves a table. It ends as its worker does, or its own errors would hide the cause of a crash.
'use strict';

/** @param {import('node:child_process').ChildProcess} child */
function endWith(child) {
  const emit = child.emit.bind(child);
  Object.assign(child, {emit(/** @type {string} */ event, /** @type {any[]} */ ...values) {
    const isWorker = child.spawnargs.some((word) => /(tinypool|vitest)\/dist\//.test(word));
    if (!isWorker || child.killed || !['error', 'disconnect', 'exit', 'close'].includes(event)) return emit(event, ...values);
    if (event !== 'close') return true;  // its output may still be under way
    const [code, signal] = values;
    return signal ? process.removeAllListeners(signal).kill(process.pid, signal) : process.removeAllListeners('exit').exit(code);
  }});
}

// Vitest empties this folder, so each adapter needs its own.
if (process.env.CAUSALCHECK_COVERAGE) {
  process.argv.splice(3, 0, `--coverage.reportsDirectory=${process.env.CAUSALCHECK_COVERAGE}/${process.pid}`);
}

require('node:diagnostics_channel').subscribe('child_process', (message) => endWith(Object(message).process));
