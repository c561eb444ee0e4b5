import { readdirSync } from 'node:fs';
import * as A from '@automerge/automerge';
import { Repo, parseAutomergeUrl, stringifyAutomergeUrl } from '@automerge/automerge-repo';
import { NodeFSStorageAdapter } from '@automerge/automerge-repo-storage-nodefs';

const URL = stringifyAutomergeUrl(/** @type {any} */ (Buffer.from('0123456789ab4def8123456789abcdef', 'hex')));

/**
 * A document in a repo that stores it in `folder`, and what a replica does to sync and store it.
 * @param {string} folder
 * @param {object} containers made by the same first change everywhere
 */
export async function openRepo(folder, containers) {
  const isNew = readdirSync(folder).length === 0;
  const repo = new Repo({ storage: new NodeFSStorageAdapter(folder) });
  const first = A.save(A.change(A.init('00'), { time: 0 }, (doc) => Object.assign(doc, containers)));
  /** @type {import('@automerge/automerge-repo').DocHandle<any>} */
  const handle = isNew ? repo.import(first, { docId: parseAutomergeUrl(URL).documentId }) : await repo.find(URL);
  if (isNew) await repo.flush();
  let state = A.initSyncState();
  const speak = (/** @type {(message: Uint8Array) => void} */ send) => {
    const [next, message] = A.generateSyncMessage(handle.doc(), state);
    state = next;
    if (message) send(message);
  };
  /** @type {Partial<import('../../../adapters/sync/node/engine.js').Replica>} */
  const syncing = {
    flush: () => repo.flush(),
    close: () => repo.shutdown(),
    connect({ send }) {
      state = A.initSyncState();
      speak(send);
    },
    receive(message, send) {
      handle.update((doc) => {
        if (message.bytes) doc = A.loadIncremental(doc, message.bytes); // an exported change or snapshot
        else [doc, state] = A.receiveSyncMessage(doc, state, message);
        return process.argv.includes('--reload') ? A.load(A.save(doc), A.getActorId(doc)) : doc;
      });
      speak(send);
    },
  };
  return { handle, syncing };
}
