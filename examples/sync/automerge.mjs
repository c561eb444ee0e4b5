// Automerge in its repo, stored by NodeFSStorageAdapter. Peers speak its sync protocol.
// With --reload the view is built anew after each message, and not patched.
import * as A from '@automerge/automerge';
import { openRepo } from './parts/automerge-repo.mjs';

/** The change event for a patch whose path begins with the document's name. @param {A.Patch} patch */
function changeOf(patch) {
  const path = patch.path.slice(1, -1);
  const key = patch.path[patch.path.length - 1];
  if (patch.action === 'inc') return { path: patch.path.slice(1), by: patch.value };
  if (patch.action === 'put') return { path, key, value: patch.value };
  if (patch.action === 'del') return typeof key === 'string' ? { path, key } : { path, at: key, remove: patch.length ?? 1 };
  if (patch.action === 'insert') return { path, at: Number(key), insert: patch.values };
  if (patch.action === 'splice') return { path, at: Number(key), insert: patch.value };
  return undefined; // a conflict that changes no value
}

/** @type {import('../../adapters/sync/node/engine.js').Engine} */
export default {
  documents: ['list', 'set', 'map', 'text', 'counter', 'nested'],
  nests: ['list', 'map', 'text', 'counter'],
  claims: ['causal', 'add-wins'],
  async open({ document, folder }) {
    const { handle, syncing } = await openRepo(folder, { list: [], set: {}, map: {}, text: '', counter: new A.Counter(), nested: {} });
    /** The document inside handle.change(). @type {any} */
    let draft;
    /** @param {() => unknown} edits */
    const transact = (edits) => handle.change((doc) => { draft = doc; edits(); draft = undefined; });
    /** @param {(string | number)[] | undefined} path @param {(container: any, path: (string | number)[]) => unknown} how */
    function edit(path, how) {
      const whole = [document, ...path ?? []];
      const run = () => how(whole.reduce((container, key) => container[key], draft), whole);
      if (draft) run();
      else transact(run);
    }
    return {
      ...syncing,
      transact,
      insert: (item, at, path) => edit(path, (into, whole) => (
        typeof into === 'string' ? A.splice(draft, whole, at, 0, item) : into.splice(at, 0, item))),
      add: (element) => edit([], (set) => { set[element] = true; }),
      put: (key, value, path) => edit(path, (map) => { map[key] = value === 0 ? new A.Counter() : value; }),
      increment: (by, path) => edit(path, (counter) => counter.increment(by)),
      delete: (key, from, path) => edit(path, (all, whole) => {
        if (typeof all === 'string') A.splice(draft, whole, from, key.length);
        else if (from === undefined) delete all[key];
        else all.splice(from, 1);
      }),
      read: () => (document === 'set' ? Object.keys(handle.doc().set) : handle.doc()[document]),
      exportUpdates: () => A.getAllChanges(handle.doc()).map((bytes) => ({ bytes })),
      exportSnapshot: () => ({ bytes: A.save(handle.doc()) }),
      onChange: (emit) => handle.on('change', ({ patches }) => patches.map(changeOf).forEach((change) => change && emit(change))),
    };
  },
};
