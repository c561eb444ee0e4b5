// What the tests of node:test and Vitest share. A test runs `causalcheck test`, which starts that test again to serve the table.
'use strict';
const {spawn} = require('node:child_process');
const {once} = require('node:events');
/** @type {any} Its private members have no declarations. */
const base = require('./causalcheck.js');
const {serve} = require('./api.js');

/** @typedef {import('./node-test').TestOptions} TestOptions */
/** @typedef {import('./node-test').MakeTable} MakeTable */
/**
 * `again` is the command that the user types to run this test alone, and `command` the one that starts it as an adapter.
 * @typedef {{name: string, again: string[], command: string[], signal?: AbortSignal}} Test
 */

const OF_CAMPAIGN = ['time', 'runs', 'seed', 'faults', 'clients', 'jobs', 'fileSystem', 'everyInterleaving', 'known', 'corpus', 'out',
                     'shrinkTime', 'callTimeout'];
const OF_TABLE = [...base._FIELDS, 'clock', 'disposable', 'simulate'];

/** The name of the test that this process is to serve, if it is an adapter. */
const served = process.env.CAUSALCHECK_SERVE;

/** @param {string} text */
const escapePattern = (text) => text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');

/** @param {unknown} name @param {unknown} make @param {TestOptions} options */
function checkArguments(name, make, options) {
  if (typeof name !== 'string' || !name || typeof make !== 'function' || Object(options) !== options) {
    throw new TypeError("test needs a name, a function that makes a table, and options: test('map', () => fromMap(new Map()), {time: '5s'})");
  }
  const known = [...OF_CAMPAIGN, ...OF_TABLE, 'flags'];
  base._checkOptions('test', options, known);
  const unknown = Object.keys(options).find((option) => !known.includes(option));
  if (unknown) throw new TypeError(`test has no option '${unknown}'`);
}

/** @param {TestOptions} options */
function flagsOf(options) {
  const flags = Object.entries(options).flatMap(([name, value]) => {
    if (!OF_CAMPAIGN.includes(name) || value === undefined || value === false || String(value) === '') return [];
    const flag = `--${name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
    return value === true ? flag : `${flag}=${value}`;
  });
  return [...flags, ...options.flags ?? []];
}

/** Runs the campaign. Returns what was checked, or throws the counterexample. @param {Test} test @param {TestOptions} options */
async function runCampaign({name, again, command, signal}, options) {
  const program = base._program();
  const {version} = JSON.parse(require('node:fs').readFileSync(`${__dirname}/package.json`, 'utf8'));
  const words = ['test', `--name=${name}`, `--again=${again.map(base._shellWord).join(' ')}`, `--library-version=${version}`];
  const child = spawn(program, [...words, ...flagsOf(options), '--', ...command], {
    stdio: process.env.CAUSALCHECK_DEBUG ? ['inherit', 'pipe', 'inherit'] : ['ignore', 'pipe', 'pipe'],
    env: {...process.env, NODE_TEST_CONTEXT: undefined}, signal,
  });
  let message = '', errors = '';
  child.stdout?.setEncoding('utf8').on('data', (text) => (message += text));
  child.stderr?.setEncoding('utf8').on('data', (text) => (errors += text));
  const [code, killedBy] = await once(child, 'close').catch((cause) => {
    throw signal?.aborted ? cause : base._missingProgram(cause);
  });
  if (errors.includes("unknown command 'test'")) errors = `${program} is older than this library, ${version}. Install both from one release`;
  if (killedBy) errors += `${program} was ended by ${killedBy}`;
  const text = (message + errors).trimEnd();
  if (code === 0) return text;
  throw Object.assign(new Error(text), {stack: `Error: ${text}`});  // the frames would all be the library's
}

function waitForInspector() {
  const inspector = require('node:inspector');
  if (inspector.url()) return;  // an editor has attached already
  inspector.open(process.debugPort, '127.0.0.1', true);
  process.on('exit', () => inspector.close());
}

/**
 * Serves the table on these descriptors until the process exits.
 * @param {MakeTable} make @param {TestOptions} options @param {{input: number, output: number}} descriptors @returns {Promise<never>}
 */
function serveTable(make, options, descriptors) {
  Object.assign(base._descriptors, descriptors);
  // The runner would catch what ends the store's process in production.
  for (const event of ['uncaughtException', 'unhandledRejection', 'beforeExit']) process.removeAllListeners(event);
  if (process.env.CAUSALCHECK_DEBUG === '1') waitForInspector();
  serve(make, Object.fromEntries(Object.entries(options).filter(([name]) => OF_TABLE.includes(name))));
  return new Promise(() => {});
}

module.exports = {served, escapePattern, checkArguments, runCampaign, serveTable};
