// What a report saves, in a real browser: the program agrees with each file, and people can read the picture.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { Browser, contrast } from './driver.js';
import { causalcheck, dinner, execFileSync, fixtures, folder, reportOf, shots } from './reports.js';

const json = (...args) => JSON.parse(causalcheck(...args, '--json'));
const planted = execFileSync(process.env.PAGE_FACTS, ['--planted'], { encoding: 'utf8' }).trim().split('\n').map((line) => JSON.parse(line));
const brokenIn = ({ guarantees }) => Object.keys(guarantees).filter((id) => guarantees[id].verdict === 'breaks').sort();

describe('the history and the ShiViz log', () => {
  let browser;
  before(async () => { browser = await Browser.start(); });
  after(() => browser?.stop());

  /** Saves both of the run in view, which came from `source`, read with `flags`. Returns the page's verdict. */
  async function expectAgreement(source, ...flags) {
    const page = await browser.run(`const { run, line } = window.causalcheck.model;
      return { verdict: run.verdict, broken: run.violations.flatMap(({ guarantees }) => guarantees).sort(), events: line.count,
        isOvertaken: run.declared.reads === 'feed' && run.violations.some(({ guarantees, broken }) => guarantees.includes('causal') && broken?.why === 3) }`);
    const checked = json('check', await browser.save('history', 'history.jsonl'));
    assert.deepEqual([checked.verdict, brokenIn(checked)], [page.verdict, page.broken], source);
    if (page.events > 0) {
      const log = await browser.save('shiviz', 'shiviz.log');
      assert.equal(readFileSync(log, 'utf8'), causalcheck('export', source, ...flags), source);
      // A log shows only causal delivery, so it misses a lost write, and breaks below the level causal.
      const { verdict } = json('clocks', log);
      if (page.verdict === 'holds' && checked.guarantees.causal.verdict === 'holds') assert.notEqual(verdict, 'breaks', source);
      if (page.isOvertaken) assert.equal(verdict, 'breaks', source);
    }
    return page.verdict;
  }

  for (const { bug, faults, topics, pipeline } of planted) {
    test(`of ${bug} and of its control`, async () => {
      const flags = ['--faults', faults.join() || 'none', '--topics', String(topics), '--pipeline', String(pipeline),
        '--small-first', 'no', '--confirm-time', '0', '--out', 'planted'];
      const [{ seed, artifact, shrunk }] = json('fuzz', `planted:${bug}`, '--seed', '1', '--runs', '100000', '--shrink-runs', '50', ...flags).violations;
      await browser.go(pathToFileURL(resolve(folder, artifact, 'report.html')).href);
      for (const [k, name] of (await browser.run('return window.causalcheck.block.runs.map(({ name }) => name)')).entries()) {
        await browser.run('window.causalcheck.openRun(arguments[0])', k);
        assert.equal(await expectAgreement(name === 'as recorded' ? artifact : shrunk.artifact), 'breaks');
      }
      const control = join(folder, `${bug}-twin.jsonl`);
      causalcheck('fuzz', `planted:${bug}/twin`, '--seed', String(seed), '--history', control, ...flags);
      await browser.go(reportOf(control, `${bug}-twin`).url);
      assert.notEqual(await expectAgreement(control), 'breaks');
    });
  }

  test('of a history without a header keep what it was checked against', async () => {
    const { files } = JSON.parse(readFileSync(join(fixtures, 'expected.json'), 'utf8'));
    const kinds = new Set();
    for (const [name, { reads, verdict }] of Object.entries(files)) {
      const text = readFileSync(join(fixtures, name), 'utf8');
      const kind = `${verdict} ${reads} ${text.includes('_drain')}`;
      if (text.startsWith('{"format"') || kinds.has(kind)) continue;
      kinds.add(kind);
      await browser.go(reportOf(join(fixtures, name), name, '--reads', reads).url);
      await expectAgreement(join(fixtures, name), '--reads', reads);
    }
    assert.ok(kinds.size >= 4);
  });

  test('are of the whole run under any filter, and under the flags of the report', async () => {
    const flags = ['--level', 'fifo', '--claim', 'monotonic-writes'];
    await browser.go(reportOf(dinner(), 'lenient', ...flags).url);
    await browser.run('window.causalcheck.change({ text: "no such words" })');
    assert.equal(await expectAgreement(dinner()), 'holds');
    assert.equal(await browser.run('return document.querySelector("option[value=svg]").disabled'), true);
  });
});

for (const dark of [false, true]) {
  test(`the picture can be read, ${dark ? 'dark' : 'light'}`, async () => {
    const browser = await Browser.start({ dark });
    try {
      await browser.go(reportOf(dinner(), 'picture').url);
      await browser.run('window.causalcheck.select(2)');
      await browser.go(pathToFileURL(await browser.save('svg', 'lanes.svg')).href);
      await browser.screenshot(join(shots, `saved-${dark ? 'dark' : 'light'}.png`));
      const { ground, frame, texts } = await browser.run(`const fill = (part) => getComputedStyle(part).fill.match(/\\d+/g).map(Number);
        const box = (part) => part.getBoundingClientRect().toJSON();
        return { ground: fill(document.querySelector('rect')), frame: box(document.querySelector('rect')),
          texts: [...document.querySelectorAll('text')].map((text) => ({ says: text.textContent, ink: fill(text), box: box(text) })) }`);
      for (const { says, ink, box } of texts) {
        assert.ok(contrast(ink, ground) >= 4.5, `${says}: ${ink} on ${ground}`);
        assert.ok(box.left >= frame.left - 1 && box.right <= frame.right + 1, `${says} is cut off`);
        assert.doesNotMatch(says, /in its (past|future)/);
      }
      for (const words of [/^A$/, /^log$/, /10$/, /A observes B1\s+✗ FALSE 3 P3 C2 < B1/]) assert.ok(texts.some(({ says }) => words.test(says)), words);
      assert.ok(await browser.run('return document.querySelector("text[paint-order=stroke]") !== null'), 'the rim of a letter would cover it');
    } finally {
      await browser.stop();
    }
  });
}
