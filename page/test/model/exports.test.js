// What the page hands on is what its readers ask for.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chromeTrace, unpackedFile } from '../../model/exports.js';
import { fixtures, random } from './facts.js';

const all = [...fixtures(), ...random(100)];

test('the ShiViz log is read by its own first line, and each host counts from 1 by steps of 1', async () => {
  for (const { name, model: { run, line } } of all.filter(({ model }) => model.line.count > 0)) {
    const [parser, separator, ...lines] = (await unpackedFile(run.files.shiviz)).trimEnd().split('\n');
    assert.equal(separator, '');
    const events = [...lines.join('\n').matchAll(new RegExp(parser, 'gm'))].map(({ groups }) => groups);
    assert.ok(events.length === lines.length / 2 && events.length >= line.count, name);
    const last = new Map();
    for (const { host, clock: text } of events) {
      const clock = JSON.parse(text);
      const before = last.get(host) ?? {};
      assert.equal(clock[host], (before[host] ?? 0) + 1, `${name}: ${host} ${text}`);
      for (const [other, step] of Object.entries(before)) assert.ok(clock[other] >= step);
      for (const [other, step] of Object.entries(clock)) {
        if (other !== host) assert.ok(step <= (last.get(other)?.[other] ?? 0), `${name}: ${host} ${text} knows the future`);
      }
      last.set(host, clock);
    }
  }
});

test('the Chrome trace has a slice for each operation of a client, on a named thread where none overlaps it', () => {
  for (const { name, model: { run } } of all) {
    const { traceEvents } = JSON.parse(chromeTrace(run));
    const slices = traceEvents.filter(({ ph }) => ph === 'X');
    assert.equal(slices.length, Array.from(run.client).filter((c) => c >= 0).length);
    const ends = new Map(traceEvents.filter(({ ph, name: kind }) => ph === 'M' && kind === 'thread_name').map(({ tid }) => [tid, 0]));
    for (const { pid, tid, ts, dur } of slices) {
      assert.ok([pid, tid, ts, dur].every(Number.isSafeInteger) && dur >= 1 && ends.get(tid) <= ts, `${name}: thread ${tid} at ${ts}`);
      ends.set(tid, ts + dur);
    }
  }
});
