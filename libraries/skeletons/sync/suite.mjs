// Run with `node --test`. The program causalcheck must be in PATH, or named in CAUSALCHECK.
// Each test draws new seeds for ten seconds, after it has replayed the failures that it saved in causalcheck-corpus.
// For a thorough test, set CAUSALCHECK_TIME=10m or CAUSALCHECK_RUNS=1000. CAUSALCHECK_SEED alone repeats one run.
import assert from 'node:assert';
import {spawnSync} from 'node:child_process';
import {test} from 'node:test';

/** @param {string} faults */
function assertHolds(faults) {
  const {env} = process;
  const time = env.CAUSALCHECK_TIME === 'default' ? '' : env.CAUSALCHECK_TIME;
  const flags = {
    '--seed': env.CAUSALCHECK_SEED,
    '--runs': env.CAUSALCHECK_RUNS || (env.CAUSALCHECK_SEED && !env.CAUSALCHECK_TIME && '1'),
    '--time': time,
    '--faults': env.CAUSALCHECK_FAULTS || faults,
    '--out': env.CAUSALCHECK_OUT,
    '--corpus': 'causalcheck-corpus',
  };
  const {error, status, stdout, stderr} = spawnSync(
    env.CAUSALCHECK || 'causalcheck',
    ['fuzz', 'sync:@name@_engine.mjs', ...Object.entries(flags).flatMap(([flag, value]) => (value ? [flag, value] : []))],
    {cwd: new URL('.', import.meta.url), encoding: 'utf8'},
  );
  assert.ifError(error);
  assert.strictEqual(status, 0, stdout + stderr);
}

test('holds', () => assertHolds('none'));

// Interrupted syncs, kills and clocks that go back.
test('holds under faults', () => assertHolds('heavy'));
