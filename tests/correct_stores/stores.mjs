// Correct stores for scripts/correct-stores. The variable CORRECT_STORE names the one to test.
import fs from 'node:fs';
import {setTimeout} from 'node:timers/promises';
import {test} from 'causalcheck/node-test';

const slowMap = (ms) => () => {
  const map = new Map(), slow = (call) => (...given) => setTimeout(ms).then(() => call(...given));
  return {put: slow((key, value) => void map.set(key, value)), get: slow((key) => map.get(key)), delete: slow((key) => map.delete(key)),
          has: slow((key) => map.has(key)), size: slow(() => map.size)};
};

/** Each client follows one log, and a read applies half of its backlog. */
function replicas() {
  const log = [];
  const connect = (client, token = 0) => {
    const replica = new Map();
    let applied = 0;
    const applyUpTo = (end) => { while (applied < end) replica.set(...log[applied++]); };
    applyUpTo(token);
    return {put: (key, value) => applyUpTo(log.push([key, value])), close: () => applied,
            get: (key) => (applyUpTo((applied + log.length) / 2), replica.get(key))};
  };
  return {...connect(), connect: (client, token) => connect(client, token), contract: {consistency: 'causal'}};
}

function shelf({folder}) {
  const file = `${folder}/data`, data = new Map(fs.existsSync(file) ? JSON.parse(fs.readFileSync(file)) : []);
  const sync = (path) => {
    const descriptor = fs.openSync(path);
    fs.fsyncSync(descriptor);
    fs.closeSync(descriptor);
  };
  const put = (key, value) => {
    fs.writeFileSync(`${file}.new`, JSON.stringify([...data, [key, value]]));
    sync(`${file}.new`);
    fs.renameSync(`${file}.new`, file);
    sync(folder);
    data.set(key, value);
  };
  return {put, get: (key) => data.get(key), close: () => data.clear()};
}

const name = process.env.CORRECT_STORE;
test(name, {'map-5ms': slowMap(5), 'map-20ms': slowMap(20), replicas, shelf}[name], {disposable: true, strict: true, folder: name === 'shelf'});
