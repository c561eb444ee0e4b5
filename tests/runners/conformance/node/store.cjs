// The store of README.md, for node:test, Vitest and Jest.
'use strict';
const fs = require('node:fs');

const [store, contract, options] = ['STORE', 'STORE_CONTRACT', 'STORE_OPTIONS'].map((name) => JSON.parse(process.env[name]));
const MESSAGE = 'planted failure';

class StoreError extends Error {}

/** What differs between the runners: test, Rejected, after, assertEqual and softEqual. */
let runner;
let hasOpened = false;

/** Returns a true value if the call is to return that at once. */
function planted(at, context) {
  switch (store.at === at && store.failure) {
    case false: return false;
    case 'lost': return true;
    case 'error': throw new StoreError(MESSAGE);
    case 'timeout-text': throw new StoreError(`${MESSAGE}: bad timeout setting`);
    case 'rejected': throw new runner.Rejected(MESSAGE);
    case 'ECONNRESET':
    case 'EHOSTUNREACH': throw Object.assign(new Error(MESSAGE), {code: store.failure});
    case 'panic': throw new TypeError(MESSAGE);
    case 'assertion': return void runner.assertEqual(MESSAGE, '');
    case 'soft-assertion': return void runner.softEqual(MESSAGE, '');
    case 'background': return void Promise.reject(new StoreError(MESSAGE));
    case 'abort':
      fs.writeSync(2, `${MESSAGE}\n`);
      return process.abort();
    case 'hang': return new Promise(() => {});
    case 'skip': return context.skip(MESSAGE);
    default: throw new RangeError(`there is no failure ${store.failure}`);
  }
}

function mapVerbs(now, file) {
  const rows = new Map();
  const lines = file && fs.existsSync(file) ? fs.readFileSync(file, 'utf8').split('\n').slice(0, -1) : [];
  for (const line of lines) rows.set(...JSON.parse(line));
  const refresh = (key, row) => {
    rows.delete(key);
    rows.set(key, row);
  };
  const peek = (key) => (now() - rows.get(key)?.since < (store.ttl_ms ?? Infinity) ? rows.get(key).value : undefined);
  function put(key, value) {
    const early = (rows.size === 2 && !rows.has(key) && planted('put')) || (value.includes("'") && planted('quote'));
    if (early) return early;
    refresh(key, {value, since: now()});
    if (file) fs.appendFileSync(file, `${JSON.stringify([key, rows.get(key)])}\n`);
    return rows.size > store.capacity && rows.delete(rows.keys().next().value);
  }
  function plain(key) {
    if (rows.has(key)) refresh(key, rows.get(key));
    return peek(key);
  }
  return {put, get: {plain, peek}, size: () => rows.size};
}

function queueVerbs(now) {
  const messages = new Set();
  return {
    enqueue: (value) => messages.add({value, visible: now() + (store.delay_ms ?? 0)}),
    dequeue() {
      const time = now(), message = [...messages].find(({visible}) => visible <= time);
      return message && Object.assign(message, {visible: time + (store.redelivery_ms ?? Infinity)});
    },
    ack: (message) => messages.delete(message),
  };
}

function open(env, context) {
  planted('open', context);
  hasOpened = true;
  const now = options.clock ? env.now : () => Date.now();
  const verbs = store.queue ? queueVerbs(now) : mapVerbs(now, options.folder && `${env.folder}/rows`);
  return {...verbs, close: () => void planted('close'), contract};
}

/** Options that are fields of the protocol keep their snake case. */
const optionName = (name) => (['lag_ms', 'detects_corruption'].includes(name) ? name : name.replace(/_(.)/g, (_, next) => next.toUpperCase()));

module.exports = (given) => {
  runner = given;
  runner.after(() => void (hasOpened && planted('teardown')));
  runner.test('store', open, Object.fromEntries(Object.entries(options).map(([name, value]) => [optionName(name), value])));
};
