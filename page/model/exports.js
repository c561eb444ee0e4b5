// What the page can hand on: the files that the program has packed into it, and slices for Chrome's trace viewer.
import { isDrain } from './run.js';
import { clientName, deed } from './words.js';

/** A file of the data block (harness/report/page_files.h). @param {string} packed @returns {Promise<string>} */
export function unpackedFile(packed) {
  const bytes = Uint8Array.from(atob(packed), (letter) => letter.charCodeAt(0));
  return new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream('deflate'))).text();
}

/**
 * Slices for Chrome's trace viewer, with a microsecond for each position. The slices of a thread must not
 * overlap, so a client has as many threads as it had operations open at once.
 * @param {any} run @returns {string}
 */
export function chromeTrace(run) {
  const operations = [...Array(run.count).keys()].filter((i) => !isDrain(run, i)).sort((a, b) => run.start[a] - run.start[b]);
  const last = operations.reduce((most, i) => Math.max(most, run.end[i] === Infinity ? run.start[i] : run.end[i]), 0);
  /** @type {{tid: number, end: number}[][]} */
  const threads = run.clients.map(() => []);
  const events = [];
  let count = 0;
  for (const i of operations) {
    const own = threads[run.client[i]];
    const ts = run.start[i];
    let thread = own.find(({ end }) => end <= ts);
    if (!thread) {
      own.push(thread = { tid: ++count, end: 0 });
      events.push({ ph: 'M', name: 'thread_name', pid: 1, tid: thread.tid, args: { name: clientName(run, run.client[i]) } });
    }
    thread.end = Math.max(ts + 1, Math.min(run.end[i], last));
    events.push({ ph: 'X', name: deed(run, i), cat: run.isWrite[i] ? 'publish' : 'read', pid: 1, tid: thread.tid, ts, dur: thread.end - ts });
  }
  return JSON.stringify({ traceEvents: events });
}
