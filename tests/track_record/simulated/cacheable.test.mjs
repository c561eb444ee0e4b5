import {expect, test} from 'vitest';
import {assertConforms, assertHolds} from 'causalcheck';

test('conforms', () => assertConforms('cacheable.mjs'), 300_000);
test('the race fails a test, with its storage calls', () =>
  expect(assertHolds('cacheable.mjs', '--runs', '2000')).rejects.toThrow(/set\('keyv:run-t0'/), 300_000);
