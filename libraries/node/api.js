// Serves a store's whole API. api.d.ts says what each function does.
'use strict';
const crypto = require('node:crypto');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const {inspect, types} = require('node:util');
/** @type {any} Its private members have no declarations. */
const base = require('./causalcheck.js');
const clock = require('./api-clock.js');
const {devices} = require('./api-devices.js');
const {Skip, errorFields, factsOf, failsTest, strays, markOutput} = require('./api-errors.js');
const {OwnModel, choose, modelVerbs} = require('./api-model.js');
const {Network} = require('./api-network.js');
const {points} = require('./api-points.js');
const {replaceFunctions, runtime} = require('./api-runtime.js');
const {OpenStore, functionOf, isPromise} = require('./api-store.js');

/** @typedef {InstanceType<typeof Network>} Network */
/** @typedef {InstanceType<typeof OpenStore>} OpenStore */
/** @typedef {InstanceType<typeof OwnModel>} OwnModel */
/** @typedef {import('./api-store.js').Table} Table */
/** @typedef {import('./api').Options} Options */
/** @typedef {{input: number, output: number, end: () => void}} TestLink */

// In an adapter's process, the code under test may load next and save a clock.
if (process.env.CAUSALCHECK_FOLDER || process.env.CAUSALCHECK_SERVE) replaceFunctions();

// The times in the history of a simulation count from 2030, as in saved ones.
const HISTORY_AHEAD_MS = Date.UTC(2030, 0, 1) - Date.UTC(2026, 0, 1);
const OF_NODES = ['crash', 'restart', 'pause', 'resume', 'cut', 'heal'];
const NOT_VERBS = ['contract', 'operations', 'model', 'reference', 'namespace', 'connect', 'close', 'findLeader', 'getAt', ...OF_NODES];
const OF_THE_CASCADE = ['put', 'get', 'delete', 'putIf', 'getMany', 'list', 'transact', 'putExpiring', 'maintain', 'findLeader', 'getAt', ...OF_NODES];

/** @type {Map<string, Function[]>} The helpers that the adapter has used, each with the functions that a regression test needs for it. */
const usedHelpers = new Map();

/** @param {Function[]} functions */
const sourceOf = (functions) => functions.join('\n\n').replace(/^ *(usedHelpers.*|\/\*\*.*\*\/)\n|\/\*\*.*?\*\/ /gm, '');

/** Whether `connect` has a second parameter. Its length does not count one with a default. @param {Function} connect */
const takesToken = (connect) => connect.length > 1 || /^[^(=]*\(\s*[\w$]+\s*,\s*[^\s)]/.test(String(connect).replace(/\/\*.*?\*\//gs, ''));

/** @param {unknown} argument of an operation */
const kindOf = (argument) => (typeof argument === 'function' ? 'generated' : argument);

/** What depends on the options. @param {Table} table */
function offerOf(table) {
  const isPlain = typeof table === 'object' && table !== null && [Object.prototype, null].includes(Object.getPrototypeOf(table));
  if (!isPlain) throw new TypeError('the function has to return a plain object of verbs, such as fromMap(store) or {put, get}');
  const verbs = Object.entries(table).flatMap(([name, given]) => {
    if (NOT_VERBS.includes(name) || given === undefined) return [];
    const ways = typeof given === 'function' ? [[name, given]] : Object.entries(given ?? {}).map(([way, one]) => [`${name}.${way}`, one]);
    if (ways.length > 0 && ways.every(([, one]) => typeof one === 'function')) return ways.map(([method]) => method);
    throw new TypeError(`${name} has to be a function, or an object of functions; declarations belong into contract`);
  });
  const operations = Object.entries(table.operations ?? {}).map(([name, {args = [], run, model}]) => {
    if (typeof run === 'function' && (model || table.reference)) return [name, args.map(kindOf)];
    throw new TypeError(`the operation ${name} needs run, and a model or a reference`);
  });
  /** @param {string} field */
  const namesWith = (field) => {
    const names = operations.map(([name]) => name).filter((name) => table.operations[name][field]);
    return names.length > 0 ? names : undefined;
  };
  return {verbs, contract: table.contract ?? {}, operations: Object.fromEntries(operations), namespaces: Boolean(table.namespace),
          read_only: namesWith('read_only'), makes_ids: namesWith('makes_id'),
          acks: Boolean(table.ack), reference: Boolean(table.reference), connects: Boolean(table.connect),
          tokens: table.connect ? takesToken(table.connect) : undefined};
}

/** Whether a cascade can run on it: that takes put and get of strings. @param {Table} table */
function takesCascade({put, get, contract = {}}) {
  return Boolean(put && get) && contract.keys !== 'number' && !contract.ttl_ms && !contract.stores_null && (contract.durability ?? 'write') === 'write' &&
    [undefined, 'text', 'json'].includes(contract.values);
}

/** `table` as `serve` of the main library takes a store. @param {Table} table @returns {any} */
function plainStoreOf(table) {
  const methods = OF_THE_CASCADE.filter((name) => table[name] && !(name === 'transact' && table.contract?.steps));
  return {
    put() { throw new base.Rejected('the store has no put'); },
    get() { throw new base.Rejected('the store has no get'); },
    ...Object.fromEntries(methods.map((name) => [name, functionOf(table, name).bind(table)])),
    ...(table.connect && {async connect(/** @type {string} */ client, /** @type {unknown[]} */ ...token) {
      const connection = await table.connect(client, ...token);
      return {...plainStoreOf({...connection, connect: undefined}), close: () => (connection === table ? undefined : connection.close?.())};
    }}),
  };
}

/** Removes a key that the library has written, by whichever verb can. @param {Table} table @param {unknown} key */
function removeKey(table, key) {
  const steps = [{op: 'delete', key}];
  const transact = (table.contract?.steps?.includes('delete') ?? true) && steps;
  const found = Object.entries({delete: key, remove: key, take: key, deleteMany: [key], batch: steps, transact})
    .find(([verb, argument]) => table[verb] && argument !== false);
  return found && functionOf(table, found[0]).call(table, found[1]);
}

/** Whether get returns without a promise. The runs report its errors. @param {OpenStore} store */
async function answersAtOnce(store) {
  try {
    const answer = store.call(['A', 'get', 'v', [store.contract.keys === 'number' ? 0 : 'causalcheckprobe']]);
    await answer;
    return !isPromise(answer);
  } catch {
    return false;
  }
}

/** @param {Options} options */
function checkTableOptions({clock: movesClock, folder, disposable = false, simulate, s3}) {
  if (s3 && (folder || movesClock || simulate)) throw new TypeError('s3 cannot be combined with folder, clock or simulate');
  if (simulate && folder) throw new TypeError('simulate cannot be combined with folder; test disk faults in a second test without simulate');
  if (simulate && movesClock) throw new TypeError('simulate cannot be combined with clock; test expiry in a second test without simulate');
  if (typeof disposable !== 'boolean') throw new TypeError('disposable has to be true or false');
}

/**
 * Follows no link and enters no mount, for which rmdir fails with EBUSY. Returns whether all is gone.
 * @param {Buffer} file  A name need not be UTF-8.
 * @param {number} [rounds]  How often a folder is emptied, since a closed store may still be writing there.
 * @returns {boolean}
 */
function removeTree(file, rounds = 4) {
  try {
    if (fs.lstatSync(file).isDirectory()) fs.rmdirSync(file);
    else fs.unlinkSync(file);
    return true;
  } catch (error) {
    const {code} = Object(error);
    if (code === 'ENOENT' || code === 'EBUSY') return code === 'ENOENT';
    if (rounds === 0 || (code !== 'ENOTEMPTY' && code !== 'EEXIST')) throw error;
  }
  const inside = fs.readdirSync(file, 'buffer').map((name) => removeTree(Buffer.concat([file, Buffer.from('/'), name])));
  return inside.every(Boolean) && removeTree(file, rounds - 1);
}

class ApiAdapter {
  /** @type {OpenStore | undefined} */
  #store;
  /** @type {OwnModel | undefined} */
  #model;
  /** @type {any} the adapter of a cascade */
  #plain;
  /** @type {string[]} */
  #folders = [];
  /** @type {Record<string, unknown[]>} the choices of each option */
  #options = {};
  #isDescribed = false;
  /** @type {{error: unknown} | undefined} the first assertion or unhandled error at the end of a run, which fails a test */
  lateFailure;
  isClosing = false;
  #mounted = process.env.CAUSALCHECK_FOLDER;
  /** In a client of the S3 endpoint: that of the store. */
  #s3Name = process.env.CAUSALCHECK_S3_CLIENT;

  /** @param {(environment: import('./api').Environment) => any} make @param {Options} options */
  constructor(make, {clock: movesClock = false, folder = false, disposable = false, simulate = false, s3 = false, ...declaration}) {
    checkTableOptions({clock: movesClock, folder, disposable, simulate, s3});
    this.needsS3 = s3;
    this.isSimulated = simulate;
    this.isDisposable = disposable || folder;
    this.make = make;
    this.isInFolder = folder;
    this.declaration = declaration;
    if (movesClock) clock.install();
  }

  /**
   * @param {Record<string, number>} chosen @param {string} prefix @param {string} [place] its folder, if not a new one
   * @param {{seed?: number, trace?: boolean, marks?: boolean}} [run]
   * @returns {Promise<any>} an OpenStore or a Network, with its offer
   */
  async #open(chosen, prefix, place, run = {}) {
    const adapter = this;
    let folder = place;
    const environment = {
      name: this.#s3Name ?? `causalcheck${place ? '' : crypto.randomUUID().replaceAll('-', '')}`,
      now: () => runtime.world?.now() ?? clock.now(),
      /** @type {(count: number, start: (node: any) => any, contract?: object) => Network} */
      nodes: (count, start, contract) => new Network(count, start, contract),
      /** @type {typeof devices} */
      devices: (backend, start, contract) => {
        if (!this.isSimulated) throw new TypeError('devices needs the option simulate');
        return devices(backend, start, contract);
      },
      /** @type {(object: any, methods: any) => any} */
      gated: (object, methods) => (this.isSimulated ? require('./simulation.js').gated(object, methods) : object),
      choose,
      interrupted: () => choose(0) === 1,
      buggify: points.buggify.bind(points),
      sometimes: points.sometimes.bind(points),
      get s3() {
        if (!adapter.#s3Name) throw new TypeError('env.s3 needs the option s3');
        const variable = (/** @type {string} */ name) => String(process.env[`AWS_${name}`]);
        return {endpoint: variable('ENDPOINT_URL'), bucket: this.name, region: variable('REGION'),
                accessKeyId: variable('ACCESS_KEY_ID'), secretAccessKey: variable('SECRET_ACCESS_KEY')};
      },
      get folder() {
        const parent = (!adapter.isInFolder && process.env.CAUSALCHECK_FOLDER) || os.tmpdir();
        if (folder === undefined) adapter.#folders.push(folder = fs.mkdtempSync(path.join(parent, 'store-')));
        return folder;
      },
      /** @template T @param {string} name @param {readonly T[]} choices */
      draw(name, choices) {
        if (!Array.isArray(choices) || choices.length === 0) throw new TypeError(`draw('${name}', choices) needs an array of choices`);
        if (adapter.#isDescribed && !(name in adapter.#options)) {
          throw new TypeError(`the option ${name} was not drawn for the first store; draw every option every time`);
        }
        adapter.#options[name] ??= choices.map((one) => (Object(one) === one || one === undefined ? {$: inspect(one, {breakLength: Infinity})} : one));
        return choices[Object.hasOwn(chosen, name) ? chosen[name] : 0];
      },
    };
    const open = async () => this.make(environment);
    if (run.marks) markOutput('open');
    const table = await open();
    const store = table instanceof Network ? await this.#startNodes(table, run) : Object.assign(new OpenStore(table, open, prefix), {offer: offerOf(table)});
    const failed = strays.takeSoft();
    if (!failed) return store;
    await this.#close(store);
    throw failed;
  }

  /** @param {Network} network @param {{seed?: number, trace?: boolean}} run */
  async #startNodes(network, run) {
    if (this.isInFolder || this.isSimulated || clock.isInstalled()) {
      throw new TypeError('nodes cannot be combined with folder, simulate or clock: the network has its own crashes and virtual time');
    }
    const {table} = await network.startNodes(run);
    return Object.assign(network, {offer: {...offerOf(table), network: {nodes: network.nodes.length}, checks_events: true}});
  }

  /** Returns the fields of a warning if that fails: the next run has another store. @param {OpenStore | Network | OwnModel} [store] */
  async #close(store) {
    try {
      this.isClosing = true;
      await store?.close();
      return undefined;
    } catch (error) {
      console.error(error);
      if (failsTest(error)) this.lateFailure ??= {error};
      const {text, facts} = errorFields(error);
      return {text: `closing the store of a run failed: ${text}`, facts};
    } finally {
      this.isClosing = false;
      const stray = strays.take();
      this.lateFailure ??= stray;
    }
  }

  /**
   * Whether no store sees a key of another. That can veto `disposable`, and never grants it. Also returns the store that is then open.
   * @param {OpenStore} first @returns {Promise<[boolean, OpenStore]>}
   */
  async #areStoresApart(first) {
    const {table, contract} = first;
    const isDeclared = this.isDisposable || process.env.CAUSALCHECK_DISPOSABLE === '1';
    if (!table.put || !table.get || (contract.keys === 'number' && !isDeclared)) return [true, first];
    const key = contract.keys === 'number' ? 914237061 : `causalcheck${crypto.randomUUID().replaceAll('-', '')}`;
    const value = {bytes: {$bytes: '76'}, number: 1}[String(contract.values)] ?? 'v';
    // The runs make the same calls, and report their errors and soft assertions.
    const attempt = (/** @type {() => unknown} */ call) => Promise.resolve().then(call).catch(() => null);
    const read = async (/** @type {OpenStore} */ store) => JSON.stringify(await attempt(() => store.call(['A', 'get', 'v', [key]])));
    const put = (/** @type {OpenStore} */ store) => attempt(() => store.call(['A', 'put', '-', [key, value]]));
    const remove = (/** @type {OpenStore} */ store) => attempt(async () => removeKey(await store.tableFor('A', null), key));
    const before = await read(first);
    await put(first);
    strays.takeSoft();
    await this.#close(first);
    // A store that has kept the key is never opened twice at once, which could damage its files.
    first = await this.#open({}, '');
    if (await read(first) !== before) {
      await remove(first);
      return [false, first];
    }
    await put(first);
    const after = await read(first), mayLag = Boolean(table.connect || contract.consistency === 'eventual');
    strays.takeSoft();
    // Two stores that cannot be open at once share a file or a port.
    const second = await this.#open({}, '').catch(() => undefined);
    const areApart = second !== undefined && await read(second) === before && (mayLag || await read(first) === after);
    await remove(first);
    if (second && !areApart) await remove(second);
    strays.takeSoft();
    await this.#close(second);
    return [areApart, first];
  }

  /** The first calls of the store. They come after hello, so that a hang or an exit in them can be shown as calls. */
  async #probe() {
    const [apart, store] = await this.#areStoresApart(await this.#open({}, '')), {table} = store;
    const synchronous = Boolean(table.get) && await answersAtOnce(store) && !table.operations && !table.enqueue
      && !types.isAsyncFunction(table.transact);  // its calls overlap, so the model alone shows no isolation
    strays.takeSoft();
    await this.#close(store);
    this.#removeFolders();
    return {api: {apart, synchronous}};
  }

  async #hello() {
    if (this.needsS3 && !this.#s3Name) return {api: {needs_s3: true}};  // a store would find the user's own bucket
    if (this.isInFolder && process.env.CAUSALCHECK_UNGUARDED) return {api: {needs_guard: true}};  // or the user's own files
    const store = await this.#open({}, '');
    this.#isDescribed = true;
    const {table, contract, offer} = store;
    const disposable = this.isDisposable;
    const forgets = contract.evicts || contract.capacity !== undefined;
    const {hello} = new base._Adapter(plainStoreOf(table), {...(forgets && {keeps: 'cache'}), ...this.declaration});
    const cascade = takesCascade(table), model_verbs = await modelVerbs(table, offer.verbs);
    await this.#close(store);
    this.#removeFolders();
    const helpers = Object.fromEntries([...usedHelpers].map(([name, functions]) => [name, sourceOf(functions)]));
    return {...hello, near_misses: undefined, ...(this.isInFolder && {folder: true, closes: true, remounts: true}),
            served_by: {...base._servedBy('api', table), helpers},
            api: {...offer, model_verbs, options: this.#options, disposable, probes: true, overlaps: true, cascade,
                  clock: clock.isInstalled(), closes_store: Boolean(table.close), stretches: 'overlapping',
                  bursts: true, nests: true, drains: false, reads_nodes: true, points: true,
                  s3: this.#s3Name ? true : undefined}};
  }

  #removeFolders() {
    for (const folder of this.#folders.splice(0)) removeTree(Buffer.from(folder));
  }

  async #endRun() {
    const store = this.#store, model = this.#model, plain = this.#plain;
    this.#store = this.#model = this.#plain = undefined;
    points.endRun();
    await plain?.answer({id: 0, op: 'shutdown'});
    strays.listeners.clear();
    const ofModel = await this.#close(model), warning = await this.#close(store) ?? ofModel;
    clock.rewind();
    try {
      this.#removeFolders();
    } catch (error) {  // the store may still be writing
      return warning ?? {text: `closing the store of a run failed: ${error}`};
    }
    return warning;
  }

  /** @param {any} request */
  async #reset(request) {
    const warning = await this.#endRun();
    points.beginRun();
    this.#s3Name &&= request.run;
    const place = this.isInFolder ? this.#mounted : undefined;
    const store = (this.#store = await this.#open(request.api?.options ?? {}, request.api?.prefix ?? '', place, request.api));
    if (request.api) return {api: store.offer, ...warning};
    this.#plain = new base._Adapter(plainStoreOf(store.table), {...this.declaration, ...(this.isInFolder && {folder: true})});
    this.#plain.removeKey = (/** @type {string} */ key) => removeKey(store.table, key);
    this.#plain.factsOf = factsOf;
    await this.#plain.answer(request);
    return {};
  }

  /** @param {any} request */
  async #perform(request) {
    if (request.op === 'hello') return this.#hello();
    if (request.op === 'probe') return this.#probe();
    if (request.op === 'reset') return this.#reset(request);
    if (request.op === 'shutdown' || request.op === 'unmount') return this.#endRun().then((failure) => failure && {outcome: 'info', ...failure});
    if (request.op === 'mount') return void (this.#mounted = request.folder);
    const store = this.#store;
    if (!store) throw new Error('the store is not open');
    switch (request.op) {
      case 'calls': {
        points.apply(request.points);
        const api = await store.stretch(request.calls, request.order, this.isSimulated ? Infinity : request.call_timeout_ms, request.burst);
        return {api: {...api, points: points.takeRows(), times: this.isSimulated ? api.times?.map((ms) => ms + HISTORY_AHEAD_MS) : api.times}};
      }
      case 'network':
        return /** @type {any} */ (store).perform(request.steps, request.deadline_ms);
      case 'model':
        this.#model ??= new OwnModel(store.table, store.encoder);
        return {api: {steps: await this.#model.steps(request.state, request.calls, request.choices)}};
      case 'open':
        return store.openSession(request.session, request.client.split('~')[0]);
      case 'close':
        return store.closeSession(request.session);
      case 'leader':
        return {leader: (await store.table.findLeader?.()) ?? null};
      default:
        if (OF_NODES.includes(request.op)) return void await store.table[request.op](request.node);
        throw new Error(`there is no ${request.op}`);
    }
  }

  /** @param {any} request of a cascade */
  async #answerPlainly(request) {
    const line = await this.#plain.answer(request), stray = strays.take();
    return stray ? JSON.stringify({id: request.id, outcome: 'info', ...errorFields(stray.error, stray.kind)}) : line;
  }

  /** @param {string} client who has died */
  abandon(client) {
    this.#store?.abandon(client.split('~')[0]);
  }

  /** The line that answers `request`. @param {any} request */
  async answer(request) {
    // eslint-disable-next-line no-debugger
    if (request.stop) debugger;  // The next call is the one that fails. Set your breakpoints, and continue.
    if (this.#plain && !['hello', 'reset', 'shutdown', 'unmount', 'mount'].includes(request.op)) return this.#answerPlainly(request);
    try {
      const line = JSON.stringify({id: request.id, outcome: 'ok', ...await this.#perform(request)});
      // Only half a surrogate pair is escaped like this, and JSON may not have it.
      return line.includes('\\ud') ? line.replace(/\\\\|\\ud[89a-f][0-9a-f]{2}/g, (found) => (found.length > 2 ? '\ufffd' : found)) : line;
    } catch (error) {
      if (error instanceof Skip && request.op === 'hello') return JSON.stringify({id: request.id, outcome: 'ok', skip: error.message});
      console.error(error);
      return JSON.stringify({id: request.id, outcome: 'info', ...errorFields(error)});
    }
  }
}

/** Loading the simulation replaces the clocks of this process. @param {ApiAdapter} adapter @param {TestLink} [link] */
function serveSimulated(adapter, link) {
  const {serveInLockStep} = require('./simulation-steps.js');
  Object.assign(clock.real, {now: () => Date.now(), setTimeout, clearTimeout});
  const answer = (/** @type {unknown} */ request) => adapter.answer(request);
  const abandon = (/** @type {string} */ client) => adapter.abandon(client);
  serveInLockStep(async () => ({isTable: true, isClosing: () => adapter.isClosing, answer, abandon, store: {close: () => answer({op: 'shutdown'})}}), false, link);
}

/** @param {(environment: import('./api').Environment) => any} make @param {Options} options @param {TestLink} [link] */
function startAdapter(make, options, link) {
  const adapter = new ApiAdapter(make, options);
  if (options.simulate) serveSimulated(adapter, link);
  else base._serveLines((/** @type {unknown} */ request) => adapter.answer(request), process.stdout.write.bind(process.stdout), link);
  return adapter;
}

/** @type {typeof import('./api').serve} */
function serve(make, options = {}) {
  if (typeof make !== 'function') throw new TypeError('serve needs a function that makes a new store, such as () => fromMap(new Map())');
  base._checkOptions('serve', options, [...base._FIELDS, 'clock', 'disposable', 'simulate', 's3']);
  startAdapter(make, options);
}

/** @type {typeof import('./api').fromMap} */
function fromMap(map, contract) {
  usedHelpers.set('fromMap', [fromMap]);
  /** @param {'has' | 'clear' | 'keys' | 'values' | 'entries'} name */
  const own = (name) => (typeof map[name] === 'function' ? /** @type {any} */ (map[name]).bind(map) : undefined);
  return {put: (key, value) => map.set(key, value), get: (key) => map.get(key), delete: (key) => map.delete(key), has: own('has'),
          clear: own('clear'), keys: own('keys'), values: own('values'), entries: own('entries'),
          size: typeof map.size === 'number' ? () => Number(map.size) : undefined, contract};
}

/** The reads of an abstract-level database or snapshot. @param {any} db @param {object} [options] @returns {Table} */
function levelReads(db, options) {
  const absent = (/** @type {any} */ error) => (error.notFound || error.code === 'LEVEL_NOT_FOUND' ? undefined : Promise.reject(error));
  return {
    get: (/** @type {unknown} */ key) => db.get(key, {...options}).catch(absent),
    getMany: (/** @type {unknown[]} */ keys) => db.getMany(keys, {...options}),
    has: db.supports.has ? (/** @type {unknown} */ key) => db.has(key, {...options}) : undefined,
    hasMany: db.supports.has ? (/** @type {unknown[]} */ keys) => db.hasMany(keys, {...options}) : undefined,
    scan: {all: (/** @type {object} */ range) => db.iterator({...range, ...options}).all(),
           each: (/** @type {object} */ range) => db.iterator({...range, ...options}),
           keys: (/** @type {object} */ range) => db.keys({...range, ...options}).all()},
    values: () => db.values({...options}).all(),
  };
}

/** @param {any} db @returns {Table} */
function levelVerbs(db) {
  /** @typedef {import('./api').Write[]} Writes */
  const cursor = (/** @type {any} */ iterator) => ({
    next: () => iterator.next(), close: () => iterator.close(),
    seek: (/** @type {unknown} */ key) => (iterator.seek(key), iterator.next()),
  });
  return {
    ...levelReads(db),
    put: (/** @type {unknown} */ key, /** @type {unknown} */ value) => db.put(key, value),
    delete: (/** @type {unknown} */ key) => db.del(key),
    batch: {
      array: (/** @type {Writes} */ steps) => db.batch(steps.map(({op, ...rest}) => ({type: op === 'put' ? 'put' : 'del', ...rest}))),
      chained: (/** @type {Writes} */ steps) =>
        steps.reduce((batch, step) => (step.op === 'put' ? batch.put(step.key, step.value) : batch.del(step.key)), db.batch()).write(),
    },
    clear: () => db.clear(),
    deleteRange: (/** @type {object} */ range) => db.clear(range),
    iterate: (/** @type {object} */ range) => cursor(db.iterator(range)),
    cursor: db.supports.seek ? () => cursor(db.iterator()) : undefined,
    snapshot: db.supports.explicitSnapshots ? () => {
      const snapshot = db.snapshot();
      return {...levelReads(db, {snapshot}), close: () => snapshot.close()};
    } : undefined,
  };
}

/** @type {typeof import('./api').fromLevel} */
async function fromLevel(db, contract) {
  usedHelpers.set('fromLevel', [fromLevel, levelVerbs, levelReads]);
  await db.open();
  const {supports} = db;
  const valueEncoding = db.valueEncoding();
  return {
    ...levelVerbs(db),
    async namespace(name) {
      const part = db.sublevel(name, {valueEncoding});
      await part.open();
      return levelVerbs(part);
    },
    maintain: db.compactRange && (() => db.compactRange('\0', '\u{10ffff}')),
    close: () => db.close(),
    contract: {values: /** @type {any} */ ({json: 'json', buffer: 'bytes', view: 'bytes'})[valueEncoding.commonName], persistent: supports.permanence,
               cursors: (supports.implicitSnapshots ?? supports.snapshots) ? 'snapshot' : 'weak', atomic: ['batch'], ...contract},
  };
}

module.exports = {serve, fromMap, fromLevel, Rejected: base.Rejected, _startAdapter: startAdapter, _checkTableOptions: checkTableOptions};
