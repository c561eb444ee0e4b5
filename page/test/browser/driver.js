// A headless Chromium, driven over the WebDriver protocol of its own chromedriver: plain HTTP, no
// packages.
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export const KEY = {
  enter: '\uE007', escape: '\uE00C', up: '\uE013', down: '\uE015', left: '\uE012', right: '\uE014',
};

const ARGUMENTS = [
  '--headless', '--no-sandbox', '--disable-gpu', '--disable-quic', '--no-first-run',
  '--disable-background-networking', '--disable-component-update', '--disable-sync',
  '--disable-dev-shm-usage', '--force-color-profile=srgb', '--allow-file-access-from-files=0',
  // Chromium's own pages, and a new process for each navigation, would take longer than the tests.
  '--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup,BackForwardCache,RenderDocument,SpareRendererForSitePerProcess',
];

/** Waits until `look` returns something true, and returns it. */
async function eventually(look, what) {
  for (let i = 0; i < 6000; ++i) { // a minute, and more
    const value = await look();
    if (value) return value;
    await new Promise((resolve) => { setTimeout(resolve, 10); });
  }
  throw new Error(`never: ${what}`);
}

/** WCAG's contrast of two colours, each as red, green and blue. */
export function contrast(a, b) {
  const luminance = (colour) => {
    const [red, green, blue] = colour.map((c) => c / 255)
      .map((c) => (c <= 0.04045 ? c / 12.92 : ((c + 0.055) / 1.055) ** 2.4));
    return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
  };
  const [light, dark] = [luminance(a), luminance(b)].sort((x, y) => y - x);
  return (light + 0.05) / (dark + 0.05);
}

export class Browser {
  /** `options`: scripts (false: off), dark, width, height. */
  static async start({ scripts = true, dark = false, width = 1280, height = 900 } = {}) {
    const browser = new Browser();
    browser.profile = mkdtempSync(join(tmpdir(), 'causalcheck-browser-'));
    browser.process = spawn('chromedriver', ['--port=0'], { stdio: ['ignore', 'pipe', 'ignore'] });
    const port = await new Promise((resolve, reject) => {
      let text = '';
      browser.process.stdout.on('data', (bytes) => {
        text += bytes;
        const found = /started successfully on port (\d+)/.exec(text);
        if (found) resolve(found[1]);
      });
      browser.process.on('exit', () => reject(new Error(`chromedriver ended: ${text}`)));
    });
    browser.base = `http://127.0.0.1:${port}`;
    const chrome = {
      args: [...ARGUMENTS, `--user-data-dir=${browser.profile}`, `--window-size=${width},${height}`,
        ...(dark ? ['--force-dark-mode', '--blink-settings=preferredColorScheme=0'] : [])],
      prefs: {
        'session.restore_on_startup': 4, // open these, and not the new-tab page
        'session.startup_urls': ['about:blank'],
        ...(scripts ? {} : { 'profile.managed_default_content_settings.javascript': 2 }),
      },
    };
    const session = await browser.call('POST', '/session', {
      capabilities: { alwaysMatch: {
        browserName: 'chrome', 'goog:chromeOptions': chrome, 'goog:loggingPrefs': { performance: 'ALL', browser: 'ALL' },
      } },
    });
    browser.base += `/session/${session.sessionId}`;
    return browser;
  }

  async call(method, path, body) {
    const answer = await fetch(this.base + path, {
      method, body: body === undefined ? undefined : JSON.stringify(body),
    });
    const { value } = await answer.json();
    if (!answer.ok) throw new Error(`${method} ${path}: ${value.error}: ${value.message}`);
    return value;
  }

  async stop() {
    await this.call('DELETE', '').catch(() => {}); // it may be gone already
    this.process.kill();
    rmSync(this.profile, { recursive: true, force: true, maxRetries: 20 });
  }

  go(url) { return this.call('POST', '/url', { url }); }

  /** Runs the body of a function in the page and gives what it returns. */
  run(script, ...args) { return this.call('POST', '/execute/sync', { script, args }); }

  /** The same for a body that calls its last argument when it is done. */
  runAsync(script, ...args) { return this.call('POST', '/execute/async', { script, args }); }

  async type(...keys) {
    const actions = keys.flatMap((value) => [{ type: 'keyDown', value }, { type: 'keyUp', value }]);
    await this.call('POST', '/actions', { actions: [{ type: 'key', id: 'keyboard', actions }] });
  }

  /** Waits until `script` returns something true, and returns it. */
  until(script, ...args) { return eventually(() => this.run(script, ...args), script); }

  async click(selector) {
    const element = await this.call('POST', '/element', { using: 'css selector', value: selector });
    await this.call('POST', `/element/${Object.values(element)[0]}/click`, {});
  }

  /** Presses or releases the first button of the mouse, at a place in the window. */
  async mouse(type, { x, y }) {
    await this.command('Input.dispatchMouseEvent', { type, x, y, button: 'left', clickCount: 1 });
  }

  /** Chooses an entry of the menu "save", and returns the path of the file `name` that the browser then writes. */
  async save(kind, name) {
    const folder = mkdtempSync(join(this.profile, 'saved-'));
    await this.command('Browser.setDownloadBehavior', { behavior: 'allow', downloadPath: folder });
    await this.run(`const menu = document.querySelector('select[aria-label=Save]');
      menu.value = arguments[0];
      menu.dispatchEvent(new Event('change'))`, kind);
    // Chromium reserves the name with an empty file, and renames the download to it.
    await eventually(() => statSync(join(folder, name), { throwIfNoEntry: false })?.size > 0, `${name} is saved`);
    return join(folder, name);
  }

  async screenshot(file) {
    writeFileSync(file, Buffer.from(await this.call('GET', '/screenshot'), 'base64'));
  }

  /** The page printed, as the bytes of a PDF. */
  async print() { return Buffer.from(await this.call('POST', '/print', {}), 'base64'); }

  command(cmd, params = {}) { return this.call('POST', '/goog/cdp/execute', { cmd, params }); }

  /** Everything the page asked the network (or the disk) for since the last call. */
  async requests() {
    const entries = await this.call('POST', '/se/log', { type: 'performance' });
    return entries.map(({ message }) => JSON.parse(message).message)
      .filter(({ method }) => method === 'Network.requestWillBeSent')
      .map(({ params }) => params.request.url);
  }

  /** What the console complained about since the last call. */
  async complaints() {
    const entries = await this.call('POST', '/se/log', { type: 'browser' });
    return entries.map(({ message }) => message);
  }
}
