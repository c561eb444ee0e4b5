// Automerge alone: a replica receives the delete of its value together with a concurrent put. Exits with 1 if its view is wrong.
import {createRequire} from 'node:module';

const A = createRequire(import.meta.url)('@automerge/automerge');

/** @typedef {{k?: string}} Doc */
const own = A.change(A.init('cc'), (/** @type {Doc} */ doc) => { doc.k = 'C1'; });
const deleted = A.change(A.clone(own, 'aa'), (/** @type {Doc} */ doc) => { delete doc.k; });
const concurrent = A.change(A.init('bb'), (/** @type {Doc} */ doc) => { doc.k = 'B1'; });
const [merged] = A.applyChanges(own, A.getAllChanges(A.merge(deleted, concurrent)));
const loaded = A.load(A.save(merged));
console.log(`shows ${merged.k}, and after loading ${loaded.k}`);
process.exitCode = merged.k === loaded.k ? 0 : 1;
