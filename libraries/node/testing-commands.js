// Finds out how the user has started the test runner, and writes commands that start it in the same way.
'use strict';
const fs = require('node:fs');
const path = require('node:path');
const {pathToFileURL} = require('node:url');

const shellWord = Reflect.get(require('./causalcheck.js'), '_shellWord');
const OF_THE_RUNNER = /^--(test|watch|inspect(?!-port)|experimental-test-(coverage|isolation))/;
const OF_DIAGNOSTICS = /^--(inspect|trace-|no-warnings|no-deprecation|disable-warning|enable-source-maps|stack-trace|(cpu|heap)-prof|max-old)/;
const SECRET_FLAG = /^--([\w.-]*(?:password|passwd|secret|token|(?:api|access)[-_]?key)(?==)|[\w.-]+(?==.*:\/\/[^/]*:[^/]*@))/i;

/** A pattern for exactly `text`, on one line and in characters that a terminal prints as they are. @param {string} text */
const escapePattern = (text) => text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&').replace(/[\p{C}\p{Zl}\p{Zp}]/gu,
  (hidden) => hidden.split('').map((unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`).join(''));

/** Empty if the process is gone or hidden. @param {number} pid @param {string} name */
function processFile(pid, name) {
  try {
    return fs.readFileSync(`/proc/${pid}/${name}`, 'utf8');
  } catch (error) {
    if (['ENOENT', 'ESRCH', 'EACCES', 'EPERM'].includes(Object(error).code)) return '';
    throw error;
  }
}

/** @param {number} pid */
const commandOfProcess = (pid) => processFile(pid, 'cmdline').replace(/\0+$/, '').split('\0');

/** @param {number} pid */
const parentOfProcess = (pid) => Number(/^PPid:\s*(\d+)/m.exec(processFile(pid, 'status'))?.[1]);

/** @param {number} pid */
const folderOfProcess = (pid) => fs.readlinkSync(`/proc/${pid}/cwd`);

/** The folder of the package that has `file`, or else `start`. @param {string} file @param {string} start */
function packageRoot(file, start) {
  for (const marks of [['package.json', '.git'], ['causalcheck-corpus', 'node_modules/causalcheck']]) {
    for (let folder = path.dirname(file); folder !== '/'; folder = path.dirname(folder)) {
      if (marks.some((mark) => fs.existsSync(path.join(folder, mark)))) return folder;
    }
  }
  return start;
}

/** Each flag with the words between it and the next one. @param {string[]} words */
function flagGroups(words) {
  /** @type {string[][]} */
  const groups = [];
  for (const word of words) {
    if (word.startsWith('-') || groups.length === 0) groups.push([]);
    groups.at(-1)?.push(word);
  }
  return groups;
}

/** The flags of Node.js in `words`, without those of its test runner. @param {string[]} words */
const nodeFlags = (words) => flagGroups(words).filter(([flag]) => !OF_THE_RUNNER.test(flag));

/** The flag --test-global-setup in `words` as one word, if it is there. @param {string[]} words */
const globalSetupFlag = (words) => joinValues(words, () => true).filter((word) => /^--test-global-setup=./.test(word)).slice(0, 1);

/**
 * The flags in `words` whose names, in camel case, match one of `kinds`. Each is returned as one word, such as `--config=a.js`.
 * @param {string[]} words @param {{switches: RegExp, values: RegExp, lists?: RegExp, short: Record<string, string>}} kinds
 */
function selectFlags(words, {switches, values, lists, short}) {
  return flagGroups(words).flatMap(([flag, ...rest]) => {
    const [, no = '', written = '', attached] = /^--?(no-)?([^=]+)(?:=(.*))?$/s.exec(flag) ?? [];
    const name = short[written] ?? written.replace(/(?<!\..*)-(\w)/g, (_, letter) => letter.toUpperCase());
    const given = attached === undefined ? rest : [attached, ...rest];
    if (lists?.test(name)) return given.map((value) => `--${name}=${value}`);
    if (!values.test(name) && !switches.test(name)) return [];
    const hasValue = !no && given.length > 0 && (attached !== undefined || values.test(name) || /^(true|false)$/.test(given[0]));
    return hasValue ? `--${name}=${given[0]}` : `--${no}${name}`;
  });
}

/** Absolute paths, as tsx has for its loaders, would not fit another checkout. @param {string} word @param {string} folder */
const portable = (word, folder) => (folder === '/' ? word : word.replace(`${pathToFileURL(folder)}/`, './').replace(`${folder}/`, './'));

/** `words`, with each flag that `joins` accepts and its value as one word. @param {string[]} words @param {(flag: string) => boolean} joins */
function joinValues(words, joins) {
  return flagGroups(words).flatMap(([flag, ...rest]) =>
    (/^-[^=]+$/.test(flag) && rest.length > 0 && joins(`${flag}=${rest[0]}`) ? [`${flag}=${rest[0]}`, ...rest.slice(1)] : [flag, ...rest]));
}

/** The line to paste in the folder `start`. It takes secrets from variables. @param {string[]} words @param {string} start */
function shellCommand(words, start) {
  const options = process.env.NODE_OPTIONS ? [`NODE_OPTIONS=${shellWord(portable(process.env.NODE_OPTIONS, start))}`] : [];
  const quoted = joinValues(words, (flag) => SECRET_FLAG.test(flag)).map((word) => {
    const [flag, name] = SECRET_FLAG.exec(word) ?? [];
    if (name) return `${flag}="\${${name.replace(/\W/g, '_').toUpperCase()}:?}"`;
    return /^-[\w=./-]+$/.test(word) ? portable(word, start) : shellWord(portable(word, start));
  });
  return [...options, ...quoted].join(' ');
}

/** `flags` in a form that depends on neither the machine nor the folder `start`. @param {string[]} flags @param {string} start @param {string} root */
function buildWords(flags, start, root) {
  const words = joinValues(flags, () => true).filter((word) => !OF_DIAGNOSTICS.test(word) && !SECRET_FLAG.test(word));
  return [...new Set(words.map((word) => word.replace(/(?<==).+/s, (value) => {
    const [, module] = /.*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(value) ?? [];
    const file = path.resolve(start, portable(value, start));
    return module ?? (/[./]/.test(value) && fs.existsSync(file) ? path.relative(root, file) : value);
  })))].sort();
}

module.exports = {buildWords, commandOfProcess, escapePattern, folderOfProcess, globalSetupFlag, nodeFlags, packageRoot, parentOfProcess,
                  selectFlags, shellCommand};
