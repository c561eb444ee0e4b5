// Run with node --test. They need the program `causalcheck`.
'use strict';
const {test} = require('node:test');
const {assertConforms, assertHolds} = require('./causalcheck.js');

const adapter = require.resolve('./@name@_adapter.js');

// Check by check, what every adapter has to do. Make this one pass first.
test('conforms', () => assertConforms(adapter));

test('holds', () => assertHolds(adapter, '--seed', '1', '--runs', '50', '--strict'));
