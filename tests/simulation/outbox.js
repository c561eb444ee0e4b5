// A local-first client that shows its outbox on top of the rows that it has pulled, and its backend. BUG plants a bug.
'use strict';
const {serve} = require('../../libraries/node/api');

const {BUG, RESTARTS} = process.env;

const answering = new Set();  // the writes whose push has been applied, and has not returned

function newBackend() {
  answering.clear();
  const rows = new Map(), applied = new Set();
  return {
    pull: () => rows,
    push(writes) {
      for (const {id, key, value} of writes) {
        if (!applied.has(id) || BUG === 'applies-twice') rows.set(key, value);
        applied.add(id);
        answering.add(id);
      }
    },
  };
}

function start({backend, storage, every}) {
  let state = {rows: new Map(), outbox: []};
  let hasNews = BUG !== 'idle-after-restart';
  const loaded = storage.getItem('state').then((stored) => void (state = stored ?? state));
  const save = () => storage.setItem('state', BUG === 'outbox-not-kept' ? {...state, outbox: []} : state);
  every(20, async () => {
    await loaded;
    const sent = hasNews ? [...state.outbox] : [];
    if (sent.length > 0) await backend[BUG === 'misspells' ? 'pusch' : 'push'](sent);
    for (const {id} of sent) answering.delete(id);
    state.rows = await backend.pull();
    state.outbox = state.outbox.slice(BUG === 'empties-outbox' ? Infinity : sent.length);
    await save();
  });
  return {
    async put(key, value) {
      await loaded;
      hasNews = true;
      if (BUG === 'forgets-during-push' && state.outbox.some((write) => write.key === key && answering.has(write.id))) return;
      state.outbox.push({id: Math.random(), key, value});
      if (BUG !== 'forgets-during-push') await save();  // so that a put hardly ever meets a push
    },
    async get(key) {
      if (BUG !== 'reads-before-load') await loaded;
      return state.outbox.filter((write) => write.key === key).at(-1)?.value ?? state.rows.get(key);
    },
    async close() {
      while (BUG === 'close-waits' && state.outbox.length > 0) await new Promise(() => {});
    },
  };
}

const contract = {consistency: 'session', keys: ['plain'], restarts: RESTARTS !== 'no'};
serve((env) => env.devices(env.gated(newBackend(), {lists: ['pull'], writes: ['push']}), start, contract), {disposable: true, simulate: true});
