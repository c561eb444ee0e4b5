// A store's test under node:test. node-test.d.ts has the options.
'use strict';
const path = require('node:path');
const runner = require('node:test');
const {pathToFileURL} = require('node:url');
const {fromMap, fromLevel, Rejected} = require('./api.js');
const {served, escapePattern, checkArguments, runCampaign, serveTable} = require('./testing.js');

const OF_THE_RUNNER = /^--(test|watch|inspect(?!-port)|experimental-test-(coverage|isolation))/;
const OF_LOADERS = /^(-r|-C|--(import|require|loader|conditions|env-file|experimental-))/;

/** @type {Set<string>} */
const names = new Set();

/** The flags of this process but for the runner's, each with its value. */
function nodeFlags() {
  /** @type {string[][]} */
  const flags = [];
  for (const word of process.execArgv) {
    if (word.startsWith('-')) flags.push([]);
    flags.at(-1)?.push(word);
  }
  return flags.filter(([flag]) => !OF_THE_RUNNER.test(flag));
}

/** tsx names its loaders by absolute paths, which another checkout does not have. @param {string} word */
const portable = (word) => word.replace(`${pathToFileURL('.')}/`, './').replace(`${process.cwd()}/`, './');

/** @type {typeof import('./node-test').test} */
function test(title, make, options = {}) {
  checkArguments(title, make, options);
  const file = path.relative('.', process.argv[1]), name = `${file} > ${title}`;
  if (names.has(name)) throw new Error(`${file} has two tests named '${title}'. Rename one: failures are saved by name`);
  names.add(name);
  const only = [`--test-name-pattern=^${escapePattern(title)}$`, file];
  return runner.test(title, {timeout: Infinity}, async (context) => {
    if (served) return served === name ? serveTable(make, options, {input: 3, output: 4}) : undefined;
    const loaders = nodeFlags().filter(([flag]) => OF_LOADERS.test(flag)).flat().map(portable);
    const again = ['node', ...loaders, '--test', ...only], command = [process.execPath, ...nodeFlags().flat(), ...only];
    const checked = await runCampaign({name, again, command, signal: context.signal}, options);
    for (const line of checked.split('\n')) context.diagnostic(line);
  });
}

module.exports = {test, fromMap, fromLevel, Rejected};
