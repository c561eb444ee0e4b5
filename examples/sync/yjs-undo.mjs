// Yjs with formats, maps in a list and undo, between peers. These are edits of a custom document, so they need no model.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import * as Y from 'yjs';

/** @type {import('../../adapters/sync/node/engine.js').Engine} */
export default {
  documents: ['custom'],
  reusesProcess: true,
  edits: {
    type: ({ text }, pick) => text.insert(pick(text.length + 1), 'abc'),
    format({ text }, pick) {
      const at = pick(text.length);
      if (text.length > 0) text.format(at, 1 + pick(text.length - at), { bold: pick(2) ? true : null });
    },
    add: ({ cards }, pick) => cards.insert(pick(cards.length + 1), [new Y.Map()]),
    set: ({ cards }, pick) => cards.get(pick(cards.length))?.set('size', pick(100)),
    drop: ({ cards }, pick) => cards.length > 0 && cards.delete(pick(cards.length)),
    pause: ({ history }) => history.stopCapturing(),
    undo: ({ history }) => history.undo(),
    redo: ({ history }) => history.redo(),
  },
  open({ folder }) {
    const doc = new Y.Doc();
    const file = `${folder}/doc`;
    if (existsSync(file)) Y.applyUpdate(doc, readFileSync(file));
    const text = doc.getText('text');
    const cards = doc.getArray('cards');
    return {
      text,
      cards,
      // One undo takes back all edits since the last pause.
      history: new Y.UndoManager([text, cards], { captureTimeout: Infinity }),
      read: () => ({ text: text.toDelta(), cards: cards.toJSON() }),
      flush: () => writeFileSync(file, Y.encodeStateAsUpdate(doc)),
      connect: ({ send }) => send({ has: Y.encodeStateVector(doc) }),
      receive: ({ has, update }, send) => (has ? send({ update: Y.encodeStateAsUpdate(doc, has) }) : Y.applyUpdate(doc, update, 'peer')),
    };
  },
};
