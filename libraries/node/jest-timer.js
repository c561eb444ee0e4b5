// Preloaded into the Jest that serves a table. Jest cannot run a test without a timeout, so jest.js sets the longest one.
// That timer must not keep the event loop busy, because a step of a simulation ends when the loop is empty.
'use strict';

globalThis.setTimeout = new Proxy(setTimeout, {apply(target, self, given) {
  const timer = Reflect.apply(target, self, given);
  return given[1] === 2 ** 31 - 1 ? timer.unref() : timer;
}});

// Nor must the interval with which Jest's reporter shows the elapsed time.
globalThis.setInterval = new Proxy(setInterval, {apply(target, self, given) {
  const timer = Reflect.apply(target, self, given);
  return new Error().stack?.includes('/@jest/reporters/') ? timer.unref() : timer;
}});
