// RxDB alone: one client writes while the response to its pull is on the way. Exits with 1 if it loses a write.
import {setTimeout as sleep} from 'node:timers/promises';
import {createRxDatabase, rxStorageInstanceToReplicationHandler} from 'rxdb';
import {replicateRxCollection} from 'rxdb/plugins/replication';
import {getRxStorageMemory} from 'rxdb/plugins/storage-memory';

/** @param {string} name */
async function rowsIn(name) {
  const db = await createRxDatabase({name, storage: getRxStorageMemory(), multiInstance: false});
  const properties = {key: {type: 'string', maxLength: 20}, value: {type: 'string'}};
  return (await db.addCollections({rows: {schema: {version: 0, primaryKey: 'key', type: 'object', properties}}})).rows;
}

const server = await rowsIn('server');
const client = await rowsIn('client');
const master = rxStorageInstanceToReplicationHandler(server.storageInstance, server.conflictHandler, server.database.token);
await client.upsert({key: 'k', value: 'first'});

let pulls = 0;
const replication = replicateRxCollection({
  collection: client,
  replicationIdentifier: 'plain',
  push: {handler: (rows) => master.masterWrite(rows)},
  pull: {
    async handler(checkpoint, size) {
      await sleep(100); // the first write is pushed meanwhile
      const response = await master.masterChangesSince(checkpoint, size);
      if (pulls++ === 0) await client.upsert({key: 'k', value: 'second'});
      await sleep(100); // and so is the second
      return response;
    },
  },
});

/** @param {string} written */
async function expect(written) {
  await replication.awaitInSync();
  await sleep(300);
  const [own, stored] = await Promise.all([client, server].map(async (rows) => (await rows.findOne('k').exec()).value));
  console.log(`wrote ${written}; the client shows ${own}, and the server has ${stored}`);
  return own === written;
}

const keepsSecond = await expect('second');
await client.upsert({key: 'k', value: 'third'});
process.exit(await expect('third') && keepsSecond ? 0 : 1);
