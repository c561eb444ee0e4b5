// Run with `node --test`. The program causalcheck must be in PATH, or named in CAUSALCHECK.
import assert from 'node:assert';
import {spawnSync} from 'node:child_process';
import {test} from 'node:test';

/** @param {string[]} flags */
function assertHolds(...flags) {
  const {error, status, stdout, stderr} = spawnSync(
    process.env.CAUSALCHECK || 'causalcheck',
    ['fuzz', 'sync:@name@_engine.mjs', ...flags],
    {cwd: new URL('.', import.meta.url), encoding: 'utf8'},
  );
  assert.ifError(error);
  assert.strictEqual(status, 0, stdout + stderr);
}

test('holds', () => assertHolds('--seed', '1', '--runs', '3'));

// Interrupted syncs, kills and clocks that go back. For a thorough test, replace --runs by --time 10m.
test('holds under faults', () => assertHolds('--faults', 'heavy', '--seed', '1', '--runs', '3'));
