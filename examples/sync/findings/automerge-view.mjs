// Automerge alone: a replica receives the delete of its value together with a concurrent put. Exits with 1 if its view is wrong.
import * as A from '@automerge/automerge';

/** @type {A.Doc<{k?: string}>} */
const own = A.change(A.init('cc'), (doc) => { doc.k = 'C1'; });
const deleted = A.change(A.clone(own, 'aa'), (doc) => { delete doc.k; });
/** @type {A.Doc<{k?: string}>} */
const concurrent = A.change(A.init('bb'), (doc) => { doc.k = 'B1'; });
const [merged] = A.applyChanges(own, A.getAllChanges(A.merge(deleted, concurrent)));
/** @type {A.Doc<{k?: string}>} */
const loaded = A.load(A.save(merged));
console.log(`shows ${merged.k}, and after loading ${loaded.k}`);
process.exitCode = merged.k === loaded.k ? 0 : 1;
