// What a row says after its operation. The rows draw these words, and the text filter searches them.
import { NONE, isDrain, numberOf } from './run.js';
import { COUNTED_MAX } from './clauses.js';
import { edgeOf } from './model.js';
import { clauseLabel, clientName, eventSymbol, verdictOf } from './words.js';

/**
 * The beginnings of faults, the views, the leaves and the waits, by the operation that they stand at.
 * @param {any} model @param {number[]} operations those of the rows, in their order
 * @returns {Map<number, string[]>}
 */
export function chipsOf({ run, line, waits }, operations) {
  /** @type {Map<number, string[]>} */
  const chips = new Map();
  const add = (/** @type {number | undefined} */ i, /** @type {string} */ text) => {
    if (i !== undefined) chips.set(i, [...chips.get(i) ?? [], text]);
  };
  const rowAt = (/** @type {number} */ position) => {
    let [low, high] = [0, operations.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (!isDrain(run, operations[middle]) && numberOf(run, operations[middle]) < position) low = middle + 1;
      else high = middle;
    }
    return low;
  };
  const before = (/** @type {number} */ position) => operations[Math.max(0, rowAt(position) - 1)];
  for (const { kind, target, start } of run.faults) add(operations[rowAt(start)], `${kind}${target ? ` of ${target}` : ''} begins`);
  for (const { client, at, name } of run.views) add(before(at), `${clientName(run, client)} installs ${name}`);
  for (const { client, at } of run.leaves) add(before(at), `${clientName(run, client)} leaves`);
  for (const { observed, missing } of waits) add(observed, `would wait for ${eventSymbol(run, line, line.publishOf[missing])}`);
  return chips;
}

/** @param {any} conflict @returns {string} */
export const refutationWords = (conflict) => `\u2717 FALSE: ${conflict.violation.refutation}`;

/**
 * A clause as its row has it. `edge` is the clause in the conflict, if it is there.
 * @param {any} model @param {any} clause @param {any} edge @returns {{text: string, isFalse: boolean}}
 */
export function clauseWords(model, clause, edge) {
  const verdict = verdictOf(model.clauses, clause, edge);
  const isFalse = verdict.endsWith('FALSE');
  const label = `${edge ? `${edge.index} ` : ''}${clauseLabel(model.run, clause)}`;
  return { text: isFalse ? `${verdict} ${label}` : `${label} ${verdict}`.trimEnd(), isFalse };
}

/** Listing all clauses takes quadratic time. @param {any} model @returns {boolean} */
export const searchesAllClauses = (model) => model.line.count <= COUNTED_MAX;

/**
 * A function that gives all remarks on an operation. A long run has only the clauses of its conflict.
 * @param {any} model @param {any} conflict @param {number[]} operations as in `chipsOf`
 * @returns {(operation: number) => string[]}
 */
export function remarksOf(model, conflict, operations) {
  const { line } = model;
  const chips = chipsOf(model, operations);
  const edges = conflict?.edges ?? [];
  return (i) => {
    const event = line.eventOf[i];
    const hasClauses = event !== NONE && line.operation[event] === i && (searchesAllClauses(model) || conflict?.operations.has(i));
    const clauses = hasClauses ? model.clauses.of(event) : [];
    return [...chips.get(i) ?? [], ...conflict?.refuted === i ? [refutationWords(conflict)] : [],
      ...clauses.map((/** @type {any} */ clause) => clauseWords(model, clause, edgeOf(edges, clause)).text)];
  };
}
