// The pictures of a key-value store: a timeline of calls, and a cycle of transactions.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { Browser } from './driver.js';
import { causalcheck, historyOf, reportOf, shots } from './reports.js';

const header = (...claims) => ({
  format: 'causalcheck-history', version: 2, payloads: 'checked',
  backend: { slots: 'none', reads: 'latest', level: 'causal', keeps: 'latest', claims },
});
const step = (client, op, topic, msg, start, end, txn) => ({ client, op, topic, msg, outcome: 'ok', start, end, txn });

// The picture that has the given text, with the places of its parts on the screen.
const PICTURE = `const svg = [...document.querySelectorAll('svg')].find((one) => one.textContent.includes(arguments[0]));
  const place = (part) => ({ text: part.textContent, ...part.getBoundingClientRect().toJSON() });
  const all = (name) => [...svg.querySelectorAll(name)].map(place);
  return svg && { frame: place(svg), texts: all('text'), boxes: all('rect'), arrows: all('path[fill=none]') }`;

const isInside = (inner, outer) => inner.left >= outer.left - 1 && inner.right <= outer.right + 1 &&
  inner.top >= outer.top - 1 && inner.bottom <= outer.bottom + 1;
const sideBySide = (a, b) => a.right <= b.left + 1 || b.right <= a.left + 1;
const overlap = (a, b) => !sideBySide(a, b) && a.top + 1 < b.bottom && b.top + 1 < a.bottom;

describe('a failure of a key-value store', () => {
  let browser;
  before(async () => { browser = await Browser.start(); });
  after(() => browser?.stop());

  /** Every text is inside the picture, and covers no other. */
  async function legiblePicture(name, text, history) {
    await browser.go(reportOf(Array.isArray(history) ? historyOf(name, history) : history, name).url);
    const picture = await browser.run(PICTURE, text) ?? assert.fail(`no picture has ${text}`);
    await browser.screenshot(join(shots, `${name}.png`));
    for (const one of picture.texts) {
      assert.ok(one.width > 0 && isInside(one, picture.frame), one.text);
      assert.deepEqual(picture.texts.filter((other) => other !== one && overlap(one, other)), [], one.text);
    }
    assert.deepEqual(await browser.complaints(), []);
    const label = (start) => picture.texts.find((one) => one.text.includes(start)) ?? assert.fail(`no text has ${start}`);
    const boxOf = (start) => picture.boxes.findLast((box) => isInside(label(start), box));
    return { ...picture, label, boxOf };
  }

  test('has a bar for each call, with the racing call and the fault', async () => {
    const { label, boxOf } = await legiblePicture('race', 'put("k"', [
      header('read-your-writes'), step('A', 'write', 'k', 'old', 1, 2), step('B', 'read', 'k', 'old', 3, 6),
      step('A', 'write', 'k', 'new', 4, 5), { fault: 'crash', target: 'n1', start: 7, end: 8 }, step('A', 'read', 'k', null, 9, 10),
    ]);
    const [first, racing, second, wrong] = ['put("k", old)', '-> old', 'put("k", new)', '-> nothing'].map(boxOf);
    assert.ok(first.right <= racing.left && racing.right <= wrong.left);
    assert.ok(!sideBySide(racing, second) && racing.top !== second.top);
    assert.ok(second.right <= label('crash of n1').left && label('crash of n1').left <= wrong.left);
  });

  const REPLICAS = fileURLToPath(new URL('../../../fixtures/api/replicas.js', import.meta.url));
  const fuzz = (bug, ...flags) => causalcheck('fuzz', `exec:BUG=${bug} VALUES=bytes node ${REPLICAS}`, '--seed', '1', '--jobs', '1', ...flags);
  const rows = (selector) => browser.run(`return [...document.querySelectorAll('#calls ${selector}')].map((row) => row.innerText)`);

  test('of a table has its chain and its calls, and no empty timeline', async () => {
    const { violations } = JSON.parse(fuzz('overtakes', '--runs', '3000', '--shrink-time', '10m', '--json'));
    const { label } = await legiblePicture('chain', 'putMany(', `${violations[0].artifact}/shrunk`);
    assert.equal(label('P2').text, 'P2');
    assert.match((await rows('tr.involved')).join(), /putMany\(/);
    assert.doesNotMatch(await browser.run('return document.body.innerText'), /\b0 (operations|events)/);
  });

  test('of nodes has a lane for each, an arrow for each message, and the chain over them', async () => {
    const store = fileURLToPath(new URL('../../../tests/network/overtaking.js', import.meta.url));
    const { violations } = JSON.parse(causalcheck('fuzz', `exec:node ${store}`, '--seed', '1', '--jobs', '1', '--runs', '3000', '--shrink-time', '10m', '--json'));
    const { label } = await legiblePicture('network', 'time runs down', `${violations[0].artifact}/shrunk`);
    const parts = (name) => browser.run(`return [...document.querySelectorAll('svg [data-${name}]')].map((part) =>
      ({ name: part.dataset.${name}, ...part.getBoundingClientRect().toJSON() }))`);
    const [lanes, messages, causes] = [await parts('lane'), await parts('message'), await parts('cause')];
    assert.deepEqual(lanes.map(({ name }) => name), ['n0', 'n1', 'n2']);
    const isAtLane = (x) => lanes.some((lane) => Math.abs(lane.left - x) < 12);
    assert.ok(messages.length >= 3 && messages.every(({ left, right }) => isAtLane(left) || isAtLane(right)));
    assert.ok(messages.some(({ left, right }) => isAtLane(left) !== isAtLane(right)), 'no message is held back');
    assert.ok(causes.some(({ name, width }) => name === 'P2' && width > 100));
    assert.ok(label('fault: ').top < label('expected ').top);
    assert.match(label('<b>').text, /<b>/);
  });

  test('is not needed for the timeline of a table', async () => {
    fuzz('none', '--runs', '1', '--events', '12', '--history', 'holds.jsonl');
    const { boxes } = await legiblePicture('holds', 'The last calls', 'holds.jsonl');
    assert.ok(boxes.length > 5 && (await rows('tbody tr')).length > 5);
  });

  test('has a box for each transaction, and labelled edges between them', async () => {
    const { boxOf, texts, arrows } = await legiblePicture('skew', 'transaction 1 of A', [
      header('serializable'), step('A', 'read', 'y', null, 1, 7, 1), step('A', 'write', 'x', '<A1>', 2, 8, 1),
      step('B', 'read', 'x', null, 3, 5, 2), step('B', 'write', 'y', 'B1', 4, 6, 2),
    ]);
    assert.deepEqual(boxOf('get("y")'), boxOf('put("x", <A1>)'));
    assert.ok(!overlap(boxOf('get("y")'), boxOf('get("x")')));
    assert.equal(texts.filter(({ text }) => text.startsWith('rw: ')).length, 2);
    assert.equal(arrows.length, 2);
  });
});
