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

/** Writes go to a primary, and reads to a follower that is 15 ms behind. */
function follower() {
  const primary = new Map(), copy = new Map();
  const write = (change) => (setTimeout(15).then(() => change(copy)), change(primary));
  const verbs = {put: (key, value) => void write((map) => map.set(key, value)), delete: (key) => write((map) => map.delete(key)),
                 putMany: (pairs) => write((map) => pairs.forEach((pair) => map.set(...pair))), clear: () => write((map) => map.clear()),
                 get: (key) => copy.get(key), has: (key) => copy.has(key), size: () => copy.size, entries: () => [...copy]};
  return {...verbs, connect: () => verbs, contract: {consistency: 'eventual'}};
}

/** A write replaces only the values that its replica has seen, so concurrent ones stay as siblings. */
function siblings() {
  const log = [];
  const connect = () => {
    const values = new Map(), own = new Set();
    let applied = 0;
    const apply = (update) => {
      const left = (values.get(update.key) ?? []).filter((old) => !update.replaces.includes(old));
      values.set(update.key, update.value === undefined ? left : [...left, update].sort((a, b) => a.id - b.id));
    };
    const write = (key, value) => {
      const update = {id: log.length, key, value, replaces: values.get(key) ?? []};
      log.push(update);
      own.add(update);
      apply(update);
    };
    const get = (key) => {
      for (const end = (applied + log.length) / 2; applied < end; ++applied) if (!own.has(log[applied])) apply(log[applied]);
      return values.get(key)?.at(-1)?.value;
    };
    return {put: write, delete: (key) => write(key), get};
  };
  const clients = new Map();
  return {...connect(), connect: (client) => clients.get(client) ?? clients.set(client, connect()).get(client),
          contract: {consistency: 'causal', siblings: true}};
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
const stores = {'map-5ms': slowMap(5), 'map-20ms': slowMap(20), replicas, follower, siblings, shelf};
test(name, stores[name], {disposable: true, strict: true, folder: name === 'shelf'});
