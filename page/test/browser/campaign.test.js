// The page about a whole campaign in a real browser: that its plots are there, and can be read.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { Browser, contrast } from './driver.js';
import { causalcheck, folder, shots } from './reports.js';

// Of every text in a plot: what it says, its box within the plot's, and its colour on the page's.
const TEXTS = `
  const numbers = (colour) => colour.match(/[\\d.]+/g).slice(0, 3).map(Number);
  const page = numbers(getComputedStyle(document.body).backgroundColor);
  return [...document.querySelectorAll('.plots svg')].map((svg) => ({
    label: svg.getAttribute('aria-label'),
    size: svg.getBoundingClientRect().toJSON(),
    drawn: [...svg.querySelectorAll('polyline, rect')].map((e) => e.getBoundingClientRect().toJSON()),
    texts: [...svg.querySelectorAll('text')].map((text) => ({
      says: text.textContent, box: text.getBoundingClientRect().toJSON(), page,
      ink: numbers(getComputedStyle(text).fill), pixels: parseFloat(getComputedStyle(text).fontSize),
    })),
  }));`;

const within = (box, other) => box.left >= other.left - 1 && box.right <= other.right + 1
  && box.top >= other.top - 1 && box.bottom <= other.bottom + 1;
const apart = (a, b) => a.right <= b.left || b.right <= a.left || a.bottom <= b.top || b.bottom <= a.top;

test('a campaign says how each guarantee broke, of the run that its report shows', async () => {
  causalcheck('fuzz', 'planted:reply-before-cause', '--seed', '1', '--strategy', 'plain', '--runs', '40', '--keep-going', '--html', 'broken', '--out', 'broken-out');
  const page = readFileSync(join(folder, 'broken', 'index.html'), 'utf8');
  const broken = [...page.matchAll(/<th scope="row">([a-z-]+)<\/th><td>breaks/g)].map(([, id]) => id);
  assert.ok(broken.includes('delivery'));
  for (const id of broken) assert.match(page, new RegExp(`<details id="${id}"><summary><strong>${id}</strong>: .*\\n<pre>${id} breaks`));
  const [, said, link] = /class="said">([^<]*)<.*?<a href="([^"]*)"/.exec(page);
  assert.ok(readFileSync(join(folder, 'broken', link), 'utf8').includes(`<p class="sentence">${said}.`));
});

for (const dark of [false, true]) {
  describe(`the page of a campaign, ${dark ? 'dark' : 'light'}`, () => {
    let browser;
    let plots;
    let url;
    before(async () => {
      causalcheck('fuzz', 'memory?execution=threads', '--faults', 'delay,drop-answer', '--seed', '1',
        '--runs', '10', '--html', 'campaign', '--out', '');
      browser = await Browser.start({ dark });
      url = pathToFileURL(join(folder, 'campaign', 'index.html')).href;
      await browser.go('about:blank');
      await browser.requests();
      await browser.go(url);
      plots = await browser.run(TEXTS);
      await browser.run('document.querySelector(".plots").scrollIntoView()');
      await browser.screenshot(join(shots, `campaign${dark ? '-dark' : ''}.png`));
    });
    after(() => browser?.stop());

    test('plots operations and faults over time, and how long calls of each kind took', () => {
      const labels = plots.map(({ label }) => label);
      assert.equal(labels.length, 6, labels.join('\n'));
      for (const [i, expected] of [/^operations: [1-9][\d,]* in /, /^runs: 10 in /, /^runs that broke something: 0 in /,
        /^faults that fired: [1-9]/, /^commit: [1-9][\d,]* calls, p50 [\d.]+ [um]?s, p99 /, /^poll: [1-9]/].entries()) {
        assert.match(labels[i], expected);
      }
      for (const { label, drawn, size } of plots) {
        assert.ok(drawn.length > 0 && drawn.every((box) => within(box, size)), label);
      }
    });

    test('every text in a plot can be read', () => {
      for (const { texts, size, label } of plots) {
        assert.ok(texts.length >= 5, label);
        texts.forEach((text, i) => {
          assert.ok(within(text.box, size), `${text.says} of ${label} is cut off`);
          assert.ok(text.pixels >= 11, `${text.says} is ${text.pixels} px high`);
          assert.ok(contrast(text.ink, text.page) >= 4.5, `${text.says}: ${text.ink} on ${text.page}`);
          for (const other of texts.slice(i + 1)) {
            assert.ok(apart(text.box, other.box), `${text.says} lies on ${other.says}`);
          }
        });
      }
    });

    test('asks nobody for anything', async () => {
      assert.deepEqual(await browser.requests(), [url]);
      assert.deepEqual(await browser.complaints(), []);
    });
  });
}
