// Loro between peers, saved as a snapshot. With --same-id a replica keeps its peer id over restarts.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { LoroCounter, LoroDoc, LoroMap, LoroMovableList, LoroText, VersionVector, isContainer } from 'loro-crdt';
import { emitDelta } from './parts/delta.mjs';

/** The container for a new `{}`, `[]`, `''` or `0`. @param {any} value @returns {any} */
function containerFor(value) {
  if (typeof value === 'object') return Array.isArray(value) ? new LoroMovableList() : new LoroMap();
  return value === '' ? new LoroText() : new LoroCounter();
}

/** A container that an event brings is empty; its content has events of its own. @param {any} value */
function plain(value) {
  return isContainer(value) ? /** @type {any} */ ({ Map: {}, MovableList: [], Text: '', Counter: 0 })[value.kind()] : value;
}

/** @type {import('../../adapters/sync/node/engine.js').Engine} */
export default {
  documents: ['list', 'set', 'map', 'text', 'counter', 'nested'],
  nests: ['list', 'map', 'text', 'counter'],
  moves: true,
  losesMessages: true,
  claims: ['causal', 'moves', 'read-your-writes', 'monotonic-reads'],
  open({ document, folder, replica }) {
    const doc = new LoroDoc();
    const file = `${folder}/doc`;
    if (existsSync(file)) doc.import(readFileSync(file));
    if (process.argv.includes('--same-id')) doc.setPeerId(replica.charCodeAt(0));
    /** @type {any} */
    const root = document === 'list' ? doc.getMovableList('list') : document === 'text' ? doc.getText('text')
      : document === 'counter' ? doc.getCounter('counter') : doc.getMap('map');
    let inTransaction = false;
    /** @param {(string | number)[] | undefined} path @param {(container: any) => unknown} how */
    function edit(path, how) {
      how((path ?? []).reduce((container, key) => container.get(key), root));
      if (!inTransaction) doc.commit();
    }
    /** @type {Uint8Array[]} */
    const updates = [];
    const subscriptions = [doc.subscribeLocalUpdates((update) => updates.push(update))];
    const has = () => doc.oplogVersion().encode();
    return {
      insert: (item, at, path) => edit(path, (into) => (
        typeof item === 'string' ? into.insert(at, item) : into.insertContainer(at, new LoroMap()).set('id', item.id))),
      move: (item, from, at) => edit([], (list) => list.move(from, at)),
      add: (element) => edit([], (set) => set.set(element, true)),
      put: (key, value, path) => edit(path, (map) => (
        value && typeof value === 'string' ? map.set(key, value) : map.setContainer(key, containerFor(value)))),
      increment: (by, path) => edit(path, (counter) => counter.increment(by)),
      delete: (key, from, path) => edit(path, (all) => (
        all.kind() === 'Map' ? all.delete(key) : all.delete(from, all.kind() === 'Text' ? key.length : 1))),
      transact(edits) {
        inTransaction = true;
        edits();
        inTransaction = false;
        doc.commit();
      },
      read: () => (document === 'set' ? root.keys() : document === 'text' ? root.toString() : document === 'counter' ? root.value : root.toJSON()),
      exportUpdates: () => [...doc.getAllChanges().values()].flat().map(({ peer, counter, length }) => (
        { update: doc.export({ mode: 'updates-in-range', spans: [{ id: { peer, counter }, len: length }] }) })),
      exportSnapshot: () => ({ update: doc.export({ mode: 'snapshot' }) }),
      onChange: (emit) => subscriptions.push(doc.subscribe(({ events }) => {
        for (const { diff, path: [, ...path] } of events) {
          if (diff.type === 'counter') emit({ path, by: diff.increment });
          if (diff.type === 'list' || diff.type === 'text') emitDelta(diff.diff, path, plain, emit);
          if (diff.type === 'map') for (const [key, value] of Object.entries(diff.updated)) emit({ path, key, value: plain(value) });
        }
      })),
      flush: () => writeFileSync(file, doc.export({ mode: 'snapshot' })),
      close: () => subscriptions.forEach((unsubscribe) => unsubscribe()),
      connect: ({ partly, send }) => (partly ? updates.forEach((update) => send({ update })) : send({ has: has() })),
      receive(message, send) {
        if (message.update) doc.import(message.update);
        if (!message.has) return;
        // An import may set free updates that waited, which the peer lacks in turn.
        const from = VersionVector.decode(message.has);
        const order = doc.oplogVersion().compare(from);
        if (order === undefined || order > 0) send({ update: doc.export({ mode: 'update', from }), has: has() });
      },
    };
  },
};
