// The live view: `causalcheck serve`, watched in a real browser, and asked by those who may not.
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Browser } from './driver.js';
import { causalcheck, fixtures, folder, paste, serve, shots } from './reports.js';

const TEXT = 'return document.querySelector(arguments[0])?.textContent ?? null';

/** What the server answers to a request with these headers. */
function ask(url, headers, method = 'GET', path = '/') {
  return new Promise((resolve, reject) => {
    const sent = request(new URL(path, url), { method, headers }, (answer) => {
      answer.resume();
      answer.on('end', () => resolve(answer));
    });
    sent.on('upgrade', (answer, socket) => { socket.destroy(); resolve(answer); });
    sent.on('error', reject);
    sent.end();
  });
}

describe('the 200 ms scenario', () => {
  let browser;
  let server;
  before(async () => {
    server = await serve('broadcast', '--scenario', join(fixtures, '..', 'scenarios', 'slow-path.json'));
    browser = await Browser.start({ height: 1300 });
    await browser.go(server.url);
    await browser.until('return window.causalcheck?.socket?.readyState === 1');
  });
  after(async () => {
    await browser?.stop();
    server?.child.kill();
  });

  test('shows a message that is held, by whom, and what it waits for', async () => {
    await browser.until('return document.querySelector(".log .message_held") !== null');
    assert.equal(await browser.run(TEXT, '.log .message_held'), 'message_held: m2 at P3, blocked by P1');
    await browser.run('window.causalcheck.pause(true)');
    const card = await browser.run('return document.querySelector(".card.holding")?.textContent ?? null');
    if (card !== null) { // unless the delivery came before the pause
      assert.match(card, /^P3/);
      assert.match(card, /Holds 1 message, the oldest for \d+ records?:m2 waits for P1: needs 1, has 0/);
    }
    await browser.screenshot(join(shots, 'live-held.png'));
  });

  test('and that it is delivered, step by step', async () => {
    for (let i = 0; i < 60 && !(await browser.run('return window.causalcheck.live.ended')); ++i) {
      const told = await browser.run('return window.causalcheck.live.told');
      await browser.run('window.causalcheck.send({ do: "step" })');
      await browser.until('return window.causalcheck.live.told > arguments[0]', told);
    }
    assert.equal(await browser.run(TEXT, '.log .message_delivered'), 'message_delivered: m2 at P3, after m1');
    await browser.until('return /^✓ holds$/.test(document.querySelector("h1").textContent)');
    assert.equal(await browser.run('return document.querySelector(".card.holding")'), null);
    assert.match(await browser.run(TEXT, '.cards'), /P1 at P1\.2P1 2P2 2P3 0knows all that P2 did; concurrent with P3/);
    await browser.screenshot(join(shots, 'live-delivered.png'));
    assert.deepEqual(await browser.complaints(), []);
  });

  test('the list of queues shows its newest line, and menus stay open while records come', async () => {
    assert.ok(await browser.run('const log = document.querySelector(".log"); return log.scrollTop + log.clientHeight >= log.scrollHeight - 2'));
    assert.ok(await browser.run(`const { app, live } = window.causalcheck; const menu = app.tools.querySelector('select');
      app.grow(live.snapshot(), true); return menu.isConnected`));
  });

  test('a scenario is not saved, and it is said why', async () => {
    assert.equal(await browser.run('return window.causalcheck.saveButton.disabled'), true);
    await browser.run('window.causalcheck.send({ do: "save" })');
    await browser.until('return /Refused: a scenario is its own record/.test(document.body.textContent)');
  });

  test('a seed can be chosen only for a run from the seed', async () => {
    assert.equal(await browser.run('return window.causalcheck.seedBox.disabled'), true);
    await browser.click('select[aria-label=Scenario] option[value=""]');
    assert.equal(await browser.run('return window.causalcheck.seedBox.disabled'), false);
  });

  test('what makes no sense is refused, and the run goes on', async () => {
    for (const text of ['no json', '[]', '{"do":1}', '{"do":"fly"}', '{"do":"open","seed":-1}', '{"do":"open","scenario":"../../etc/passwd"}', '{"do":"speed","value":"x"}', '{"do":"open","faults":["none such"]}']) {
      await browser.run('window.causalcheck.notice.textContent = ""; window.causalcheck.socket.send(arguments[0])', text);
      await browser.until('return window.causalcheck.notice.textContent.startsWith("Refused: ")');
    }
    assert.equal(await browser.run('return window.causalcheck.socket.readyState'), 1);
  });
});

describe('a run of a backend', () => {
  let browser;
  let server;
  before(async () => {
    server = await serve('planted:stale-follower', '--seed', '7', '--events', '20', '--grounding', 'instrumentation', '--out', join(folder, 'live out'));
    browser = await Browser.start({ height: 1300 });
    await browser.go(server.url);
    await browser.until('return window.causalcheck?.socket?.readyState === 1');
  });
  after(async () => {
    await browser?.stop();
    server?.child.kill();
  });

  test('streams to its end, where the conflict is lit; what was watched can be saved and replayed', async () => {
    await browser.run('window.causalcheck.send({ do: "speed", value: 200 })');
    await browser.until('return window.causalcheck.live.ended && document.querySelector("h1").textContent === "✗ breaks"');
    assert.ok(await browser.until('return window.causalcheck.app.conflict !== null'));
    await browser.until('return window.causalcheck.app.activeOperation() === window.causalcheck.app.conflict.opensAt');
    assert.ok(await browser.until(`const row = document.querySelector('.row.active').getBoundingClientRect();
      return row.top >= 0 && row.bottom <= window.innerHeight`), 'the failing row is in view');
    assert.equal(await browser.run('return window.causalcheck.saveButton.disabled'), false);
    await browser.screenshot(join(shots, 'live-broken.png'));
    await browser.run('window.causalcheck.send({ do: "save" })');
    await browser.until('return window.causalcheck.notice.textContent.startsWith("Saved.")');
    const saved = join(folder, 'live out', 'planted_stale-follower-7');
    assert.ok(existsSync(join(saved, 'report.html')));
    const [, again] = /Again: (.*)/.exec(await browser.run('return window.causalcheck.notice.textContent'));
    assert.match(again, / --grounding instrumentation$/);
    const { status, stdout } = paste(again);
    assert.deepEqual([status, /identical history, byte for byte/.test(stdout)], [1, true]);
    assert.equal(readFileSync(await browser.save('history', 'history.jsonl'), 'utf8'), readFileSync(join(saved, 'history.jsonl'), 'utf8'));
    assert.equal(readFileSync(await browser.save('shiviz', 'shiviz.log'), 'utf8'), causalcheck('export', saved));
    await browser.run('window.causalcheck.notice.textContent = ""; window.causalcheck.send({ do: "save" })');
    // The same run is there already, so it is not saved a second time.
    await browser.until('return window.causalcheck.notice.textContent.endsWith(arguments[0])', again);
  });

  test('another seed starts another run, also from a pause', async () => {
    await browser.run('window.causalcheck.pause(true); window.causalcheck.seedBox.value = 8; window.causalcheck.open()');
    await browser.until('return /seed 8/.test(document.querySelector(".facts").textContent)');
    await browser.until('return window.causalcheck.live.ended');
  });

  test('a new connection goes on as the controls say', async () => {
    await browser.run(`const live = window.causalcheck; live.speedBox.value = '50'; live.pause(true); live.told = [];
      const send = live.send; live.send = (command) => { live.told.push(command); send.call(live, command); }; live.socket.close()`);
    await browser.until('return [...document.querySelectorAll("button")].find((b) => b.textContent === "connect again")?.click() === undefined && window.causalcheck.told.length === 3');
    assert.deepEqual(await browser.run('return window.causalcheck.told'), [{ do: 'speed', value: 50 }, { do: 'pause' }, { do: 'open', seed: '8', faults: [] }]);
    await browser.until('return /seed 8 · 0 records/.test(document.querySelector(".facts").textContent)');
  });

  test('only a page of ours, under its own address, is let in', async () => {
    const { host } = new URL(server.url);
    const upgrade = { Connection: 'Upgrade', Upgrade: 'websocket', 'Sec-WebSocket-Version': '13', 'Sec-WebSocket-Key': 'AAAAAAAAAAAAAAAAAAAAAA==' };
    assert.equal((await ask(server.url, { ...upgrade, Origin: 'http://evil.example' }, 'GET', '/live')).statusCode, 403);
    assert.equal((await ask(server.url, upgrade, 'GET', '/live')).statusCode, 403);
    assert.equal((await ask(server.url, { ...upgrade, Origin: 'null' }, 'GET', '/live')).statusCode, 403);
    assert.equal((await ask(server.url, { ...upgrade, Origin: `http://${host}` }, 'GET', '/live')).statusCode, 101);
    assert.equal((await ask(server.url, { Host: 'evil.example' })).statusCode, 403); // a name made to point here
    assert.equal((await ask(server.url, {}, 'POST')).statusCode, 405);
    assert.equal((await ask(server.url, {}, 'GET', '/../../etc/passwd')).statusCode, 404);
    assert.equal((await ask(server.url, {}, 'HEAD')).statusCode, 200);
    const page = await ask(server.url, {});
    assert.equal(page.statusCode, 200);
    assert.equal(page.headers['x-frame-options'], 'DENY');
  });
});

describe('a run with hold-back queues', () => {
  let browser;
  let server;
  // Makes a step, and gives what the page shows once it is drawn.
  const STEP = `const [done] = arguments, live = window.causalcheck, told = live.live.told + 1;
    const texts = (part, selector) => [...part.querySelectorAll(selector)].map((one) => one.textContent);
    const state = () => ({ lanes: document.querySelector('.lane-heads').textContent,
      deeds: [...document.querySelectorAll('.row .note .sym')].map((symbol) => symbol.nextSibling.textContent),
      cards: [...document.querySelectorAll('.card')].map((card) => ({ name: card.ariaLabel, clock: texts(card, '.clock span'), queue: texts(card, 'li') })) });
    const look = () => (live.live.told === told && (live.isPressed || !live.hasNews) ? done(state()) : setTimeout(look));
    live.send({ do: 'step' });
    look();`;
  const pausedAtTheStart = async () => {
    await browser.run('window.causalcheck.pause(true); window.causalcheck.live.told = -1e6; window.causalcheck.ask()');
    await browser.until('return window.causalcheck.live.told === 0 && !window.causalcheck.hasNews');
  };
  before(async () => {
    server = await serve('broadcast', '--seed', '1');
    browser = await Browser.start({ height: 1500 });
    await browser.go(server.url);
    await browser.until('return window.causalcheck?.live.told > 0');
  });
  after(async () => {
    await browser?.stop();
    server?.child.kill();
  });

  test('each card shows what waits now, in the units of its clock, and the lanes keep their order', async () => {
    await pausedAtTheStart();
    const orders = new Set();
    let waits = 0;
    for (let record = 0; record < 150; ++record) {
      const state = await browser.runAsync(STEP);
      orders.add(state.lanes);
      for (const { name, clock, queue } of state.cards) {
        for (const line of queue) {
          const [, message, process, needs, has] = /^(\S+) waits for (\S+): needs (\d+), has (\d+)$/.exec(line) ?? assert.fail(line);
          assert.ok(!state.deeds.includes(`${name} observes ${message}`), `${name} has observed ${line}`);
          ++waits;
          assert.ok(clock.includes(`${process} ${has}`) && Number(needs) > Number(has), `${line} beside ${clock}`);
        }
      }
    }
    assert.ok(waits > 0);
    assert.equal(orders.size, 1);
  });

  test('a click selects its row although a record comes meanwhile, and the view then stays there', async () => {
    await pausedAtTheStart();
    await browser.run('window.causalcheck.setFollow(true)');
    for (let i = 0; i < 12; ++i) await browser.runAsync(STEP);
    const place = await browser.run('const box = document.querySelector("#row-0 .note").getBoundingClientRect(); return { x: box.x + 30, y: box.y + 8 }');
    const operation = await browser.run('return window.causalcheck.app.shown.rows[0].operation');
    await browser.mouse('mousePressed', place);
    await browser.runAsync(STEP);
    await browser.runAsync('requestAnimationFrame(() => requestAnimationFrame(arguments[0]))');
    await browser.mouse('mouseReleased', place);
    await browser.runAsync(STEP);
    assert.deepEqual(await browser.run('const { app } = window.causalcheck; return [app.selection?.operation, app.activeOperation()]'), [operation, operation]);
  });

  test('the verdict unknown has no tick', async () => {
    const alone = await serve('memory', '--clients', '1', '--events', '4');
    try {
      await browser.go(alone.url);
      await browser.until('return window.causalcheck?.live.told > 0');
      await browser.run('window.causalcheck.send({ do: "speed", value: 200 })');
      await browser.until('return /ended$/.test(document.querySelector(".facts").textContent)');
      assert.equal(await browser.run(TEXT, 'h1'), '? unknown');
    } finally {
      alone.child.kill();
    }
  });
});
