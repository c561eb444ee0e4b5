// A map of operations with Lamport timestamps, whose syncs take a while. The first argument is "server" or "peers", and the second
// names what is wrong with it, or what it does that is allowed. With a third, it is a custom document.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

const [through, habit, custom] = process.argv.slice(2);
/** @typedef {{id: string, time: number, key: string, value?: string}} Operation */

/** @param {Iterable<Operation>} operations */
function rowsOf(operations) {
  const sorted = [...operations].sort((one, other) => one.time - other.time || one.id.localeCompare(other.id));
  return Object.fromEntries(sorted.map(({ key, value }) => [key, value]));
}

/** @type {import('../../adapters/sync/node/engine.js').Engine} */
export default {
  documents: [custom ? 'custom' : 'map'],
  ...(custom && {
    edits: {
      set: (replica, pick) => replica.put(`k${pick(3)}`, `v${pick(100)}`),
      clear: (replica, pick) => replica.delete(`k${pick(3)}`),
    },
  }),
  deletes: habit !== 'has-no-deletes',
  stores: false,
  overlaps: habit !== 'opts-out',
  ...(through === 'server' && { serve: (/** @type {{folder: string}} */ { folder }) => ({ address: `${folder}/log` }) }),
  open({ replica, server }) {
    /** @type {Map<string, Operation>} */
    let known = new Map();
    /** @type {Record<string, string | undefined>} */
    let shown = {};
    /** @type {(change: {key: string, value?: string}) => void} */
    let emit = () => {};
    /** @type {Map<string, Operation> | undefined} */
    let atStart;
    let writes = 0;

    function publish(rows = rowsOf(known.values())) {
      for (const key of Object.keys({ ...shown, ...rows })) if (rows[key] !== shown[key]) emit({ key, value: rows[key] });
      shown = rows;
    }
    /** @param {Operation[]} operations */
    function merge(operations) {
      if (atStart && (habit === 'restores' || habit === 'opts-out')) known = atStart;
      for (const one of operations) known.set(one.id, one);
      atStart = undefined;
      publish();
      if (habit === 'clears' && shown.k0) write('k0');
    }
    /** @param {string} key @param {string} [value] */
    function write(key, value) {
      if (habit === 'refuses' && atStart) throw new Error('busy');
      if (habit === 'throws' && value === undefined && writes > 2) throw new RangeError(`no row ${writes}`);
      if (habit === 'has-no-deletes' && value === undefined) throw new Error('no deletes');
      if (habit === 'has-three-bugs' && key === 'k2') throw new Error('a long key');
      if (habit === 'has-three-bugs' && key === 'k3') throw new Error('a longer key');
      const id = `${replica}${++writes}`;
      known.set(id, { id, key, value, time: 1 + Math.max(0, ...[...known.values()].map(({ time }) => time)) });
      publish();
    }
    const outgoing = () => [...known.values()].filter(({ value }) => !(value ? ['keeps-puts'] : ['keeps-deletes', 'has-three-bugs']).includes(habit));
    const pairs = () => [...Object.entries(shown), ...habit === 'doubles' && known.size > 2 ? [['k0', shown.k0]] : []].filter(([, value]) => value);

    return {
      put: write,
      delete: (key) => write(key),
      read: () => (habit === 'lists' || habit === 'doubles' ? pairs() : shown),
      onChange: (listener) => (emit = listener),
      connect({ send }) {
        atStart = new Map(known);
        send(outgoing());
      },
      receive: merge,
      async sync() {
        const sent = outgoing();
        const before = writes;
        atStart = new Map(known);
        if (habit === 'flickers') publish({});
        await sleep(5);
        const log = [...existsSync(server) ? JSON.parse(readFileSync(server, 'utf8')) : [], ...sent];
        writeFileSync(server, JSON.stringify([...new Map(log.map((one) => [one.id, one])).values()]));
        if (habit === 'gives-up' && writes > before) throw new Error('try again');
        merge(log);
      },
    };
  },
};
