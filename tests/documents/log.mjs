// An engine with every optional method. A write names its target by unique ids,
// and the document is the result of all writes in the order of their Lamport stamps.
// Arguments: the unit of text offsets, and what is wrong with it.
const [unit = 'utf-16', wrong] = process.argv.slice(2);

/** @param {string} text */
const lengthOf = (text) => (unit === 'utf-8' ? Buffer.byteLength(text) : unit === 'utf-16' ? text.length : [...text].length);

/** @typedef {{id: string, value: any, key?: string, items: Node[], gone?: boolean}} Node */

/** @param {Node} node */
const alive = (node) => node.items.filter((item) => !item.gone);

/** @param {Node} node @returns {any} */
function plain(node) {
  const items = alive(node);
  if (node.value === '') return items.map(plain).join('');
  if (node.value === 0) return items.reduce((sum, item) => sum + item.value, 0);
  if (Array.isArray(node.value)) return items.map(plain);
  if (typeof node.value === 'string') return node.value;
  return { ...node.value, ...Object.fromEntries(items.map((item) => [item.key, plain(item)])) };
}

/** @param {any} empty @param {Map<string, any>} writes */
function build(empty, writes) {
  /** @type {Node} */
  const root = { id: '', value: empty, items: [] };
  const nodes = new Map([['', root]]);
  for (const id of [...writes.keys()].sort()) {
    const { parent, after, key, value, removes } = writes.get(id);
    const items = nodes.get(parent)?.items ?? [];
    for (const item of items) item.gone ||= item.id === removes || (key !== undefined && item.key === key);
    if (value === undefined) continue;
    const node = { id, key, value, items: [] };
    nodes.set(id, node);
    items.splice(items.findIndex((item) => item.id === after) + 1, 0, node);
  }
  return root;
}

/** The events that turn `before` into `after`. @param {any} before @param {any} after @param {(string | number)[]} path @returns {any[]} */
function changes(before, after, path) {
  if (typeof after === 'number') return [{ path, by: after - before }];
  if (typeof after === 'string') return [{ path, at: 0, remove: lengthOf(before), insert: after }];
  if (Array.isArray(after)) return [{ path, at: 0, remove: before.length, insert: after }];
  const kindOf = (/** @type {any} */ value) => value?.constructor;
  return Object.keys({ ...before, ...after }).flatMap((key) => (
    kindOf(before[key]) === kindOf(after[key]) ? changes(before[key], after[key], [...path, key]) : [{ path, key, value: after[key] }]));
}

/** @type {import('../../adapters/sync/node/engine.js').Engine} */
export default {
  documents: ['text', 'counter', 'nested'],
  nests: ['list', 'map', 'text', 'counter'],
  textUnit: /** @type {any} */ (unit),
  stores: false,
  open({ document, replica }) {
    const empty = document === 'text' ? '' : document === 'counter' ? 0 : {};
    const writes = new Map();
    /** @type {(change: any) => void} */
    let emit;
    const view = () => plain(build(empty, writes));
    /** @param {[string, any][]} entries */
    function learn(entries) {
      const before = view();
      for (const [id, write] of entries) writes.set(id, write);
      changes(before, view(), []).forEach(emit);
    }
    /** @param {(string | number)[]} path */
    const find = (path = []) => path.reduce((/** @type {any} */ node, key) => (
      typeof key === 'number' ? alive(node)[key] : alive(node).find((item) => item.key === key)), build(empty, writes));
    /** @param {Node} parent @param {object} fields */
    function write(parent, fields) {
      const id = `${Math.max(1000, ...[...writes.keys()].map((known) => parseInt(known, 10))) + 1}${replica}`;
      learn([[id, { parent: parent.id, ...fields }]]);
      return id;
    }
    /** The index of an offset. @param {Node} node @param {number} offset */
    function indexOf(node, offset) {
      if (node.value !== '') return offset;
      const offsets = [0];
      for (const item of alive(node)) offsets.push(offsets[offsets.length - 1] + lengthOf(item.value));
      if (!offsets.includes(offset)) throw new Error(`${offset} is no offset in ${plain(node)}`);
      return offsets.indexOf(offset);
    }
    return {
      insert(item, at, path) {
        const node = find(path);
        let after = alive(node)[indexOf(node, at) - 1]?.id;
        for (const value of node.value === '' ? item : [item]) after = write(node, { after, value });
      },
      put: (key, value, path) => write(find(path), { key, value }),
      increment: (value, path) => write(find(path), { value }),
      delete(key, from, path) {
        const node = find(path);
        if (from === undefined) return write(node, { key });
        return alive(node).splice(indexOf(node, from), node.value === '' ? [...key].length : 1).map(({ id }) => write(node, { removes: id }));
      },
      transact: async (edits) => edits(),
      read: () => (wrong === 'half-pairs' ? view().slice(1) : view()),
      onChange(listener) { emit = (change) => (wrong === 'silent' && change.by < 0) || listener(change); },
      exportUpdates: () => [...writes].map((entry) => [entry]),
      exportSnapshot: () => [...writes],
      connect: ({ send }) => send([...writes]),
      receive: learn,
    };
  },
};
