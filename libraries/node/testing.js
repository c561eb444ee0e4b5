// What the tests of node:test, Vitest and Jest share. A test runs `causalcheck test`, which starts that test again to serve the table.
'use strict';
const {spawn} = require('node:child_process');
const {once} = require('node:events');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
/** @type {any} Its private members have no declarations. */
const base = require('./causalcheck.js');
/** @type {any} */
const api = require('./api.js');
const {buildWords, shellCommand} = require('./testing-commands.js');
const {Skip, strays, userFrames} = require('./api-errors.js');

/** @typedef {import('./node-test').TestOptions} TestOptions */
/** @typedef {{file: string, line: number, column: number}} Place */
/**
 * @typedef {object} Test
 * @property {string} name
 * @property {string} root the folder of its package
 * @property {string} start the folder in which the runner was started
 * @property {Place} [place] where the user has declared it
 * @property {string[]} again the command that the user types to run it alone
 * @property {string[]} command the one that starts it as an adapter
 * @property {string[]} build the user's flags that select the code under test
 * @property {Record<string, string>} [env] more variables for the adapter
 * @property {(coverage: any) => unknown} [addCoverage] gets what each adapter has given to `saveCoverage`
 * @property {AbortSignal} [signal]
 */

const EXIT_SKIPPED = 77;
const ERROR_EVENTS = ['uncaughtException', 'unhandledRejection'];
const OF_CAMPAIGN = ['time', 'runs', 'seed', 'faults', 'clients', 'jobs', 'fileSystem', 'everyInterleaving', 'known', 'corpus', 'out',
                     'shrinkTime', 'callTimeout', 's3'];
const OF_TABLE = [...base._FIELDS, 'clock', 'disposable', 'simulate', 's3'];

/** The name of the test that this process is to serve, if it is an adapter. */
const served = process.env.CAUSALCHECK_SERVE;

/** Where the user's code has called the library. @returns {Place | undefined} */
const callerPlace = () => userFrames(new Error()).map(({file, line, column}) => ({file, line, column}))[0];

/** An error that the runner locates at the user's test. @param {string} text @param {Place} [place] */
function errorAt(text, place) {
  const frame = place ? `${place.file}:${place.line}:${place.column}` : '<anonymous>';
  return Object.assign(new Error(text), {stack: `Error: ${text}\n    at ${frame}`});
}

/** @param {string} name @param {Place} [place] */
const duplicateName = (name, place) => errorAt(`two tests are named '${name}'. Rename one: failures are saved by name`, place);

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
  // Only a claim on the command line makes the verdict unknown if no run checks it.
  const own = options.flags ?? [], names = options.claims?.length && !own.some((flag) => /^--claim(=|$)/.test(flag));
  return [...flags, ...(names ? [`--claim=${options.claims}`] : []), ...own];
}

/** @param {Test} test @param {TestOptions} options */
async function runProgram({name, root, start, place, again, command, build, env, signal}, options) {
  signal?.throwIfAborted();
  const program = base._program();
  const {version} = JSON.parse(fs.readFileSync(`${__dirname}/package.json`, 'utf8'));
  const words = ['test', `--name=${name}`, `--again=${shellCommand(again, start)}`, `--library-version=${version}`, '--language=node',
                 `--root=${root}`, '--reports-verdict',
                 ...buildWords(build, start, root).map((word) => `--build=${word}`)];
  const child = spawn(program, [...words, ...flagsOf(options), '--', ...command], {
    stdio: process.env.CAUSALCHECK_DEBUG ? ['inherit', 'pipe', 'inherit'] : ['ignore', 'pipe', 'pipe'],
    cwd: start, env: {...process.env, NODE_TEST_CONTEXT: undefined, FORCE_COLOR: undefined, ...env},
  });
  signal?.addEventListener('abort', () => child.kill('SIGTERM'), {once: true});  // it removes its keys before it ends
  let message = '', errors = '';
  child.stdout?.setEncoding('utf8').on('data', (text) => (message += text));
  child.stderr?.setEncoding('utf8').on('data', (text) => (errors += text));
  const [code, killedBy] = await once(child, 'close').catch((cause) => {
    throw base._missingProgram(cause);
  });
  if (code === 0 || code === EXIT_SKIPPED) return {isSkipped: code !== 0, summary: message.trimEnd(), warning: errors.trimEnd()};
  if (killedBy) errors += `${program} was ended by ${killedBy}`;
  throw errorAt((message + errors).trimEnd(), place);
}

/** Runs the campaign. Returns what was checked, or throws the counterexample. @param {Test} test @param {TestOptions} options */
async function runCampaign(test, options) {
  try {
    api._checkTableOptions(options);
  } catch (error) {
    throw errorAt(Object(error).message, test.place);
  }
  if (!test.addCoverage) return runProgram(test, options);
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'causalcheck-coverage-'));
  try {
    const outcome = await runProgram({...test, env: {...test.env, CAUSALCHECK_COVERAGE: folder}}, options);
    for (const file of fs.readdirSync(folder).filter((name) => name.endsWith('.json'))) {
      await test.addCoverage(JSON.parse(fs.readFileSync(path.join(folder, file), 'utf8')));
    }
    return outcome;
  } finally {
    fs.rmSync(folder, {recursive: true, force: true});
  }
}

let coverageFiles = 0;

/** Hands the coverage of an adapter to the first process, if that collects it. @param {unknown} coverage */
function saveCoverage(coverage) {
  if (!coverage || !process.env.CAUSALCHECK_COVERAGE) return;
  const file = path.join(process.env.CAUSALCHECK_COVERAGE, `${process.pid}-${++coverageFiles}`);
  fs.writeFileSync(file, JSON.stringify(coverage));
  fs.renameSync(file, `${file}.json`);
}

function waitForInspector() {
  const inspector = require('node:inspector');
  if (inspector.url()) return;  // an editor has attached already
  inspector.open(process.debugPort, '127.0.0.1', true);
  process.on('exit', () => inspector.close());
}

/**
 * Removes the runner's listeners, which would hide errors of the store. Returns a function that puts them back.
 * An unhandled error during the calls of a script is charged to one, which saves a restart. At any other time, and under `folder`, it
 * ends the process as in production. A simulation reports it by itself.
 * @param {TestOptions} options
 */
function takeOverErrors({folder, simulate}) {
  /** @type {import('node:events').EventEmitter} */
  const events = process;
  const taken = [...ERROR_EVENTS, 'beforeExit'].map((event) => ({event, listeners: events.rawListeners(event)}));
  for (const {event} of taken) events.removeAllListeners(event);
  // Node.js raises an unhandled rejection as an uncaught exception, unless a flag or a listener of the store says otherwise.
  const note = (/** @type {unknown} */ error) => {
    if (events.listenerCount('uncaughtException') > 1) return;
    if (strays.stretches > 0) return strays.addUnhandled(error);
    events.off('uncaughtException', note);
    process.nextTick(() => { throw error; });
  };
  if (!folder && !simulate) events.on('uncaughtException', note);
  return () => {
    events.off('uncaughtException', note);
    for (const {event, listeners} of taken) for (const listener of listeners) events.on(event, /** @type {any} */ (listener));
  };
}

/** The runner's `context`, with a `skip` that the first process learns of. @param {any} context */
function withSkip(context) {
  return Object.assign(context, {skip(/** @type {unknown[]} */ ...given) {
    if (given[0] !== false) throw new Skip(String(given.find((one) => typeof one === 'string') ?? 'skipped'));
  }});
}

/**
 * Serves the table on these descriptors. Returns after the last request, so that the runner's hooks run.
 * @param {(environment: import('./api').Environment) => unknown} make @param {TestOptions} options
 */
async function serveTable(make, options, descriptors = {input: 3, output: 4}) {
  const giveBack = takeOverErrors(options);
  if (process.env.CAUSALCHECK_DEBUG === '1') waitForInspector();
  const ofTable = Object.fromEntries(Object.entries(options).filter(([name]) => OF_TABLE.includes(name)));
  /** @type {any} */
  let adapter;
  try {
    await new Promise((end) => (adapter = api._startAdapter(make, ofTable, {...descriptors, end})));
    await adapter.answer({id: 0, op: 'shutdown'});  // the input may have ended without one
  } finally {
    giveBack();
  }
  if (adapter.lateFailure) throw adapter.lateFailure.error;
}

module.exports = {served, callerPlace, checkArguments, duplicateName, runCampaign, saveCoverage, serveTable, withSkip};
