/**
 * Emits the change events for a delta of a list or a text, the format that Yjs and Loro share.
 * @param {{retain?: number, delete?: number, insert?: any}[]} delta
 * @param {(string | number)[]} path
 * @param {(value: any) => unknown} plain the JSON of an inserted item
 * @param {(change: import('../../../adapters/sync/node/engine.js').Change) => void} emit
 */
export function emitDelta(delta, path, plain, emit) {
  let at = 0;
  for (const { retain, delete: remove, insert } of delta) {
    if (remove) emit({ path, at, remove });
    if (insert) emit({ path, at, insert: typeof insert === 'string' ? insert : insert.map(plain) });
    at += retain ?? insert?.length ?? 0;
  }
}
