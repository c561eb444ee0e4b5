// Gives the second Vitest the configuration of the first.
//
// Before version 4, Vitest overwrites its command line with a title, and an editor starts it without one. The flags then come from the
// shell that has started it. If there is none, the two workers compare their settings, and a difference refuses the test.
'use strict';
const {createHash} = require('node:crypto');
const {inspect} = require('node:util');
const {commandOfProcess, parentOfProcess, selectFlags} = require('./testing-commands.js');

const OF_CONFIGURATION = {
  switches: /^(globals|dom|experimental\..*)$/,
  values: /^(config|configLoader|root|dir|mode|workspace|environment|hookTimeout|sequence\.(hooks|setupFiles)|(.*\.)?execArgv|(env|environmentOptions|provide)\..*)$/,
  short: {c: 'config', r: 'root'},
};
const OF_FILES = {switches: /^exclude$/, values: /^exclude$/, short: {}};
const OF_VM_POOLS = /^--(experimental-(vm-modules|import-meta-resolve)|require)$|suppress-warnings\.cjs$/;
const SHELL_WORD = /(?:[\w@%+=:,./-]|'[^']*'|"[^"$`\\]*")+/g;

/** The arguments of Vitest, if `words` start it. @param {string[]} words */
function argumentsIn(words) {
  const at = words.findIndex((word) => /(^|\/)vitest(\.mjs|\/dist\/cli\.js)?$/.test(word));
  return at < 0 ? undefined : words.slice(at + 1);
}

/** The words of `sh -c SCRIPT`, as npm and npx run it, if that is one command without expansions. @param {string[]} command */
function wordsOfScript([, flag, script = '']) {
  if (flag !== '-c' || /[^ ]/.test(script.replace(SHELL_WORD, ''))) return [];
  return (script.match(SHELL_WORD) ?? []).map((word) => word.replace(/'([^']*)'|"([^"]*)"/g, '$1$2'));
}

/** The user's flags that configure the tests. @param {number} pid of Vitest @param {any} config @param {string[]} [given] by the test */
function userFlags(pid, config, given) {
  const typed = argumentsIn(commandOfProcess(pid)) ?? argumentsIn(wordsOfScript(commandOfProcess(parentOfProcess(pid))));
  const mode = config.env?.MODE ?? 'test';
  const words = typed ?? [...(mode === 'test' ? [] : [`--mode=${mode}`]), ...(config.globals ? ['--globals'] : [])];
  const end = words.includes('--') ? words.indexOf('--') : words.length;
  const repeated = selectFlags(given ?? [], OF_CONFIGURATION).map((flag) => flag.split('=')[0]);
  const flags = selectFlags(words.slice(0, end), OF_CONFIGURATION).filter((flag) => !repeated.includes(flag.split('=')[0]));
  return {flags: [...flags, ...given ?? [], ...words.slice(end)], isComplete: Boolean(typed ?? given),
          excluded: selectFlags(words.slice(0, end), OF_FILES)};
}

/** @param {unknown} value */
const digest = (value) => createHash('sha256').update(inspect(value, {depth: 8, sorted: true})).digest('base64url').slice(0, 8);

/** Digests of what the configuration has decided in this worker. @param {any} worker @returns {Record<string, string[]>} */
function settings({config, environment, providedContext, moduleCache, evaluatedModules}, isFirst = true) {
  const {root, defines, env, setupFiles} = config;
  // A global setup may provide a new port each time.
  const values = {root, define: defines, setupFiles, environment: environment.name, provide: Object.keys(providedContext ?? {})};
  // Vite copies these from the environment, so the second one also has those that a setup file of the first has set.
  const inherited = Object.entries(isFirst ? process.env : {}).filter(([name]) => name.startsWith('VITE_'));
  // The cache also has empty entries for the files of stack traces.
  const modules = [...evaluatedModules?.idToModuleMap ?? moduleCache ?? []]
    .filter(([id, module]) => (module.promise || module.evaluated) && !/node_modules\/@?vite/.test(id)).map(([id]) => id);
  return {...Object.fromEntries(Object.entries(values).map(([name, value]) => [name, [digest(value)]])), imports: modules.map(digest),
          env: [...Object.entries(env), ...inherited].map(digest)};
}

/** An error if `worker` differs from the first one, which may have imported more. @param {Record<string, string[]>} first @param {any} worker */
function checkSettings(first, worker) {
  const [name] = Object.entries(settings(worker, false)).find(([one, digests]) => digests.some((own) => !first[one].includes(own))) ?? [];
  return name && new Error(`the second Vitest differs from the first in '${name}', and the test cannot see your command line. Start Vitest ` +
                           "with npx, or repeat its flags in the test's options: vitestFlags: ['--config', FILE], or [] if it has none");
}

/** An error if this worker lacks flags of Node.js that the `first` one has from its own pool. @param {string[]} first */
function checkNodeFlags(first) {
  const missing = first.filter((flag) => !process.execArgv.includes(flag) && !OF_VM_POOLS.test(flag));
  return missing.length === 0 ? undefined : new Error(
    `the store runs in Vitest's pool 'forks', which lacks these flags of your pool: ${missing.join(' ')}. Add them to poolOptions.forks.execArgv`);
}

module.exports = {userFlags, settings, checkSettings, checkNodeFlags};
