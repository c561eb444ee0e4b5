// A store's test under Vitest. The adapter is Vitest again, so the project's aliases, plugins and setup files apply to the store.
import fs from 'node:fs';
import {createRequire} from 'node:module';
import path from 'node:path';
import {isMainThread} from 'node:worker_threads';
// @ts-ignore Vitest is an optional peer dependency.
import {test as register} from 'vitest';

// Vitest would treat the files of a linked package as ES modules.
const require = createRequire(import.meta.url);
const {served, escapePattern, checkArguments, runCampaign, serveTable} = require('./testing.js');
export const {fromMap, fromLevel, Rejected} = require('./api.js');

/** @typedef {{name: string, suite?: Task, tasks?: Task[], file: Task & {filepath: string, projectName?: string}}} Task */

/** The names of its suites, and its own. @param {Task | undefined} task @returns {string[]} */
const titlesOf = (task) => (task && task !== task.file ? [...titlesOf(task.suite), task.name] : []);

/** @param {Task} task @returns {Task[]} */
const testsIn = (task) => task.tasks?.flatMap(testsIn) ?? [task];

/** @param {Task} task */
const nameOf = (task) => [task.file.projectName, task.file.name, ...titlesOf(task)].filter(Boolean).join(' > ');

/** @param {Task} task @param {string[]} flags */
function commandsFor(task, flags) {
  const {filepath, projectName} = task.file;
  const only = ['run', path.relative('.', filepath), '-t', `^${titlesOf(task).map(escapePattern).join('[ >]+')}$`,
                ...(projectName ? ['--project', projectName] : []), ...flags];
  const vitest = path.join(createRequire(filepath).resolve('vitest/package.json'), '../vitest.mjs');
  const quiet = ['--pool=forks', '--reporter=dot', '--no-cache', '--no-color', '--coverage.enabled=false', '--disableConsoleIntercept'];
  const node = [process.execPath, '--require', require.resolve('./vitest-exit.js')];
  return {again: ['npx', 'vitest', ...only], command: [...node, vitest, ...only, ...quiet]};
}

/** The protocol's pipes. Vitest's main process has them, and does not pass them on. */
function openPipes() {
  const folder = `/proc/${isMainThread ? process.ppid : process.pid}/fd`;
  return {input: fs.openSync(`${folder}/3`, 'r'), output: fs.openSync(`${folder}/4`, 'a')};
}

/** @type {typeof import('./vitest.d.mts').test} */
export function test(title, make, {vitestFlags = [], ...options} = {}) {
  checkArguments(title, make, options);
  register(title, {timeout: 0}, async (/** @type {{task: any, signal?: AbortSignal}} */ {task, signal}) => {
    const name = nameOf(task);
    if (testsIn(task.file).filter((other) => nameOf(other) === name).length > 1) {
      throw new Error(`two tests are named '${name}'. Rename one: failures are saved by name`);
    }
    if (!served) return console.log(await runCampaign({name, ...commandsFor(task, vitestFlags), signal}, options));
    if (served !== name) return;
    process.exit = Reflect.get(process, 'reallyExit');  // Vitest has made it throw
    if (Reflect.get(options, 'simulate')) process.channel?.unref();  // a step ends when the event loop is empty
    await serveTable(make, options, openPipes());
  });
}
