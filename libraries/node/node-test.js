// A store's test under node:test. node-test.d.ts has the options.
'use strict';
const {createHook, executionAsyncResource} = require('node:async_hooks');
const fs = require('node:fs');
const path = require('node:path');
const runner = require('node:test');
const {fromMap, fromLevel, Rejected} = require('./api.js');
const {served, callerPlace, checkArguments, duplicateName, runCampaign, serveTable, withSkip} = require('./testing.js');
const {commandOfProcess, escapePattern, folderOfProcess, globalSetupFlag, nodeFlags, packageRoot} = require('./testing-commands.js');

/**
 * The runner's own object for a test or suite. It is the async resource of its function, and the only way to its ancestors.
 * @typedef {{name: string, parent?: TestNode, subtests?: TestNode[], fn?: Function, skip?: () => void, loc?: object, root: RootNode}} TestNode
 * @typedef {{run: () => Promise<void>, hooks: {after: {error?: unknown}[]}, config: {forceExit: boolean}}} RootNode
 */

const OF_LOADERS = /^(-r|-C|--(import|require|loader|conditions|env-file|experimental-))/;
const OF_CONFIG_FILE = /^--(experimental-(default-)?)?config-file(=|$)/;
const EXIT_DELAY_MS = 100;
// With any value here the runner ignores `test.only`, as it does under --test. Only its own values change how it reports.
const IGNORES_ONLY = {NODE_TEST_CONTEXT: 'causalcheck'};

const isChildOfRunner = process.env.NODE_TEST_CONTEXT?.startsWith('child');
const launcher = isChildOfRunner ? commandOfProcess(process.ppid) : process.execArgv;
const start = isChildOfRunner && launcher.includes('--test') ? folderOfProcess(process.ppid) : process.cwd();
const hasOwnProcess = !process.execArgv.includes('--test');  // false under --test-isolation=none
const realSetTimeout = setTimeout;

/** @type {Set<string>} */
const names = new Set();

/** @type {import('node:async_hooks').AsyncHook | undefined} */
let runnerHook;

/**
 * At its first test the runner enables an async hook, to find the test that an error belongs to. That makes every promise several
 * times as slow, and a served table reports errors by itself. So the hook is off meanwhile, unless it is older than this module.
 */
function findRunnerHook() {
  const hooks = Object.getPrototypeOf(createHook({})), {enable} = hooks;
  hooks.enable = function () {
    if (String(new Error().stack).split('\n')[2]?.includes('node:internal/test_runner/harness')) [runnerHook, hooks.enable] = [this, enable];
    return enable.call(this);
  };
}
if (served) findRunnerHook();

const currentNode = () => /** @type {TestNode} */ (executionAsyncResource());

/** @param {TestNode} node */
const isSuite = (node) => node.constructor.name === 'Suite';

/** `node` and its ancestors below the root, outermost first. @param {TestNode} node @returns {TestNode[]} */
const lineOf = (node) => (node.parent ? [...lineOf(node.parent), node] : []);

/** A name pattern also selects everything in a suite of that name. This skips all but `body`. @param {TestNode} node @param {Function} body */
function skipOthers(node, body) {
  if (isSuite(node)) {
    for (const child of node.subtests ?? []) skipOthers(child, body);
  } else if (node.fn !== body) {
    node.fn = () => {};
    node.skip?.();
  }
}

/**
 * Ends the process after the file's hooks with the runner's verdict, even if a store has left a handle open.
 * @param {RootNode} root the runner calls its `run` after the last test, and each hook runs only once
 */
function exitAfterHooks(root) {
  const run = root.run.bind(root);
  // This is the path of --test-force-exit, on which the runner still prints its failures and sets the exit code.
  const forceExit = () => {
    root.config.forceExit = true;
    void run();
  };
  root.run = async () => {
    await run();
    // Without --test, the runner prints a failed `after` hook of the file but exits with 0.
    if (root.hooks.after.some(({error}) => error)) process.exitCode ||= 1;
    realSetTimeout(forceExit, EXIT_DELAY_MS).unref();
  };
}

/** @param {string} title @param {string} entry the test file */
function identify(title, entry) {
  const file = fs.existsSync(entry) ? fs.realpathSync(entry) : entry, root = packageRoot(file, start);
  return {root, name: `${path.relative(root, file)} > ${title}`};
}

/** @param {string} selected the name of the outermost test, since the runner does not enter one that it filters out @param {string} entry */
function commandsFor(selected, entry) {
  const file = path.relative(start, entry), rest = hasOwnProcess ? process.argv.slice(2) : [];
  const only = [`--test-name-pattern=^${escapePattern(selected)}$`, file, ...rest];
  const flags = nodeFlags(process.execArgv);
  // Node.js 24 passes the defaults of all its options to a test's process.
  const typed = flags.filter(([flag]) => launcher.includes(flag) || (!launcher.includes('--test') && OF_LOADERS.test(flag))).flat();
  // With --test, all arguments are globs of test files.
  const mode = rest.length > 0 || /[*?[\]{}()!\\]/.test(file) ? [] : ['--test'];
  const prefix = mode.length === 0 && process.env.NODE_TEST_CONTEXT ? ['env', `NODE_TEST_CONTEXT=${IGNORES_ONLY.NODE_TEST_CONTEXT}`] : [];
  // The runner reads these for a test's process, and the second process inherits what the setup has done.
  const setup = [...(isChildOfRunner ? launcher.filter((word) => OF_CONFIG_FILE.test(word)) : []), ...globalSetupFlag(process.execArgv)];
  return {again: [...prefix, 'node', ...typed, ...setup, ...mode, ...only], build: [...typed, ...rest], env: IGNORES_ONLY,
          command: [process.execPath, ...flags.flat(), ...reporterFlags(), ...only]};
}

/** The end of the output has to show a failed hook, which the default of older versions does not. */
function reporterFlags() {
  return process.allowedNodeEnvironmentFlags.has('--test-reporter') && !process.env.NODE_OPTIONS?.includes('--test-reporter')
    ? ['--test-reporter=spec'] : [];
}

/** @type {typeof import('./node-test').test} */
function test(title, make, options = {}) {
  checkArguments(title, make, options);
  const place = callerPlace();
  const body = async (/** @type {any} */ context) => {
    const node = currentNode(), entry = hasOwnProcess ? process.argv[1] : context.filePath ?? place?.file;
    if (node.loc) Object.assign(node.loc, place);
    const identity = identify(title, entry);
    if (!hasOwnProcess) claimName(identity.name, place);
    if (served === identity.name) {
      withSkip(context);
      exitAfterHooks(node.root);
      runnerHook?.disable();
      await serveTable((environment) => make(environment, context), options).finally(() => runnerHook?.enable());
    }
    if (served) return;
    const commands = commandsFor(lineOf(node).find((one) => !isSuite(one))?.name ?? title, entry);
    const {isSkipped, summary, warning} = await runCampaign({...identity, ...commands, start, place, signal: context.signal}, options);
    if (isSkipped) context.skip(summary);
    else for (const line of `${summary}\n${warning}`.trim().split('\n')) context.diagnostic(line);
  };
  if (hasOwnProcess) {
    const {name} = identify(title, process.argv[1]), suites = lineOf(currentNode());
    claimName(name, place);
    if (served === name && suites.length > 0 && suites.every(isSuite)) queueMicrotask(() => skipOthers(suites[0], body));
  }
  return runner.test(title, {timeout: Infinity}, body);
}

/** @param {string} name @param {import('./testing.js').Place} [place] */
function claimName(name, place) {
  if (names.has(name)) throw duplicateName(name, place);
  names.add(name);
}

module.exports = {test, fromMap, fromLevel, Rejected};
