// What a message in a hold-back queue waits for now. A backend tells only what the message lacked when it
// came, and counts in its own way, so this goes by the clocks of the page, which count events.
import { NONE } from './run.js';
import { clockOf } from './clocks.js';

/**
 * For each client, the step of its last publish before `publish` in the causal order, or 0.
 * @param {any} model @param {number} publish an event @returns {number[]}
 */
function stepsNeeded({ line, clocks }, publish) {
  const needs = clockOf(clocks, publish);
  let before = line.previous[publish];
  while (before !== NONE && !(line.isPublish[before] && line.leadsOn[before])) before = line.previous[before];
  needs[line.client[publish]] = before === NONE ? 0 : line.step[before];
  return needs;
}

/**
 * The clock of a client's latest event.
 * @param {any} model @param {number} client @returns {number[]}
 */
export function presentClock({ run, line, clocks }, client) {
  const latest = line.byClient[client].at(-1);
  return latest === undefined ? run.clients.map(() => 0) : clockOf(clocks, latest);
}

/**
 * "C2 waits for B: needs 3, has 1". Where the clocks do not tell, it says what the message lacked when it came.
 * @param {any} model @param {string} at who holds it
 * @param {{message: string, blockedBy: {process: string, needed: number}}} held @returns {string}
 */
export function heldWords(model, at, { message, blockedBy }) {
  const { run, line } = model;
  const holder = run.clients.indexOf(at);
  const blocker = run.clients.indexOf(blockedBy.process);
  if (blocker === NONE) return `${message} came before number ${blockedBy.needed} of ${blockedBy.process}`;
  const publish = line.publishOf[run.messages.indexOf(message)] ?? NONE;
  if (holder !== NONE && publish !== NONE) {
    const needs = stepsNeeded(model, publish);
    const has = presentClock(model, holder);
    const missing = [blocker, ...needs.keys()].find((c) => c !== holder && has[c] < needs[c]);
    if (missing !== undefined) return `${message} waits for ${run.clients[missing]}: needs ${needs[missing]}, has ${has[missing]}`;
  }
  return `${message} came before a message of ${blockedBy.process}`;
}
