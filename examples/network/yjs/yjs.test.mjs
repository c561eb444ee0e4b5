// A Y.Map on each of three nodes. Run it with `npm ci && npm test`.
// With MISUSE=1 a node keeps its clientID over restarts. If it crashes after it has sent an update and before it has saved it,
// its next update gets the same id, and the documents differ for ever.
import {test} from 'causalcheck/node-test';
import * as Y from 'yjs';

/** @typedef {{update: Uint8Array} | {stateVector: Uint8Array}} Message */
/** @typedef {{saved?: Uint8Array}} Kept */

/** @param {import('causalcheck/api').Node<Message, Kept>} node */
function start(node) {
  const doc = new Y.Doc();
  if (node.kept.saved) Y.applyUpdate(doc, node.kept.saved);
  const newClientID = () => Math.floor(node.random() * 2 ** 32);
  doc.clientID = process.env.MISUSE ? node.id : newClientID();

  /** @param {Message} message */
  const broadcast = (message) => node.peers.forEach((peer) => node.send(peer, message));
  doc.on('update', (update, origin) => origin === 'peer' || broadcast({update}));
  // Updates get lost, so each node keeps asking for what it lacks.
  node.every(1000, () => broadcast({stateVector: Y.encodeStateVector(doc)}));
  node.onMessage((from, message) => {
    if ('stateVector' in message) return node.send(from, {update: Y.encodeStateAsUpdate(doc, message.stateVector)});
    const {clientID} = doc;
    Y.applyUpdate(doc, message.update, 'peer');
    if (doc.clientID !== clientID) doc.clientID = newClientID();  // Yjs has seen its id in use, and has drawn another
  });

  // As with y-indexeddb, the peers may have an update before the disk has it.
  const save = async () => {
    await node.sleep(20);
    node.kept.saved = Y.encodeStateAsUpdate(doc);
  };

  /** @type {Y.Map<string>} */
  const map = doc.getMap();
  /** @type {import('causalcheck/api').Verbs<string, string>} */
  const verbs = {
    put(key, value) {
      map.set(key, value);
      return save();
    },
    delete(key) {
      map.delete(key);
      return save();
    },
    get: (key) => map.get(key),
  };
  return verbs;
}

// 'session' does not hold. An update that comes before an earlier one of its author has to wait, but Yjs deletes the value that
// it replaces at once, so the key is missing for a while.
test('yjs', (env) => env.nodes(3, start, {consistency: 'eventual'}), {disposable: true});
