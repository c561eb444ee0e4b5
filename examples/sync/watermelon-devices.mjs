// WatermelonDB in memory on several devices, as a table. Run it with `causalcheck fuzz 'exec:node watermelon-devices.mjs'`.
import api from '../../libraries/node/api.js';
import { Database, Model, Q, appSchema, tableSchema } from '@nozbe/watermelondb';
import loki from '@nozbe/watermelondb/adapters/lokijs/index.js';
import { synchronize } from '@nozbe/watermelondb/sync/index.js';

/** @typedef {{id: string, value: string}} Row */

/** What WatermelonDB asks of a server: a push fails if one of its rows has changed since the last pull. */
function newBackend() {
  /** @type {Row[]} */
  const log = [];
  const changedSince = (/** @type {number} */ timestamp) => new Map(log.slice(timestamp - 1).map((row) => [row.id, row]));
  return {
    pull: (/** @type {number} */ since) => ({ timestamp: log.length + 1, updated: [...changedSince(since).values()] }),
    /** @param {number} since @param {Row[]} rows */
    push(since, rows) {
      if (rows.some(({ id }) => changedSince(since).has(id))) throw new Error('conflict');
      log.push(...rows.map(({ id, value }) => ({ id, value })));
    },
  };
}

class Entry extends Model {
  static table = 'rows';
}
const schema = appSchema({ version: 1, tables: [tableSchema({ name: 'rows', columns: [{ name: 'value', type: 'string' }] })] });

/** @param {import('../../libraries/node/api.js').Device<ReturnType<typeof newBackend>>} device */
function start({ backend, every }) {
  const adapter = new loki.default({ schema, useWebWorker: false, useIncrementalIndexedDB: false, extraLokiOptions: { autosave: false } });
  const database = new Database({ adapter, modelClasses: [Entry] });
  const rows = database.get('rows');
  const find = async (/** @type {string} */ key) => (await rows.query(Q.where('id', key)).fetch())[0];
  every(20, () => synchronize({
    database,
    sendCreatedAsUpdated: true,
    async pullChanges({ lastPulledAt }) {
      const { timestamp, updated } = await backend.pull(lastPulledAt ?? 1);
      return { timestamp, changes: { rows: { created: [], updated, deleted: [] } } };
    },
    pushChanges: (/** @type {any} */ { changes, lastPulledAt }) => backend.push(lastPulledAt, [...changes.rows.created, ...changes.rows.updated]),
  }));
  return {
    put: (/** @type {string} */ key, /** @type {string} */ value) => database.write(async () => {
      const old = await find(key);
      await (old ? old.update((row) => row._setRaw('value', value)) : rows.create((row) => Object.assign(row._raw, { id: key, value })));
    }),
    get: async (/** @type {string} */ key) => (await find(key))?._getRaw('value'),
  };
}

// A deleted id cannot be used again, so the table has no delete.
api.serve((env) => {
  const backend = env.gated(newBackend(), { lists: ['pull'], writes: ['push'] });
  return env.devices(backend, start, { consistency: 'session', keys: ['plain'], restarts: false });
}, { disposable: true, simulate: true });
