// The menu that saves files.
import { chromeTrace, unpackedFile } from '../model/exports.js';
import { h } from './dom.js';
import { lanesPicture } from './picture.js';

/**
 * @typedef {object} Saved
 * @property {string} words in the menu
 * @property {string} name of the file
 * @property {string} type
 * @property {(app: any) => string} lack why it cannot be saved now, or ''
 * @property {(app: any) => string | Promise<string>} text
 */

/** @param {string} kind @param {string} words @param {string} name @param {string} type @returns {Saved} */
const packedBy = (kind, words, name, type) => ({
  words, name, type,
  lack({ model: { run, line } }) {
    if (run.files[kind]) return '';
    if (run.isLive) return 'once it has ended';
    return line.count === 0 ? 'it has no events' : 'too large for a page';
  },
  text: (app) => unpackedFile(app.model.run.files[kind]),
});

/** @type {Record<string, Saved>} */
const SAVED = {
  history: packedBy('history', 'the run, as a history', 'history.jsonl', 'application/jsonl'),
  shiviz: packedBy('shiviz', 'the run, for ShiViz', 'shiviz.log', 'text/plain'),
  chrome: {
    words: 'the run, as a Chrome trace', name: 'trace.json', type: 'application/json',
    lack: (app) => (app.model.run.leftOut > 0 ? 'too large for a page' : ''), text: (app) => chromeTrace(app.model.run),
  },
  svg: {
    words: 'the lanes in view, as SVG', name: 'lanes.svg', type: 'image/svg+xml',
    lack: (app) => (app.shown.rows.length === 0 ? 'no row is shown' : ''), text: (app) => lanesPicture(app.timeline),
  },
};

/** For each entry of the menu, why it cannot be saved now, or ''. @param {any} app @returns {string[]} */
export const savingLacks = (app) => Object.values(SAVED).map(({ lack }) => lack(app));

/** What decided the page's verdict, and is not in a history. @param {any} app @returns {string} */
function besideTheHistory({ block, model: { run } }) {
  return (block.grounding === 'instrumentation' ? ' Check it with --grounding instrumentation.' : '') +
    (run.verdict === 'unknown' ? ' It is checked as unknown only if the reason lies in its calls, and not in a flag or a failed process.' : '');
}

/** @param {any} app @param {string} kind */
async function saveFile(app, kind) {
  const { name, type, lack, text } = SAVED[kind];
  if (lack(app) !== '') return app.say(`Nothing was saved: ${lack(app)}.`);
  const address = URL.createObjectURL(new Blob([await text(app)], { type }));
  h('a', { href: address, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(address), 1000);
  return app.say(`Saved ${name}.${kind === 'history' ? besideTheHistory(app) : ''}`);
}

/** @param {any} app @returns {HTMLSelectElement} */
export function savingMenu(app) {
  const onchange = () => {
    saveFile(app, menu.value);
    menu.value = '';
  };
  const menu = h('select', { 'aria-label': 'Save', onchange }, h('option', { value: '' }, 'save\u2026'),
    ...Object.entries(SAVED).map(([value, { words, lack }]) => {
      const why = lack(app);
      return h('option', { value, disabled: why !== '' }, why === '' ? words : `${words} (${why})`);
    }));
  return menu;
}
