// Yjs in memory, between peers, saved as one file. With --same-id a replica keeps its client id over restarts.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import * as Y from 'yjs';
import { emitDelta } from './parts/delta.mjs';
import { editsOf, rootOf } from './parts/yjs-edits.mjs';

/** @type {import('../../adapters/sync/node/engine.js').Engine} */
export default {
  documents: ['list', 'set', 'map', 'text', 'nested'],
  nests: ['list', 'map', 'text'],
  moves: true,
  losesMessages: true,
  open({ document, folder, replica }) {
    const doc = new Y.Doc();
    const file = `${folder}/doc`;
    if (existsSync(file)) Y.applyUpdate(doc, readFileSync(file));
    if (process.argv.includes('--same-id')) doc.clientID = replica.charCodeAt(0);
    const flush = () => writeFileSync(file, Y.encodeStateAsUpdate(doc));
    const loaded = Y.encodeStateAsUpdate(doc);
    /** @type {Uint8Array[]} */
    const updates = [];
    doc.on('update', (update) => updates.push(update));
    return {
      ...editsOf(doc, document),
      flush,
      transact: (edits) => doc.transact(edits),
      // The log begins with what was loaded.
      exportUpdates: () => [loaded, ...updates].map((update) => ({ update })),
      exportSnapshot: () => ({ update: Y.encodeStateAsUpdate(doc) }),
      onChange: (emit) => rootOf(doc, document).observeDeep((/** @type {Y.YEvent<any>[]} */ events) => {
        const plain = (/** @type {any} */ value) => (value instanceof Y.AbstractType ? value.toJSON() : value);
        for (const event of events) {
          const { path, target } = event;
          if (target instanceof Y.Map) for (const key of event.keys.keys()) emit({ path, key, value: plain(target.get(key)) });
          else emitDelta(event.delta, path, plain, emit);
        }
      }),
      connect({ partly, send }) {
        if (!partly) return send({ has: Y.encodeStateVector(doc) });
        // An update that arrives waits for those before it, so these must not die with a kill.
        flush();
        for (const update of updates) send({ update });
      },
      receive: ({ has, update }, send) => (has ? send({ update: Y.encodeStateAsUpdate(doc, has) }) : Y.applyUpdate(doc, update)),
    };
  },
};
