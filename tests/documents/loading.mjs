// A set that only grows, and whose stored elements arrive late. The argument names the method that does not wait for them.
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

const [hasty] = process.argv.slice(2);
if (hasty === 'counts') appendFileSync('starts', '.');

/** @type {import('../../adapters/sync/node/engine.js').Engine} */
export default {
  documents: ['set'],
  deletes: false,
  loadsLater: true,
  reusesProcess: true,
  open({ folder }) {
    const file = `${folder}/set`;
    /** @type {Set<string>} */
    let elements = new Set();
    /** @type {Promise<unknown> | undefined} */
    let loading;
    // The load ends only when something waits for it, so that no test depends on timing.
    const loaded = () => (loading ??= sleep(0).then(() => (elements = new Set(existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : []))));
    /** @param {string} method @param {string[]} more */
    async function take(method, more) {
      if (method !== hasty) await loaded();
      for (const element of more) elements.add(element);
    }
    return {
      add: (element) => take('add', [element]),
      receive: (theirs) => take('receive', theirs),
      connect: ({ send }) => send([...existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : [], ...elements]),
      read: () => loaded().then(() => elements),
      flush: () => loaded().then(() => writeFileSync(file, JSON.stringify([...elements]))),
    };
  },
};
