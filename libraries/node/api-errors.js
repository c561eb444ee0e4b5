// Describes the errors of the user's code. CausalCheck decides what they mean.
'use strict';
const fs = require('node:fs');
const path = require('node:path');
const {fileURLToPath} = require('node:url');
const {inspect, types} = require('node:util');
const {Rejected} = require('./causalcheck.js');
const {AdapterError} = require('./api-values.js');

/** @typedef {{kind: string, types: string[], codes: string[], stack: string[]}} Facts */
/** @typedef {[status: string, text: string, place?: string, facts?: Facts]} Problem */
/** @typedef {{error: unknown, kind: 'assertion' | 'unhandled'}} Stray */

const STATEMENT_MAX = 160;
const FRAMES_MAX = 8;
const TEXT_MAX = 4000;
const CAUSES_MAX = 8;
const LIBRARY_FILE = /^(causalcheck|node-test|(api|simulation|testing|vitest|jest)(-\w+)?)\.m?js$/;
const RUNNER_FILE = /\/node_modules\/(@?vitest|@?jest(-[\w-]+)?|expect|chai|tinypool|@sinonjs)\//;
const startFolder = process.cwd();

/** Thrown to skip the test. */
class Skip extends Error {}

/** A generated adapter has its own files beside the library's. @param {string} file */
const isOfLibrary = (file) => path.dirname(file) === __dirname && LIBRARY_FILE.test(path.basename(file));

/** Under Jest, the errors of Node.js come from another realm. @param {unknown} value */
const isError = (value) => value instanceof Error || types.isNativeError(value);

/** @param {string} frame a line of a stack trace */
function parseFrame(frame) {
  const [, name, place = '', line, column] = /^ +at (?:([^/]*?) \(|async )?(.*):(\d+):(\d+)\)?$/.exec(frame) ?? [];
  return {name: name?.replace(/^VirtualTimer\.(<anonymous>)?/, '') || undefined,
          file: place.startsWith('file:') ? fileURLToPath(place) : place, line: Number(line), column: Number(column)};
}

/** The frames outside Node.js, this library and the test runner, innermost first. @param {any} error */
function userFrames(error) {
  const frames = String(error?.stack).split('\n').map(parseFrame);
  return frames.filter(({file}) => path.isAbsolute(file) && !isOfLibrary(file) && !RUNNER_FILE.test(file));
}

/** Whether the innermost frame outside Node.js and this library is a test runner's. @param {Error} error */
function isFromRunner(error) {
  const frame = String(error.stack).split('\n').map(parseFrame).find(({file}) => path.isAbsolute(file) && !isOfLibrary(file));
  return RUNNER_FILE.test(frame?.file ?? '');
}

/** @param {unknown} error */
function stackOf(error) {
  const frames = userFrames(error);
  const own = frames.findIndex(({file}) => !file.includes('/node_modules/'));
  if (own >= FRAMES_MAX) frames[FRAMES_MAX - 1] = frames[own];
  return frames.slice(0, FRAMES_MAX).map(({name = '<anonymous>', file, line}) => {
    const shown = file.startsWith(`${startFolder}/`) ? file.slice(startFolder.length + 1) : file;
    return `${name.replace(/^(async )?(Object\.|Module\.)?| \[as .*/g, '')} (${shown}:${line})`;
  });
}

/** @param {any} error */
function typesOf(error) {
  const names = [];
  for (let kind = Object.getPrototypeOf(error); kind; kind = Object.getPrototypeOf(kind)) names.push(kind.constructor?.name);
  if (!names.includes(error.name)) names.unshift(error.name);
  return names.filter((name) => name !== 'Object');
}

/** @param {any} error */
const codesOf = (error) => [error.code, error.sqlState, error.code === 'ERR_SQLITE_ERROR' && `SQLITE_${error.errcode}`];

/** @param {any[]} values @returns {string[]} */
const distinctNames = (values) => [...new Set(values.filter((one) => one && typeof one === 'string'))];

/** @param {any} error @param {string} [kind] @returns {Facts} */
function factsOf(error, kind = error?.name === 'AssertionError' || 'matcherResult' in Object(error) ? 'assertion' : 'error') {
  const chain = [];
  for (const rest = [error]; rest.length > 0 && chain.length < CAUSES_MAX;) {
    const one = rest.shift();
    if (Object(one) !== one) continue;
    chain.push(one);
    rest.push(one.cause, ...(Array.isArray(one.errors) ? one.errors.slice(0, CAUSES_MAX) : []));
  }
  return {kind, types: distinctNames(chain.flatMap(typesOf)), codes: distinctNames(chain.flatMap(codesOf)),
          stack: chain.map(stackOf).find((stack) => stack.length > 0) ?? []};
}

/** An assertion may quote whole values, and a response has a size limit. @param {string} text */
const shortened = (text) => (text.length <= TEXT_MAX ? text : `${text.slice(0, TEXT_MAX).toWellFormed()}... (${text.length} characters)`);

/** @param {unknown} error */
function textOf(error) {
  if (!isError(error)) return shortened(inspect(error, {breakLength: Infinity}));
  // A counterexample shows only the first line, and Jest prints the compared values below it.
  const text = shortened(String(error));
  return 'matcherResult' in Object(error) ? text.replace(/\s*\n\s*/g, ' ') : text;
}

/** @type {Map<string, string>} by the line of a stack trace */
const statements = new Map();

/** "split: this.keys.pop();", unless that is a throw, which several causes may share. @param {string} frame */
function statementOf(frame) {
  const {name, file, line, column} = parseFrame(frame);
  if (!file || isOfLibrary(file) || !fs.existsSync(file)) return '';
  const text = fs.readFileSync(file, 'utf8').split('\n')[Number(line) - 1] ?? '', start = Number(column) - 1;
  if (/^(throw|new)\b/.test(text.slice(start)) || /\bthrow\b/.test(text)) return '';
  const statement = (text.length > STATEMENT_MAX ? text.slice(start, start + STATEMENT_MAX) : text).trim();
  return statement && `${name?.replace(/^\S*\.| \[as .*/g, '') ?? 'a function'}: ${statement}`;
}

/** Where the language has raised `error` in the store's own code, or else ''. @param {unknown} error */
function placeOf(error) {
  if (!(error instanceof TypeError || error instanceof ReferenceError)) return '';
  const frame = /^ +at .*/m.exec(String(error.stack))?.[0] ?? '';
  if (!statements.has(frame)) statements.set(frame, statementOf(frame));
  return statements.get(frame);
}

/** Whether an error of `close` fails the test. Any other is a warning. @param {any} error */
const failsTest = (error) => factsOf(error).kind === 'assertion' || (['TypeError', 'ReferenceError'].includes(error?.name) && !error.cause);

/** What a call that ended with `error` reports. @param {any} error @param {string} [kind] @returns {Problem} */
function problemOf(error, kind) {
  if (error instanceof Rejected && !kind) return ['rejected', shortened(error.message)];
  if (error instanceof AdapterError) return ['failed', String(error)];
  return ['threw', textOf(error), placeOf(error), factsOf(error, kind)];
}

/** The fields of a response for an error outside a call. @param {unknown} error @param {string} [kind] */
function errorFields(error, kind) {
  const facts = factsOf(error, kind);
  return {text: [textOf(error), ...facts.stack].join('\n    at '), facts};
}

/** Failures that no call throws: unhandled errors, and the runner's soft assertions. The next call that ends reports the first one. */
const strays = {
  /** @type {Stray | undefined} */
  first: undefined,
  /** How many requests with calls are under way. */
  stretches: 0,
  /** @type {Set<() => void>} told of an unhandled error, after which a call may never end */
  listeners: new Set(),
  /** @type {() => unknown} removes the failed soft assertions from the runner, and returns the first */
  takeSoft: () => undefined,

  /** @param {unknown} error */
  addUnhandled(error) {
    this.first ??= {error, kind: 'unhandled'};
    for (const listener of this.listeners) if (this.first) listener();
  },

  /** @returns {Stray | undefined} */
  take() {
    const {first} = this, error = this.takeSoft();
    this.first = undefined;
    return error ? {error, kind: 'assertion'} : first;
  },
};

const {writeSync} = fs;  // a simulation replaces it

/** Tells CausalCheck whose output follows. @param {string} mark */
const markOutput = (mark) => writeSync(2, `\x1ecausalcheck ${mark}\n`);

module.exports = {markOutput, Skip, errorFields, factsOf, failsTest, isFromRunner, problemOf, stackOf, strays, userFrames};
