// A run told record by record comes to the same page as the recorded one.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LiveBlock, recordWords } from '../../model/live_block.js';
import { modelOf } from '../../model/model.js';
import { heldWords } from '../../model/queues.js';
import { eventSymbol } from '../../model/words.js';
import { clockOf } from '../../model/clocks.js';
import { fixtures, random } from './facts.js';

const all = [...fixtures(), ...random(100)];

const clocksByEvent = ({ run, line, clocks }) => Object.fromEntries(
  Array.from({ length: line.count }, (_, e) => [eventSymbol(run, line, e), clockOf(clocks, e)]));

test('told to its end it has the events and clocks of the recorded run', () => {
  for (const { name, model, records } of all) {
    const live = new LiveBlock();
    for (const record of records) live.take(record);
    assert.equal(live.ended, true);
    const told = modelOf(live.snapshot(), '');
    assert.deepEqual(clocksByEvent(told), clocksByEvent(model), name);
    assert.equal(told.conflicts.length, model.conflicts.length);
    told.conflicts.forEach((conflict, k) => {
      const words = (m, c) => c.edges.map((e) => [e.why, m.run.clients[m.run.client[e.learnedFrom]], m.run.start[e.learnedFrom]]);
      assert.deepEqual(words(told, conflict), words(model, model.conflicts[k]), name);
    });
  }
});

test('views come record by record as the report has them', () => {
  const { model, records } = all.find(({ name }) => name.includes('view-change-breaks'));
  const live = new LiveBlock();
  for (const record of records) live.take(record);
  assert.deepEqual(modelOf(live.snapshot(), '').run.views, model.run.views);
  assert.ok(records.map(recordWords).includes('view_installed: view 2 {B, C} at C'));
});

test('at every moment on the way there is a page', () => {
  for (const { records } of all.slice(0, 60)) {
    const live = new LiveBlock();
    for (const record of records) {
      live.take(record);
      modelOf(live.snapshot(), '');
    }
  }
});

test('every record but the first and the last says what is known so far', () => {
  for (const { records } of all) {
    assert.equal(records[0].type, 'run');
    assert.equal(records.at(-1).type, 'ended');
    for (const record of records.slice(1, -1)) assert.match(record.so_far.verdict, /^(holds|breaks)$/);
  }
});

test('a queue holds until the delivery', () => {
  const live = new LiveBlock();
  live.take({ type: 'run', title: '', clients: ['A', 'B', 'C'], topics: ['t'], nodes: [], declared: {} });
  const held = { type: 'message_held', message: 'C2', at: 'A', from: 'C', position: 7, blocked_by: { process: 'B', needed: 1, present: 0 } };
  live.take(held);
  assert.deepEqual(live.queues.get('A').map(({ message, blockedBy }) => [message, blockedBy]), [['C2', held.blocked_by]]);
  assert.equal(recordWords(held), 'message_held: C2 at A, blocked by B');
  live.take({ type: 'message_delivered', message: 'C2', at: 'A', by: 'B1', position: 9 });
  assert.deepEqual(live.queues.get('A'), []);
});

test('a held message waits for what its holder lacks now, counted in events', () => {
  const live = new LiveBlock();
  live.take({ type: 'run', title: '', clients: ['A', 'B', 'C'], topics: ['t'], nodes: [], declared: { slots: 'none', reads: 'feed' } });
  let index = 0;
  const act = (client, op, message) => {
    const start = 2 * ++index;
    live.take({ type: 'called', index, client, op, topic: 0, start, message });
    live.take({ type: 'returned', index, outcome: 'ok', end: start + 1, message });
  };
  const words = (process = 'B') => heldWords(modelOf(live.snapshot(), ''), 'A', { message: 'C3', blockedBy: { process, needed: 1 } });
  for (const step of [[2, 'write', 'C1'], [1, 'read', 'C1'], [1, 'write', 'B2'], [2, 'read', 'B2'], [2, 'write', 'C3']]) act(...step);
  assert.equal(words(), 'C3 waits for B: needs 2, has 0');
  assert.equal(words('C'), 'C3 waits for C: needs 1, has 0');
  act(0, 'read', 'C1');
  assert.equal(words('C'), 'C3 waits for B: needs 2, has 0');
  act(0, 'read', 'B2');
  assert.equal(words(), 'C3 came before a message of B');
  assert.equal(words('sequencer'), 'C3 came before number 1 of sequencer');
  live.take({ type: 'message_held', message: 'C3', at: 'A', from: 'C', position: 20 });
  live.take({ type: 'left', client: 0, at: 21 });
  assert.equal(live.queues.size, 0);
});
