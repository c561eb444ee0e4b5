// RxDB with its localStorage storage on files, replicating over HTTP with another RxDB as the master.
// With --no-overlaps nothing is written during a sync.
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { LocalStorage } from 'node-localstorage';
import { createRxDatabase, rxStorageInstanceToReplicationHandler } from 'rxdb';
import { replicateRxCollection } from 'rxdb/plugins/replication';
import { getRxStorageLocalstorage } from 'rxdb/plugins/storage-localstorage';
import { getRxStorageMemory } from 'rxdb/plugins/storage-memory';

/** @param {string} name @param {import('rxdb').RxStorage<any, any>} storage */
async function rowsIn(name, storage) {
  const db = await createRxDatabase({ name, storage, multiInstance: false });
  const properties = { key: { type: 'string', maxLength: 20 }, value: { type: 'string' } };
  return (await db.addCollections({ rows: { schema: { version: 0, primaryKey: 'key', type: 'object', properties } } })).rows;
}

/** @type {import('../../adapters/sync/node/engine.js').Engine} */
export default {
  documents: ['map'],
  overlaps: !process.argv.includes('--no-overlaps'),
  async serve() {
    const rows = await rowsIn(`master-${randomUUID()}`, getRxStorageMemory());
    const master = rxStorageInstanceToReplicationHandler(rows.storageInstance, rows.conflictHandler, rows.database.token);
    const server = createServer(async (request, response) => {
      const [what, size] = /** @type {any[]} */ (await json(request));
      response.end(JSON.stringify(await (request.url === '/push' ? master.masterWrite(what) : master.masterChangesSince(what, size))));
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = /** @type {import('node:net').AddressInfo} */ (server.address());
    return { address: `http://127.0.0.1:${port}`, close: () => server.close() && rows.database.remove() };
  },
  async open({ folder, server }) {
    const rows = await rowsIn('replica', getRxStorageLocalstorage({ localStorage: new LocalStorage(folder) }));
    /** @type {(path: string) => {handler: (...given: unknown[]) => Promise<any>}} */
    const remote = (path) => ({
      handler: async (...given) => (await fetch(server + path, { method: 'POST', body: JSON.stringify(given) })).json(),
    });
    return {
      put: (key, value) => rows.upsert({ key, value }),
      delete: (key) => rows.findOne(key).remove(),
      read: async () => new Map((await rows.find().exec()).map(({ key, value }) => [key, value])),
      flush() {}, // an upsert has stored
      close: () => rows.database.close(),
      async sync() {
        const state = replicateRxCollection({ collection: rows, replicationIdentifier: 'http', push: remote('/push'), pull: remote('/pull') });
        await new Promise((resolve, reject) => state.error$.subscribe(reject) && state.awaitInSync().then(resolve, reject));
        await state.cancel();
      },
    };
  },
};
