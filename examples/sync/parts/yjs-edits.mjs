import * as Y from 'yjs';

/**
 * The shared type that holds a document. A set is a map of its elements.
 * @param {Y.Doc} doc
 * @param {string} document
 * @returns {any}
 */
export function rootOf(doc, document) {
  return document === 'list' ? doc.getArray('list') : document === 'text' ? doc.getText('text') : doc.getMap('map');
}

/** A string, or the shared type for a new container. @param {any} value */
function shared(value) {
  if (value === '') return new Y.Text();
  if (typeof value === 'string') return value;
  return Array.isArray(value) ? new Y.Array() : new Y.Map(Object.entries(value));
}

/**
 * How an application edits and reads a Y.Doc, wherever that is stored.
 * @param {Y.Doc} doc
 * @param {string} document
 * @returns {import('../../../adapters/sync/node/engine.js').Replica}
 */
export function editsOf(doc, document) {
  const root = rootOf(doc, document);
  const find = (/** @type {(string | number)[]} */ path = []) => path.reduce((type, key) => type.get(key), root);
  return {
    insert: (item, at, path) => find(path).insert(at, find(path) instanceof Y.Text ? item : [shared(item)]),
    move: (item, from, at) => doc.transact(() => { root.delete(from); root.insert(at, [item]); }),
    add: (element) => root.set(element, true),
    put: (key, value, path) => find(path).set(key, shared(value)),
    delete(key, from, path) {
      const type = find(path);
      if (type instanceof Y.Map) type.delete(key);
      else type.delete(from, type instanceof Y.Text ? key.length : 1);
    },
    read: () => (document === 'set' ? [...root.keys()] : root.toJSON()),
  };
}
