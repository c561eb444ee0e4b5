// Which lanes and rows are shown, and in words what is not. Pure functions of a model and a view's
// settings.
import { NONE, isDrain, numberOf } from './run.js';
import { PAST } from './clocks.js';
import { remarksOf, searchesAllClauses } from './remarks.js';
import { clientName, deed, eventSymbol, messageName, plural, topicName } from './words.js';

const LOGS_OPEN_MAX = 3; // topics with a column of their own where no conflict chooses
const FOLD_MIN = 4;

/** What a view shows when nothing was asked for. */
export function defaultSettings() {
  return {
    client: '', topic: '', kind: '', outcome: '', principle: '', where: '', text: '',
    hiddenLanes: [], folded: false, unfolded: [], byPosition: false, repeats: false, allLanes: false,
  };
}

/**
 * The lanes from left to right: the conflict's clients, its logs, then the other clients by their
 * number of events. Topics that are not in the conflict share one column, and so do the clients beyond
 * the first `fit` lanes, unless all are asked for. `hasBow`: the broken clause bends out of the first lane
 * and back. With `keepsOrder` the other clients stay in the order of the run, whose numbers of events may change.
 */
export function lanesOf(model, conflict, settings, fit = Infinity, keepsOrder = false) {
  const { run, line } = model;
  const inConflict = new Set();
  const topics = new Set();
  if (conflict) {
    for (const i of conflict.operations) {
      if (!isDrain(run, i)) inConflict.add(run.client[i]);
      topics.add(run.topic[i]);
    }
  }
  const all = run.topics.map((_, t) => t);
  const open = settings.allLanes || (topics.size === 0 && all.length <= LOGS_OPEN_MAX)
    ? all
    : topics.size > 0 ? all.filter((t) => topics.has(t)) : all.slice(0, LOGS_OPEN_MAX);
  const folded = all.filter((t) => !open.includes(t));
  const clients = run.clients.map((_, c) => c);
  const first = clients.filter((c) => inConflict.has(c));
  const rest = clients.filter((c) => !inConflict.has(c));
  if (!keepsOrder) rest.sort((a, b) => line.byClient[b].length - line.byClient[a].length || a - b);
  const hidden = new Set(settings.hiddenLanes);
  const others = rest.filter((c) => !hidden.has(`c${c}`));
  const room = settings.allLanes ? Infinity : fit - first.length - open.length - (folded.length > 0 ? 1 : 0);
  // One lane for a single client more would say less than its own.
  const crowd = others.length > room ? others.splice(Math.max(0, Math.min(room - 1, others.length - 2))) : [];
  const lanes = [];
  const add = (lane) => { if (!hidden.has(lane.key)) lanes.push(lane); };
  const addClient = (c) => add({ key: `c${c}`, label: clientName(run, c), client: c, topic: NONE });
  // Without a conflict every client comes before the logs.
  (first.length > 0 ? first : others).forEach(addClient);
  for (const t of open) {
    const label = run.topics.length === 1 ? 'log' : `log ${topicName(run, t)}`;
    add({ key: `t${t}`, label, client: NONE, topic: t });
  }
  if (folded.length > 0) {
    add({
      key: 'other', label: `+${plural(folded.length, 'log')}`, client: NONE, topic: NONE,
      topics: new Set(folded),
    });
  }
  if (first.length > 0) others.forEach(addClient);
  if (crowd.length > 0) {
    add({ key: 'more', label: `${crowd.length} more clients`, client: NONE, topic: NONE, clients: crowd });
  }
  lanes.forEach((lane, i) => { lane.index = i; });
  const ofClient = new Map();
  const ofTopic = new Map();
  for (const lane of lanes) {
    if (lane.client !== NONE) ofClient.set(lane.client, lane.index);
    else if (lane.clients) for (const c of lane.clients) ofClient.set(c, lane.index);
    else if (lane.topic !== NONE) ofTopic.set(lane.topic, lane.index);
    else for (const t of lane.topics) ofTopic.set(t, lane.index);
  }
  const isFirst = (event) => event !== NONE && ofClient.get(line.client[event]) === 0;
  const hasBow = (conflict?.edges ?? []).some((edge) => edge.isBroken && isFirst(edge.beforeEvent) && isFirst(edge.afterEvent));
  return { lanes, ofClient, ofTopic, hasBow };
}

const KINDS = {
  publish: (run, i) => run.isWrite[i] === 1,
  observe: (run, i) => !run.isWrite[i] && !isDrain(run, i) && run.message[i] !== NONE,
  nothing: (run, i) => !run.isWrite[i] && !isDrain(run, i) && run.message[i] === NONE,
  drain: (run, i) => isDrain(run, i),
};

/** The tests that an operation has to pass, each with its words. */
function testsOf(model, conflict, selection, settings) {
  const { run, line, clocks } = model;
  const tests = [];
  const add = (words, test) => tests.push({ words, test });
  if (settings.client !== '') {
    const c = Number(settings.client);
    add(`by ${clientName(run, c)}`, (i) => run.client[i] === c);
  }
  if (settings.topic !== '') {
    const t = Number(settings.topic);
    add(`on ${topicName(run, t)}`, (i) => run.topic[i] === t);
  }
  if (KINDS[settings.kind]) {
    const words = {
      publish: 'publishes', observe: 'observations', nothing: 'reads that brought no message',
      drain: 'lines of the final read',
    };
    add(`only ${words[settings.kind]}`, (i) => KINDS[settings.kind](run, i));
  }
  if (settings.outcome !== '') {
    const words = { o: 'acknowledged', f: 'failed', i: 'of unknown outcome' };
    add(`only ${words[settings.outcome]}`, (i) => run.outcome[i] === settings.outcome);
  }
  if (settings.principle !== '') {
    const why = Number(settings.principle);
    add(`that add a P${why} clause`, (i) => {
      const event = line.eventOf[i];
      return event !== NONE && model.clauses.of(event).some((clause) => clause.why === why);
    });
  }
  if (settings.where === 'cycle' && conflict) {
    add('in the conflict', (i) => conflict.operations.has(i));
  }
  if (settings.where === 'past' && selection && selection.event !== NONE) {
    add(`in the past of ${eventSymbol(run, line, selection.event)}`, (i) => {
      const event = line.eventOf[i];
      return event !== NONE && (event === selection.event || selection.cone.of[event] === PAST);
    });
  }
  if (settings.text.trim() !== '') {
    const wanted = settings.text.trim().toLowerCase();
    const remarks = remarksOf(model, conflict, model.order.filter((i) => settings.repeats || !model.repeats[i]));
    const has = (text) => text.toLowerCase().includes(wanted);
    add(`with "${settings.text.trim()}"${searchesAllClauses(model) ? '' : ' (clauses outside the conflict are not searched)'}`,
      (i) => has(textOf(model, i)) || remarks(i).some(has));
  }
  if (clocks && settings.hiddenLanes.length > 0) {
    const clients = new Set(settings.hiddenLanes.filter((k) => k[0] === 'c').map((k) => Number(k.slice(1))));
    if (clients.size > 0) {
      const names = [...clients].map((c) => clientName(run, c)).join(', ');
      add(`not of the hidden lanes ${names}`, (i) => !clients.has(run.client[i]));
    }
  }
  return tests;
}

/** An operation as a line of text, for the text filter and for assistive technology. */
export function textOf(model, i) {
  const { run, line } = model;
  const event = line.eventOf[i];
  const symbol = event !== NONE && line.operation[event] === i ? `${eventSymbol(run, line, event)} ` : '';
  const slot = run.slot[i] === NONE ? '' : ` at offset ${run.slot[i]}`;
  return `${symbol}${clientName(run, run.client[i])} ${deed(run, i)} on ${topicName(run, run.topic[i])}${slot}`;
}

/**
 * The rows of a view, and what they leave out. A row is {operation, event}; or, folded, {operation,
 * folded, members, from, to}: operations in no edge that is in view.
 */
export function rowsOf(model, conflict, selection, settings) {
  const { run, line } = model;
  const tests = testsOf(model, conflict, selection, settings);
  const shown = [];
  let quiet = 0;
  let hidden = 0;
  for (const i of model.order) {
    const keep = conflict?.operations.has(i) ?? false;
    if (model.repeats[i] && !settings.repeats && !keep && settings.kind !== 'nothing') {
      ++quiet;
      continue;
    }
    if (tests.every(({ test }) => test(i))) shown.push(i);
    else ++hidden;
  }
  const unfolded = new Set(settings.unfolded);
  const rows = [];
  const push = (i) => {
    const event = line.eventOf[i];
    rows.push({ operation: i, event: event !== NONE && line.operation[event] === i ? event : NONE });
  };
  if (!settings.folded) {
    shown.forEach(push);
  } else {
    let begin = 0;
    while (begin < shown.length) {
      let end = begin;
      while (end < shown.length && !inView(model, conflict, selection, shown[end])) ++end;
      if (end - begin >= FOLD_MIN && !unfolded.has(shown[begin])) {
        rows.push({
          operation: shown[begin], event: NONE, folded: end - begin, members: shown.slice(begin, end),
          from: numberOf(run, shown[begin]), to: numberOf(run, shown[end - 1]),
        });
      } else {
        for (let k = begin; k < end; ++k) push(shown[k]);
      }
      if (end < shown.length) push(shown[end]);
      begin = end + 1;
    }
  }
  const inFolds = rows.reduce((sum, row) => sum + (row.folded ?? 0), 0);
  return { rows, words: hiddenWords(run, tests, { shown: shown.length, hidden, quiet, inFolds }) };
}

/** Whether an operation has an edge that is drawn now: of the conflict, or at the selection. */
function inView(model, conflict, selection, i) {
  if (conflict?.operations.has(i)) return true;
  if (!selection || selection.operation === NONE) return false;
  if (i === selection.operation) return true;
  const { run, line } = model;
  const event = line.eventOf[i];
  const m = run.message[selection.operation];
  if (m !== NONE && run.message[i] === m) return true;
  return event !== NONE && selection.event !== NONE &&
    (line.previous[event] === selection.event || line.previous[selection.event] === event);
}

function hiddenWords(run, tests, { shown, hidden, quiet, inFolds }) {
  const parts = [];
  if (tests.length > 0) {
    parts.push(`Showing ${plural(shown, 'operation')} ${tests.map(({ words }) => words).join(', ')}; ` +
      `${hidden.toLocaleString('en')} hidden.`);
  } else {
    parts.push(`Showing ${plural(shown, 'operation')}.`);
  }
  if (inFolds > 0) parts.push(`${inFolds.toLocaleString('en')} of them ${inFolds === 1 ? 'is' : 'are'} folded.`);
  if (quiet > 0) parts.push(`${plural(quiet, 'read')} that brought nothing new ${quiet === 1 ? 'is' : 'are'} left out.`);
  if (run.leftOut > 0) {
    parts.push(`${plural(run.leftOut, 'operation')} of this run are not in this file.`);
  }
  return parts.join(' ');
}

/** The row's sentence for a screen reader: "Event 5 of 5, A observes B1. Breaks P3: C2 before B1." */
export function announcement(model, conflict, row, index, count) {
  if (row.folded) return `${plural(row.folded, 'operation')} folded, ${row.from} to ${row.to}`;
  const { run } = model;
  const i = row.operation;
  let text = `Row ${index + 1} of ${count}, number ${numberOf(run, i)}, ` +
    `${clientName(run, run.client[i])} ${deed(run, i)}.`;
  for (const edge of conflict?.edges ?? []) {
    if (edge.learnedFrom !== i) continue;
    const before = eventSymbolOf(model, edge.before);
    const after = eventSymbolOf(model, edge.after);
    text += edge.isBroken ? ` Breaks P${edge.why}: ${before} before ${after}.`
      : ` Teaches clause ${edge.index} of the conflict: ${before} before ${after}.`;
  }
  if (conflict?.refuted === i) text += ` Breaks ${conflict.violation.guarantees.join(', ')}: ${conflict.violation.refutation}.`;
  return text;
}

function eventSymbolOf(model, symbol) {
  const label = clientName(model.run, symbol.client);
  return /[A-Za-z]$/.test(label) ? `${label}${symbol.step}` : `${label}.${symbol.step}`;
}

/** The three endings of a wait, in words. */
export function waitWords(model, wait) {
  const { run } = model;
  const reader = clientName(run, wait.reader);
  const begin = `${messageName(run, wait.message)} would wait at ${reader} for ` +
    `${messageName(run, wait.missing)}: needs ${plural(wait.needs, 'message')} of ${clientName(run, wait.process)}, has ${wait.has}`;
  if (wait.releasedEvent === NONE) return `${begin}; still waiting at the end of the run`;
  const held = heldEvents(model, wait);
  return `${begin}; released by ${eventSymbol(run, model.line, wait.releasedEvent)} ` +
    `(${plural(held, 'event')} later)`;
}

/** How many of the reader's own events later a wait ended. */
export function heldEvents(model, wait) {
  const end = wait.releasedEvent === NONE ? Infinity : model.line.step[wait.releasedEvent];
  const last = model.line.byClient[wait.reader].length;
  return (end === Infinity ? last + 1 : end) - model.line.step[wait.event];
}
