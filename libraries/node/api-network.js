// The event loop of a set of nodes, as docs/spec/network-protocol.md defines it.
'use strict';

const {AsyncResource} = require('node:async_hooks');
const {closeSync, existsSync, openSync, writeSync} = require('node:fs');
const {inspect} = require('node:util');
const {markOutput, problemOf, strays} = require('./api-errors.js');
const idle = require('./api-idle.js');
const {Event, NodeState, deepCopy} = require('./api-node.js');
const {points} = require('./api-points.js');
const {UNTRACKED, EventQueue, real, resetRuntime, runtime} = require('./api-runtime.js');
const {OpenStore, SKIPPED, isPromise} = require('./api-store.js');
const {STORM, StormWatch} = require('./api-storm.js');
const {AdapterError} = require('./api-values.js');
const {Rejected} = require('./causalcheck.js');

/** @typedef {InstanceType<typeof Event>} Event */
/** @typedef {InstanceType<typeof NodeState>} NodeState */
/** @typedef {import('./api-errors.js').Problem} Problem */
/** @typedef {{mode: string, ms: number, count: number, fault: number, delays?: number[], messages: number}} Rule */
/** @typedef {{from: number, to: NodeState, rule?: Rule, floor: number, delayed: Event[], connection: number, known: number}} Link */
/**
 * @typedef {object} OpenCall
 * @property {number} number
 * @property {import('./api-store.js').Call} call
 * @property {number} tries
 * @property {number} node
 * @property {number} moves of its client, when it was made
 */
/** @typedef {[OpenCall, unknown, Problem?]} Finished */

const NODES_MAX = 16;
const SENDS_TRACED = 20000;
const DEADLINE_SHARE = 0.8;
const EVENTS_PER_CLOCK_READ = 16;
const WAITS_BEFORE_DEADLINE = 1000;  // in one event
const PATIENCE_MS = 2000;  // of real time, for a start or a close

/** @param {unknown} data */
const textOf = (data) => inspect(data, {breakLength: Infinity, depth: 6, compact: true});

/** Refuses a promise, which would pass every check. @param {unknown} result @param {string} name of the function that returned it */
function atOnce(result, name) {
  if (!isPromise(result)) return result;
  result.then(undefined, () => {});
  throw new AdapterError(`${name} has to return at once, so it cannot be async or return a promise`);
}

/** What `env.nodes` returns. It takes the place of an OpenStore. */
class Network {
  clock = 0;
  seed = 0;
  hasSyncs = false;
  /** @type {InstanceType<typeof EventQueue<Event>>} */
  queue = new EventQueue();
  /** @type {NodeState} the one whose code is running, or ran last */
  current;
  /** @type {any} the first table of node 0 */
  table;
  #tick = 0;
  #traces = false;
  #marks = false;
  #sends = 0;
  #notes = 0;
  /** @type {unknown[]} */
  #states;
  #invariant;
  /** @type {[string, string][] | undefined} the fields of each state that the harness checks, and their names in camel case */
  #watched;
  /** Whether inspections call the verb `invariant`. */
  #checks = false;
  /** @type {{tick: number, ways: number, outcomes: {result?: unknown, error?: unknown}[]} | undefined} such calls that are under way */
  #asked;
  #depth = 0;
  #deepest = 0;
  #storm = new StormWatch();
  /** @type {number | undefined} */
  #journal;
  /** Why the run cannot be simulated any further. */
  #lost = '';
  #deadline = Infinity;
  #events = 0;
  #waits = 0;
  #timers = [0, 0];
  #until = {what: '', node: 0, left: 0};
  #callsMade = 0;
  /** @type {Map<number, OpenCall>} */
  #open = new Map();
  /** @type {Finished[]} in the current event */
  #finished = [];
  /** @type {Map<string, {node: number, moves: number}>} */
  #moved = new Map();
  /** @type {Map<string, unknown>} */
  #tokens = new Map();
  /** @type {Record<string, any>} */
  #told = Network.#nothingTold();

  static #nothingTold() {
    return {at: [], ended: [], passed: [], hits: [], sends: [], receipts: [], notes: [], fired: [], watched: [], broken: undefined, failure: undefined, storm: undefined};
  }

  /** @param {number} count @param {(node: any) => any} start @param {{invariant?: Function}} [declared] */
  constructor(count, start, declared) {
    const {invariant, ...contract} = declared ?? {};
    if (!Number.isInteger(count) || count < 2 || count > NODES_MAX || typeof start !== 'function') {
      throw new TypeError(`nodes needs a number from 2 to ${NODES_MAX}, and a function that starts one node and returns its table`);
    }
    if (invariant && typeof invariant !== 'function') throw new TypeError("the network's invariant has to be a function of the nodes' states");
    this.start = start;
    this.#invariant = invariant;
    this.#states = Array.from({length: count}, () => null);
    this.declared = contract;
    this.nodes = Array.from({length: count}, (_, id) => new NodeState(this, id, count));
    this.current = this.nodes[0];
    /** @type {Link[][]} */
    this.links = this.nodes.map(({id}) => this.nodes.map((to) => ({from: id, to, rule: undefined, floor: 0, delayed: [], connection: 0, known: 0})));
  }

  /** Starts the nodes. Throws what they throw. @param {{seed?: number, trace?: boolean, marks?: boolean, burst?: number, journal?: string}} run */
  async startNodes({seed = 0, trace = false, marks = false, burst = STORM.sends, journal = ''}) {
    this.seed = seed;
    this.#traces = trace;
    this.#marks = marks;
    this.#storm.burstMax = burst;
    points.network = this;
    if (existsSync(journal)) this.#journal = openSync(journal, 'a');
    idle.watch();
    await this.#simulate(async () => {
      for (const node of this.nodes) await this.#start(node);
    });
    if (this.#invariant && !this.nodes[0].life.state) throw new TypeError("the network's invariant needs the function state in the table of each node");
    const {table, encoder, contract} = this.nodes[0].store;
    return Object.assign(this, {table, encoder, contract});
  }

  /** Performs the steps of one request, and returns the fields of its response. @param {any[][]} steps @param {number} deadlineMs */
  async perform(steps, deadlineMs) {
    this.#deadline = real.now() + DEADLINE_SHARE * deadlineMs;
    ++strays.stretches;
    Reflect.set(Rejected, '_hasStack', this.#traces);
    await this.#simulate(() => this.#steps(steps));
    await idle.turn();  // unhandled rejections are reported now
    --strays.stretches;
    Reflect.set(Rejected, '_hasStack', true);
    const stray = strays.take();
    if (stray) this.fail(stray.error, stray.kind);
    const told = this.#told;
    this.#told = Network.#nothingTold();
    if (this.#lost) return {outcome: 'info', text: this.#lost};
    return {api: {...told, now: [this.#tick, this.clock], timers: this.#timers, depth: this.#deepest, syncs: this.hasSyncs,
                  full: this.queue.size >= STORM.events, points: points.takeRows()}};
  }

  async close() {
    this.#deadline = real.now() + PATIENCE_MS;
    await this.#simulate(async () => {
      for (const node of this.nodes) this.#enter(node).close();
      await this.#settle();
    });
    if (this.#journal !== undefined) closeSync(this.#journal);
    this.#journal = undefined;
    idle.forget();
    resetRuntime();
  }

  /** @param {() => Promise<void>} work */
  #simulate(work) {
    return new AsyncResource('Network', UNTRACKED).runInAsyncScope(async () => {
      const {world} = runtime;
      try {
        await undefined;  // `afterPromises` needs to be called from a promise's callback
        await work();
      } finally {
        runtime.world = world;
      }
    });
  }

  /** Comes before any code of the user. @param {NodeState} node */
  #enter(node) {
    if (this.#marks) markOutput(`node ${this.#tick} ${this.clock} ${node.id}`);
    if (this.#journal !== undefined) this.#trace('node', node.id);
    runtime.world = node.world;
    return (this.current = node);
  }

  /** Adds a row to a list of the response, and to the journal. @param {string} list @param {...unknown} rest */
  #trace(list, ...rest) {
    const row = [this.#tick, this.clock, ...rest];
    this.#told[list]?.push(row);
    if (this.#journal !== undefined) writeSync(this.#journal, `${JSON.stringify([list, row])}\n`);
  }

  /** Waits until the current node has nothing more to do. */
  async #settle() {
    for (let wait = /** @type {unknown} */ (idle.afterPromises()); wait; wait = this.#nextWait()) await wait;
  }

  #nextWait() {
    const wait = idle.nextWait();
    if (wait && (++this.#waits < WAITS_BEFORE_DEADLINE || real.now() <= this.#deadline)) return wait;
    this.#waits = 0;
    const used = wait ? 'real input, output or setImmediate without end' : idle.takeOutside();
    if (used) this.#lose(`uses ${used}`);
    return undefined;
  }

  /** Ends the run without a verdict. @param {string} what the current node does */
  #lose(what) {
    this.#lost ||= `the network cannot simulate n${this.current.id}: it ${what}`;
  }

  #giveUp() {
    if (this.#storm.isGrowing()) this.#told.storm ??= this.current.id;
    else this.#lost ||= 'the handlers of the nodes return, but together they need longer than --call-timeout';
  }

  #isOver() {
    return this.#told.failure !== undefined || this.#told.storm !== undefined || this.#told.broken !== undefined || this.#lost !== '';
  }

  /** Ends the run with an error of the current node. @param {unknown} error @param {string} [kind] */
  fail(error, kind) {
    this.#told.failure ??= [this.current.id, ...problemOf(error, kind ?? (error instanceof Error ? undefined : 'error'))];
  }

  /** @param {any[][]} steps */
  async #steps(steps) {
    for (const step of steps) {
      if (this.#isOver()) break;
      if (step[0] !== 'run') {
        this.#told.at.push(++this.#tick, this.clock);
        const done = step[0] === 'call' ? this.#call(step[1], step[2], step[3]) : this.#step(step);
        if (done) await done;
        continue;
      }
      this.#until = {what: step[2], node: step[3], left: step[4]};
      for (const end = this.clock + step[1]; !this.#runPlainEvents(end);) {
        do {
          // As `settle`, without a further promise for each event.
          for (let wait = /** @type {unknown} */ (idle.afterPromises()); wait; wait = this.#nextWait()) await wait;
        } while (!this.#endEvent());
      }
    }
  }

  /** @param {any[]} step @returns {Promise<void> | void} */
  #step([what, a, b, ...rest]) {
    const node = this.nodes[a];
    switch (what) {
      case 'link':
        this.links[a][b].rule = {mode: rest[0], ms: rest[1], count: rest[2], fault: rest[3], delays: rest[4], messages: 0};
        return undefined;
      case 'heal':
        return this.#heal(this.links[a][b]);
      case 'crash':
        return this.#crash(node, b);
      case 'start':
        return this.#start(node, b).catch((error) => this.fail(error));
      case 'disk':
        node.syncMs = b;
        return undefined;
      case 'check':
        this.#checks = true;
        return undefined;
      case 'points':
        return points.apply(b);
      case 'watch':
        this.#watched = b.map((/** @type {string} */ name) => [name, name.replace(/_(.)/, (_, letter) => letter.toUpperCase())]);
        return undefined;
      case 'pause':
        node.isPaused = true;
        return undefined;
      case 'resume':
        return this.#resume(node);
      case 'skew':
        node.skew = b;
        return undefined;
      case 'connect':
        return this.#connect(a, b);
      default:
        throw new Error(`there is no step ${what}`);
    }
  }

  /** Returns true at the end of the step, and false within an event that has left something to wait for. @param {number} end */
  #runPlainEvents(end) {
    const until = this.#until, {what} = until;
    idle.takeWork();
    while (!this.#isOver() && (what === 'call' ? this.#open.has(until.node) : what === '' || until.left > 0)) {
      const event = this.queue.takeDue(end);
      this.clock = Math.max(this.clock, event ? event.due : end);
      if (!event) break;
      if (this.#runEvent(event) && (idle.takeWork() || !this.#endEvent())) return false;
    }
    until.what = '';
    return true;
  }

  /** Returns false if it has to be called again once the node is idle. */
  #endEvent() {
    if (this.#asked) return this.#checkAnswers(this.#asked);
    this.#depth = 0;
    if (this.#finished.length > 0) this.#endFinished();
    if (++this.#events % EVENTS_PER_CLOCK_READ === 0 && real.now() > this.#deadline && !this.#isOver()) this.#giveUp();
    return this.#inspect(this.current);
  }

  /** @param {NodeState} node @param {string} kind */
  note(node, kind, text = '') {
    if (this.#traces && ++this.#notes <= SENDS_TRACED) this.#trace('notes', node.id, kind, text);
  }

  /** @param {number} number of an armed point */
  noteFired(number) {
    this.#trace('fired', this.current.id, number);
  }

  /** Returns false if the verb `invariant` has left something to wait for. @param {NodeState} node */
  #inspect(node) {
    const {life} = node;
    if (!life.isAlive || this.#isOver()) return true;
    try {
      if (life.state) this.#takeState(node, atOnce(life.state(), 'state'));
    } catch (error) {
      if (error instanceof AdapterError && !this.table) throw error;  // at a first start, so the test does not begin
      this.fail(error);
    }
    return !this.#checks || this.#open.size > 0 || this.#isOver() || this.#ask(node.store.table);
  }

  /** @param {NodeState} node @param {unknown} state */
  #takeState(node, state) {
    const text = this.#traces ? textOf(state) : undefined;
    if (text !== node.life.stateText) this.note(node, 'state', (node.life.stateText = text));
    const changed = this.#watched && node.changedFields(Object(state), this.#watched);
    if (changed) this.#told.watched.push([this.#tick, this.clock, node.id, changed]);
    if (!this.#invariant) return;
    const before = this.#states.slice();
    this.#states[node.id] = deepCopy(state) ?? null;
    this.#checkResult(atOnce(this.#invariant(this.#states.slice(), before), "the network's invariant"));
  }

  /** @param {unknown} result of an invariant */
  #checkResult(result) {
    if (result === false || (result && typeof result === 'string')) this.#told.broken = [this.current.id, result || ''];
  }

  /** Calls the verb `invariant`. It opens no connection, since that would disturb a client's session. @param {any} table */
  #ask(table) {
    const ways = typeof table.invariant === 'function' ? [table.invariant] : Object.values(table.invariant ?? {});
    const {outcomes} = (this.#asked = {tick: this.#tick, ways: ways.length, outcomes: /** @type {object[]} */ ([])});
    idle.takeWork();
    for (const way of ways) {
      try {
        const result = way.call(table);
        if (isPromise(result)) result.then((value) => outcomes.push({result: value}), (error) => outcomes.push({error}));
        else outcomes.push({result});
      } catch (error) {
        outcomes.push({error});
      }
    }
    return !idle.takeWork() && this.#checkAnswers(this.#asked);
  }

  /** @param {{tick: number, ways: number, outcomes: {result?: unknown, error?: unknown}[]}} asked */
  #checkAnswers({tick, ways, outcomes}) {
    this.#asked = undefined;
    this.#checks = tick === this.#tick && outcomes.length === ways;  // each send takes a tick
    for (const outcome of outcomes) {
      if (tick !== this.#tick || this.#isOver()) break;
      if ('result' in outcome) this.#checkResult(outcome.result);
      else if (problemOf(outcome.error)[0] === 'threw') this.fail(outcome.error);
    }
    return true;
  }

  /** Returns whether the node's code was called. @param {Event} event */
  #runEvent(event) {
    const {node, open} = event;
    if (event.isCancelled || (event.life && !event.life.isAlive) || (open && !this.#open.has(open.number))) return false;
    if (node.isPaused || (!node.life.isAlive && event.link && node.keepsMessages)) {
      node.inbox.push(event);
      return false;
    }
    if (!node.life.isAlive) {
      if (open) this.#end(open, null, ['rejected', `n${node.id} is down`]);
      return false;
    }
    this.#enter(node);
    try {
      const result = open ? this.#make(open) : event.link ? this.#receive(event) : event.period ? this.#repeat(event, event.period) : event.fire?.();
      if (isPromise(result)) result.then(undefined, (error) => this.fail(error));
    } catch (error) {
      this.fail(error);
    }
    return true;
  }

  /** @param {NodeState} from @param {number} to @param {unknown} message */
  send(from, to, message) {
    const link = this.links[from.id][to];
    if (!link) throw new TypeError(`send needs the id of a node, from 0 to ${this.nodes.length - 1}, not ${inspect(to)}`);
    const {rule} = link, sent = ++this.#tick, depth = this.#depth + 1, isTraced = this.#traces && ++this.#sends <= SENDS_TRACED;
    if (isTraced) this.#trace('sends', from.id, to, rule?.fault ?? 0, textOf(message));
    const traced = isTraced ? sent : 0;
    const usual = Math.max(this.clock + 1, link.floor), late = this.clock + 1 + (rule?.delays?.[rule.messages % rule.delays.length] ?? rule?.ms ?? 0);
    if (!rule || rule.mode === 'copy') this.#post(link, usual, message, traced);
    if (rule) {
      if (rule.mode === 'delay') this.#post(link, (link.floor = Math.max(usual, late)), message, traced);
      else if (rule.mode !== 'drop') this.#post(link, late, message, traced);
      if (rule.messages++ === 0) this.#told.hits.push(rule.fault);
      if (--rule.count === 0) link.rule = undefined;
    }
    if (this.#storm.countSend(depth, this.clock) || this.queue.size >= STORM.events) this.#told.storm ??= from.id;
    const until = this.#until;
    if (until.node !== from.id || (until.what !== 'send' && until.what !== 'crash')) return;
    if (--until.left === 0 && until.what === 'crash') from.die();
  }

  /** @param {Link} link @param {number} due @param {unknown} message @param {number} sent */
  #post(link, due, message, sent) {
    const event = new Event(link.to, due);
    event.link = link;
    event.message = deepCopy(message);
    event.connection = link.known;
    event.depth = this.#depth + 1;
    event.sent = sent;
    this.queue.add(event);
    if (due > this.clock + 1) link.delayed.push(event);
  }

  /** @param {Event} event */
  #receive({node, link, connection, message, depth, sent}) {
    if (connection !== link.connection) return undefined;
    ++this.#tick;
    if (sent) this.#trace('receipts', sent);
    this.#deepest = Math.max(this.#deepest, (this.#depth = depth));
    if (this.#until.what === 'receipt' && this.#until.node === node.id) --this.#until.left;
    return node.life.onMessage?.(link.from, message);
  }

  /** @param {Event} timer @param {number} ms a whole number */
  schedule(timer, ms) {
    const timers = this.#timers;
    if (ms < timers[0] || timers[0] === 0) timers[0] = ms;
    if (ms > timers[1]) timers[1] = ms;
    timer.due = this.clock + ms;
    this.queue.add(timer);
    if (this.queue.size >= STORM.events) this.#told.storm ??= timer.node.id;
  }

  /** @param {Event} timer @param {number} period */
  #repeat(timer, period) {
    const {fire} = timer;
    this.schedule(timer, period);
    return fire?.();
  }

  /** @param {Link} link */
  #heal(link) {
    for (const event of link.delayed.splice(0)) {
      if (event.due <= this.clock + 1) continue;
      this.queue.add(Object.assign(new Event(link.to, 0), event, {due: this.clock + 1}));
      event.isCancelled = true;
    }
    link.rule = undefined;
    link.floor = 0;
  }

  /** @param {number} a @param {number} b */
  #connect(a, b) {
    for (const [id, peer] of [[a, b], [b, a]]) {
      const node = this.nodes[id], link = this.links[id][peer], connection = ++link.connection;
      this.queue.add(new Event(node, this.clock, () => {
        link.known = connection;
        return node.life.onConnect?.(peer);
      }));
    }
  }

  /** @param {NodeState} node */
  async #start(node, isSynced = false) {
    const given = node.revive(isSynced), events = this.queue.size;
    this.#enter(node);
    const started = this.start(given);
    const table = isPromise(started) ? await this.#awaitStart(started, events) : started;
    if (Object(table) !== table) throw new TypeError('the function that starts a node has to return its table, such as {put, get}');
    if (table.state !== undefined && typeof table.state !== 'function') throw new TypeError('state has to be a function');
    if (table.contract?.invariant) throw new TypeError("the network's invariant belongs in the third argument of nodes");
    node.life.state = table.state?.bind(table);
    node.store = new OpenStore({...table, state: undefined, contract: {...table.contract, ...this.declared}}, async () => table, '', this.#tokens);
    do await this.#settle();
    while (!this.#endEvent());
    this.#resume(node);
  }

  /** Virtual time stands still, so a start can only wait for real work. @param {PromiseLike<any>} started @param {number} events queued before it */
  async #awaitStart(started, events) {
    let isPending = true;
    Promise.allSettled([started]).then(() => (isPending = false));
    const until = real.now() + PATIENCE_MS;
    for (await this.#settle(); isPending; await this.#settle()) {
      if (this.queue.size > events && real.now() > until) {
        this.#lose('waits for time or for a message before it returns its table');
        throw new TypeError(this.#lost);
      }
      await idle.turn();
    }
    return started;
  }

  /** @param {NodeState} node */
  #resume(node) {
    node.isPaused = false;
    for (const event of node.inbox.splice(0)) this.queue.putBack(event.open ? Object.assign(event, {due: -1}) : event);
  }

  /** @param {NodeState} node @param {boolean} keepsMessages */
  async #crash(node, keepsMessages) {
    node.die();
    this.#states[node.id] = null;
    node.isPaused = false;
    node.keepsMessages = keepsMessages;
    node.inbox = node.inbox.filter((event) => keepsMessages && event.link);
    for (const open of this.#open.values()) if (open.node === node.id) this.#end(open, null, ['failed', `n${node.id} crashed`]);
    this.#enter(node).close();
    await this.#settle();
  }

  /** @param {number} home @param {number} tries @param {import('./api-store.js').Call} call */
  #call(home, tries, call) {
    const [client, method, , args] = call, node = this.#moved.get(method === 'reconnect' ? args[0] : client)?.node ?? home;
    const open = {number: this.#callsMade++, call, tries, node, moves: this.#moved.get(client)?.moves ?? 0};
    this.#open.set(open.number, open);
    return method === 'reconnect' ? this.#reconnect(open) : this.#scheduleCall(open);
  }

  /** @param {OpenCall} open */
  #scheduleCall(open) {
    const event = new Event(this.nodes[open.node], this.clock);
    event.open = open;
    this.queue.add(event);
  }

  /** @param {OpenCall} open */
  async #reconnect(open) {
    const node = this.#enter(this.nodes[open.node]);
    if (!node.life.isAlive) return this.#end(open, null, ['rejected', `n${node.id} is down`]);
    this.#make(open);
    await this.#settle();
    if (this.#finished.some(([one, result]) => one === open && result === true)) {
      this.#moved.set(open.call[0], {node: (open.node + 1) % this.nodes.length, moves: open.moves + 1});
    }
    return this.#endFinished();
  }

  /** @param {OpenCall} open */
  #make(open) {
    const {life, store} = this.nodes[open.node];
    /** @param {unknown} result @param {Problem} [problem] */
    const finish = (result, problem = result === SKIPPED ? ['skipped', ''] : undefined) => {
      if (life.isAlive) this.#finished.push([open, problem ? null : result, problem]);
    };
    if (open.moves !== (this.#moved.get(open.call[0])?.moves ?? 0)) return finish(null, ['failed', 'its client has moved']);
    try {
      const result = store.call(open.call);
      return isPromise(result) ? void result.then(finish, (error) => finish(null, problemOf(error))) : finish(result);
    } catch (error) {
      return finish(null, problemOf(error));
    }
  }

  #endFinished() {
    for (const [open, result, problem] of this.#finished.splice(0).sort(([a], [b]) => a.number - b.number)) {
      if (this.nodes[open.node].life.isAlive) this.#end(open, result, problem);
    }
  }

  /** @param {OpenCall} open @param {unknown} result @param {Problem} [problem] */
  #end(open, result, problem) {
    if (problem?.[0] === 'rejected' && --open.tries > 0) {
      open.node = (open.node + 1) % this.nodes.length;
      this.#told.passed.push([open.number, this.#tick, open.node]);
      this.#scheduleCall(open);
    } else {
      this.#open.delete(open.number);
      this.#told.ended.push([open.number, ++this.#tick, this.clock, open.node, result, ...(problem ? [problem] : [])]);
    }
  }
}

module.exports = {Network};
