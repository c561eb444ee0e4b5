// Replaces globalSetup and globalTeardown in the Jest that serves a table. The first Jest runs them, and its other tests still need what they made.
'use strict';

module.exports = () => {};
