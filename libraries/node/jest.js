// A store's test under Jest. The adapter is Jest again, so the project's transforms, mocks and setup files apply to the store.
'use strict';
const path = require('node:path');
// @ts-ignore Jest provides this module.
const {expect, test: register} = require('@jest/globals');
const {fromMap, fromLevel, Rejected} = require('./api.js');
const {served, callerPlace, checkArguments, duplicateName, runCampaign, saveCoverage, serveTable} = require('./testing.js');
const {commandOfProcess, escapePattern, folderOfProcess, nodeFlags, packageRoot, selectFlags} = require('./testing-commands.js');

const LONGEST_TIMEOUT_MS = 2 ** 31 - 1;
const HAS_SERVED = Symbol.for('causalcheck.hasServed');
const OF_CONFIGURATION = {
  switches: /^(automock|(clear|reset|restore)Mocks|resetModules|injectGlobals)$/,
  values: /^(config|rootDir|env|testEnvironment(Options)?|globals|global(Setup|Teardown)|haste|moduleNameMapper|preset|resolver|runner|testRunner|testTimeout|transform)$/,
  lists: /^(projects|(select|ignore)Projects|roots|setupFiles(AfterEnv)?|module(Directories|FileExtensions|Paths)|test(Match|Regex)|(modulePath|testPath|transform)IgnorePatterns|unmockedModulePathPatterns|snapshotSerializers)$/,
  short: {c: 'config'},
};
const OF_COVERAGE = {switches: /^(coverage|collectCoverage)$/, values: /^collectCoverageFrom$/, lists: /^coveragePathIgnorePatterns$/, short: {}};

/** @type {any} A test sees only a copy of `process`, which gets no events. */
const realProcess = require('node:vm').runInThisContext('process');
const mainProcess = /\/jest-worker\/.*processChild\.js$/.test(realProcess.argv[1]) ? realProcess.ppid : realProcess.pid;
const start = folderOfProcess(mainProcess);

/** @type {Map<string, Function>} the function of each test that has run, by name */
const bodies = new Map();

/** Adds the counters of an adapter to those that Jest collects from this file. @param {Record<string, any>} files */
function addCoverage(files) {
  const all = (Object(globalThis).__coverage__ ??= {});
  /** @param {any} sums @param {any} counts */
  const add = (sums, counts) => {
    for (const [id, count] of Object.entries(counts)) {
      if (Array.isArray(count)) add(sums[id], count);
      else sums[id] += count;
    }
  };
  for (const [file, counters] of Object.entries(files)) {
    if (all[file]) for (const kind of ['s', 'f', 'b']) add(all[file][kind], counters[kind]);
    else all[file] = counters;
  }
}

/** @param {string} file @param {string} fullTitle @param {string[] | undefined} given the option jestFlags */
function commandsFor(file, fullTitle, given) {
  const words = commandOfProcess(mainProcess), at = words.findIndex((word) => /(^|\/)jest(\.js)?$/.test(word));
  if (at < 0 && !given) {
    throw new Error("another program has started Jest, so the test cannot see its configuration. Add it to the test's options: " +
                    "jestFlags: ['--config', FILE], or [] if Jest needs none");
  }
  const script = at < 0 ? require.resolve('jest/bin/jest', {paths: [path.dirname(file)]}) : words[at];
  const typed = at < 0 ? [] : words.slice(at + 1), node = nodeFlags(realProcess.execArgv).flat();
  const flags = at < 0 ? given ?? [] : selectFlags(typed, OF_CONFIGURATION), coverage = selectFlags(typed, OF_COVERAGE);
  const only = ['--runTestsByPath', path.relative(start, file), '-t', `^${escapePattern(fullTitle)}$`, ...flags];
  const isMeasured = coverage.length > 0 || '__coverage__' in globalThis;
  const measured = isMeasured ? [...coverage, '--coverageReporters=none', '--coverageThreshold={}'] : ['--coverage=false'];
  const hooks = ['Setup', 'Teardown'].map((hook) => `--global${hook}=${path.join(__dirname, 'jest-no-hook.js')}`);
  const own = [...only.filter((word) => !/^--global(Setup|Teardown)=/.test(word)), ...hooks];
  const quiet = ['--runInBand', '--forceExit', '--no-watchman', '--reporters=default'];
  return {again: [...(node.length > 0 ? ['node', ...node, script] : ['npx', 'jest']), ...only], build: [...node, ...flags],
          command: [process.execPath, ...node, '--require', path.join(__dirname, 'jest-timer.js'), script, ...own, ...quiet, ...measured],
          addCoverage: isMeasured ? addCoverage : undefined};
}

/** @param {import('./node-test').MakeTable} make @param {import('./node-test').TestOptions} options */
async function serveInSandbox(make, options) {
  if (realProcess[HAS_SERVED]) throw new Error('this test runs in several projects, or was retried. Run one project at a time: --selectProjects NAME');
  realProcess[HAS_SERVED] = true;
  for (const method of ['on', 'once', 'off', 'removeListener', 'removeAllListeners', 'rawListeners', 'listenerCount', 'exit']) {
    Reflect.set(process, method, realProcess[method].bind(realProcess));
  }
  // Jest's own console holds lines back, or adds a stack to each.
  globalThis.console = new (require('node:console').Console)(realProcess.stderr);
  await serveTable(make, options);
  saveCoverage(Object(globalThis).__coverage__);
}

/** @type {typeof import('./jest').test} */
function test(title, make, {jestFlags, ...options} = {}) {
  checkArguments(title, make, options);
  const place = callerPlace();
  register(title, async function body() {
    const {testPath, currentTestName} = Object(expect.getState()), root = packageRoot(testPath, start);
    const name = `${path.relative(root, testPath)} > ${currentTestName}`;
    if ((bodies.get(name) ?? body) !== body) throw duplicateName(name, place);
    bodies.set(name, body);
    expect(name).toBeTruthy();  // a project may demand an assertion of each test
    if (served === name) await serveInSandbox(make, options);
    if (served) return;
    const {summary, warning} = await runCampaign({name, root, start, place, ...commandsFor(testPath, currentTestName, jestFlags)}, options);
    console.log(summary);
    if (warning) process.stderr.write(`${name}\n${warning}\n`);  // console.warn would quote the library's source
  }, LONGEST_TIMEOUT_MS);
}

module.exports = {test, fromMap, fromLevel, Rejected};
