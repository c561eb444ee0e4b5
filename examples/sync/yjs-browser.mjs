// Yjs in a page, stored in IndexedDB. Each replica has a Chromium of its own, which is killed with it.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { buildSync } from 'esbuild';
import { connect } from 'puppeteer-core';

const FLAGS = ['--headless', '--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking',
  '--disable-component-update', '--disable-sync', '--host-resolver-rules=MAP * ~NOTFOUND', '--remote-debugging-port=0',
  ...(process.getuid?.() === 0 ? ['--no-sandbox'] : [])];

/** @type {import('../../adapters/sync/node/engine.js').Engine} */
export default {
  documents: ['list', 'set', 'map'],
  moves: true,
  claims: ['causal'],
  clockBoundMs: 0, // the page has the machine's clock
  async open({ document, folder }) {
    const source = fileURLToPath(new URL('parts/yjs-page.mjs', import.meta.url));
    buildSync({ entryPoints: [source], bundle: true, outfile: `${folder}/page.js` });
    writeFileSync(`${folder}/page.html`, '<script src="page.js"></script>');
    // Puppeteer would start it in a process group of its own, which outlives a killed CausalCheck.
    const chromium = spawn('chromium', [...FLAGS, `--user-data-dir=${folder}/profile`, 'about:blank'],
      { env: { ...process.env, TMPDIR: folder } });
    const browserWSEndpoint = await new Promise((resolve, reject) => {
      let said = '';
      chromium.on('error', reject).on('exit', () => reject(new Error(`chromium ended: ${said}`)));
      chromium.stderr.on('data', (more) => /ws:\S+(?=\n)/.exec(said += more)?.forEach(resolve));
    });
    const browser = await connect({ browserWSEndpoint });
    const page = await (await browser.waitForTarget((target) => target.type() === 'page')).page();
    await page.goto(pathToFileURL(`${folder}/page.html`).href);
    const replica = await page.evaluateHandle((shape) => globalThis.openReplica(shape), document);
    /** @type {(name: string) => (...given: unknown[]) => Promise<any>} */
    const inPage = (name) => (...given) => replica.evaluate((it, what, all) => it[what](...all), name, given);
    return {
      insert: inPage('insert'), move: inPage('move'), add: inPage('add'), put: inPage('put'), delete: inPage('delete'),
      read: inPage('read'), flush: inPage('flush'),
      connect: async ({ send }) => send(await inPage('state')()),
      receive: (bytes) => inPage('receive')(bytes),
      close: () => Promise.all([once(chromium, 'exit'), browser.close()]),
    };
  },
};
