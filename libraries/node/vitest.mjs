// A store's test under Vitest. The adapter is Vitest again, so the project's aliases, plugins and setup files apply to the store.
import {randomUUID} from 'node:crypto';
import fs from 'node:fs';
import {createRequire} from 'node:module';
import path from 'node:path';
import {isMainThread} from 'node:worker_threads';
// @ts-ignore Vitest is an optional peer dependency.
import {test as register} from 'vitest';

// Vitest would treat the files of a linked package as ES modules.
const require = createRequire(import.meta.url);
const {strays} = require('./api-errors.js');
const {served, callerPlace, checkArguments, duplicateName, runCampaign, serveTable, withSkip} = require('./testing.js');
const {escapePattern, folderOfProcess, packageRoot} = require('./testing-commands.js');
const {userFlags, settings, checkSettings, checkNodeFlags} = require('./vitest-settings.js');
export const {fromMap, fromLevel, Rejected} = require('./api.js');

/** @typedef {{name: string, suite?: Task, tasks?: Task[], file: Task & {filepath: string, projectName?: string}}} Task */

const mainProcess = isMainThread ? process.ppid : process.pid;

/** @returns {any} */
const worker = () => Reflect.get(globalThis, '__vitest_worker__');

/** The names of its suites, and its own. @param {Task | undefined} task @returns {string[]} */
const titlesOf = (task) => (task && task !== task.file ? [...titlesOf(task.suite), task.name] : []);

/** @param {Task} task @returns {Task[]} */
const testsIn = (task) => task.tasks?.flatMap(testsIn) ?? [task];

/** @param {Task} task @param {string} file */
const nameOf = (task, file = task.file.name) => [task.file.projectName, file, ...titlesOf(task)].filter(Boolean).join(' > ');

/** Reports the coverage of an adapter as that of one more test file. @param {any} saved by vitest-coverage.mjs */
function addCoverage({content, ...suite}) {
  const id = `causalcheck-${randomUUID()}`;
  if (content) {
    suite.coverage = path.join(worker().config.coverage.coverageFilesDirectory, `${id}.json`);
    fs.writeFileSync(suite.coverage, content);
  }
  return worker().rpc.onAfterSuiteRun({...suite, testFiles: [id]});
}

/** @param {Task} task @param {string} start @param {string[] | undefined} given the option vitestFlags */
function commandsFor(task, start, given) {
  const {filepath, projectName} = task.file, {coverage} = worker().config;
  const {flags, isComplete, excluded} = userFlags(mainProcess, worker().config, given);
  const only = ['-t', `^${titlesOf(task).map(escapePattern).join('[ >]+')}$`, ...(projectName ? ['--project', projectName] : []), ...flags];
  const vitest = path.join(createRequire(filepath).resolve('vitest/package.json'), '../vitest.mjs');
  const quiet = ['--pool=forks', '--reporter=dot', '--no-cache', '--no-color', '--disableConsoleIntercept'];
  const measured = coverage.enabled
    ? ['--coverage.enabled', `--coverage.provider=${coverage.provider}`, `--reporter=${require.resolve('./vitest-coverage.mjs')}`]
    : ['--coverage.enabled=false'];
  const node = [process.execPath, '--require', require.resolve('./vitest-exit.js')];
  return {again: ['npx', 'vitest', 'run', path.relative(start, filepath), ...only], build: flags,
          command: [...node, vitest, 'run', filepath, ...excluded, ...quiet, ...measured, ...only],
          addCoverage: coverage.enabled ? addCoverage : undefined,
          env: {CAUSALCHECK_VITEST: isComplete ? '' : JSON.stringify(settings(worker())),
                CAUSALCHECK_VITEST_NODE: JSON.stringify(isMainThread && worker().config.pool === 'forks' ? [] : process.execArgv)}};
}

/** The protocol's pipes. Vitest's main process has them, and does not pass them on. */
function openPipes() {
  const folder = `/proc/${mainProcess}/fd`;
  return {input: fs.openSync(`${folder}/3`, 'r'), output: fs.openSync(`${folder}/4`, 'a')};
}

/** Removes the failures of expect.soft from a test's `result`, and returns the first. @param {{state: string, errors?: Error[]}} result */
function takeSoftFailure(result) {
  if (!result.errors?.length) return undefined;
  const [{name, message, stack}] = result.errors.splice(0);
  result.state = 'run';
  return Object.assign(new Error(message), {name, stack});
}

/** @param {Function} make @param {import('./node-test.js').TestOptions} options @param {any} context */
async function serveInWorker(make, options, context) {
  const mismatch = checkNodeFlags(JSON.parse(process.env.CAUSALCHECK_VITEST_NODE ?? '[]')) ??
                   (process.env.CAUSALCHECK_VITEST && checkSettings(JSON.parse(process.env.CAUSALCHECK_VITEST), worker()));
  process.exit = Reflect.get(process, 'reallyExit');  // Vitest has made it throw
  strays.takeSoft = () => takeSoftFailure(context.task.result);
  withSkip(context);
  if (options.simulate) process.channel?.unref();  // a step ends when the event loop is empty
  try {
    await serveTable((/** @type {unknown} */ environment) => (mismatch ? Promise.reject(mismatch) : make(environment, context)), options, openPipes());
  } finally {
    process.channel?.ref();
  }
}

/** @type {typeof import('./vitest.d.mts').test} */
export function test(title, make, {vitestFlags, ...options} = {}) {
  checkArguments(title, make, options);
  const place = callerPlace();
  register(title, {timeout: 0, ...(served && {retry: 0, repeats: 0})}, async (/** @type {any} */ context) => {
    const {task, signal} = context, start = folderOfProcess(mainProcess), root = packageRoot(task.file.filepath, start);
    const name = nameOf(task, path.relative(root, task.file.filepath));
    if (testsIn(task.file).filter((other) => nameOf(other) === nameOf(task)).length > 1) throw duplicateName(name, place);
    context.expect(name).toBeTruthy();  // a project may demand an assertion of each test
    if (served) return served === name ? serveInWorker(make, options, context) : undefined;
    const {isSkipped, summary, warning} =
      await runCampaign({name, root, start, place, signal, ...commandsFor(task, start, vitestFlags)}, options);
    // Some reporters hide the console of a test that passes.
    if (warning) process.stderr.write(`${name}\n${warning}\n`);
    return isSkipped ? context.skip(summary) : console.log(summary);
  });
}
