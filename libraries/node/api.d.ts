import type {Declaration, Soon} from './causalcheck';
export {Rejected} from './causalcheck';

/** A string, unless the contract has `keys: 'number'`. */
export type Key = any;
/** A string, unless the contract names other `values`. A read of a key without one gives undefined or null. */
export type Value = any;

/** Each member may be absent. */
export interface Range { gt?: Key, gte?: Key, lt?: Key, lte?: Key, reverse?: boolean, limit?: number }
export type Write = {op: 'put', key: Key, value: Value} | {op: 'delete', key: Key};
export type Step = Write | {op: 'get', key: Key} | {op: 'append', key: Key, value: string} | {op: 'scan', range: Range};
/** Keys, or [key, value] pairs. */
export type Rows = Soon<Iterable<unknown> | AsyncIterable<unknown>>;
/** A function, or several that have to do the same: `get: {plain, peek}`. */
export type Ways<F> = F | Record<string, F>;

/** Each move gives a [key, value] pair, or nothing at an end. After that, and at first, only `seek` is called. */
export interface Cursor {
  /** Goes to the first key from `key` on. */
  seek(key: Key): unknown;
  next(): unknown;
  prev?(): unknown;
  close?(): unknown;
}

/** Its reads show its own writes. `commit` and `rollback` end it, even if they throw. */
export interface Transaction extends Omit<Verbs, 'put' | 'begin' | 'snapshot' | 'commit'> {
  put(key: Key, value: Value): unknown;
  /** Throws unless all steps that succeeded have taken effect. */
  commit(): unknown;
  rollback(): unknown;
}

/** The value of a delete is undefined or null. A revision is needed only to resume. */
export type Change = [key: Key, value: Value, revision?: unknown];
/** Takes one change, the changes of one transaction, or the error with which the watch ends. */
export type Notify = ((...change: Change) => void) & ((changes: Change[] | Error) => void);
/** Returns, once the watch is in place, a function that ends it. With `after` it begins behind that revision. */
export type Watcher<Target> = (target: Target, notify: Notify, after?: any) => unknown;

/** docs/reference/tables.md says what each field means. */
export interface Contract {
  /** docs/reference/guarantees.md#replicated-stores says what each level is held to. */
  consistency?: 'eventual' | 'session' | 'causal' | 'linearizable';
  /** Where causal order holds. */
  scope?: 'key' | 'namespace' | 'all';
  /** Concurrent values of a key are all kept, so one may show again when another is replaced. */
  siblings?: boolean;
  /** Calls may overlap and follow `close`. They then fail with an error, or have their usual result. */
  concurrent_close?: boolean;
  /** A returned buffer, array or object never changes afterwards. */
  stable_results?: boolean;
  /** What the links between `nodes` promise. By default messages may be late, lost, reordered and duplicated. */
  links?: 'datagram' | 'ordered' | 'at-least-once' | 'reliable' | 'fifo' | 'tcp';
  /** False: `nodes` cannot recover from a crash, or `devices` from a restart. True: with `connect`, a client may reconnect between any two calls. */
  restarts?: boolean;
  /** A crash of one of `nodes` may undo the changes of its `kept` since its last finished sync. */
  kept_needs_sync?: boolean;
  /** Checks the `state` of each node by the rules of Raft; see docs/reference/networks.md#raft. */
  raft?: boolean;
  /** How many `nodes` may stay down or cut off while the others serve. */
  tolerates?: number;
  /** The ways of `maintain` that get the id of a node. */
  takes_node?: readonly string[];
  /** Likewise. After such a call, that node need not serve. */
  removes_node?: readonly string[];
  /** How far the wall clock of one of `nodes` may be off. By default 1000. */
  skew_ms?: number;
  /** How long `nodes` need to replace a leader. By default it is measured. */
  failover_ms?: number;
  /** `nodes` answer each other's messages for ever on purpose, as in a token ring. */
  endless_messages?: boolean;
  keys?: 'number' | ('plain' | 'prefixes' | 'numeric' | 'reserved' | 'case' | 'separators' | 'paths' | 'symbols' | 'unicode' | 'long' | 'empty' | 'binary')[];
  values?: 'text' | 'json' | 'bytes' | 'number';
  stores_null?: boolean;
  sorted?: boolean;
  ranges?: (keyof Range)[];
  steps?: Step['op'][];
  cursors?: 'weak' | 'snapshot' | 'live';
  atomic?: boolean | string[];
  persistent?: boolean;
  /** With 'sync', a crash may undo the writes since the last call of `sync`, and with 'close' those since the last `close`. */
  durability?: 'write' | 'sync' | 'close';
  /** The faults that a store in a folder survives. By default it survives all three. */
  survives?: ('crash' | 'power-loss' | 'io-error')[];
  /** The store can be read while a transaction is open, and shows none of its writes. */
  isolated?: boolean;
  evicts?: boolean;
  /** With `capacity`: a new key in a full cache evicts exactly one, by this policy. */
  eviction?: 'lru' | 'fifo';
  capacity?: number;
  ttl_ms?: number;
  exact_expiry?: boolean | string[];
  updates_keep_ttl?: boolean;
  queue?: 'fifo' | 'any';
  duplicates?: boolean;
  /** The offsets of a log grow by one, only grow, or are not returned. */
  offsets?: 'dense' | 'sparse' | 'none';
  /** The log may drop its oldest records at any time. */
  retention?: boolean;
  /** The store is one log, and ignores the name of the topic. */
  single_topic?: boolean;
  redelivery_ms?: number;
  lag_ms?: number;
  /** Shell patterns for the names of the files in which the store detects any damage. */
  detects_corruption?: string[];
  /** Names of `buggify` and `sometimes` that some run has to reach. */
  points?: string[];
  /** The store's own keys, values, sizes in bytes and durations in milliseconds. Runs use them and their neighbours. */
  dictionary?: {keys?: (string | number)[], values?: Value[], sizes?: number[], durations?: number[]};
  /** The gaps that `strict` accepts, as its message names them. */
  untested?: string[];
  /** docs/reference/tables.md#watches says what each word means. */
  watch?: ('ordered' | 'ordered-by-key' | 'unique' | 'complete' | 'latest' | 'stops' | 'atomic' | 'resumable' | 'readable')[];
}

/** A call of your own. */
export interface Operation {
  /**
   * What each argument is drawn from. 'client' is the name of the caller, and an array lists choices. `result_of` names the operation
   * whose earlier result it is. A function returns the same value for the same two numbers; the size goes up to 100.
   */
  args?: ('key' | 'value' | 'client' | unknown[] | {min: number, max: number} | {result_of: string} | ((seed: number, size: number) => unknown))[];
  /** Throw `Rejected` where the call does not apply and has no effect. */
  run(...args: any[]): unknown;
  /** Changes `state` as the call does, and returns its result or throws `Rejected`. Not needed with a `reference`. */
  model?(state: any, ...args: any[]): unknown;
  /** It changes nothing, so runs call it after each recovery. */
  read_only?: boolean;
  /** It returns an id, in which the store and the model may differ. */
  makes_id?: boolean;
}

/** What a store offers. It needs put and get, enqueue and dequeue, commit and read, or operations. Any function may be async. */
export interface Verbs<K = Key, V = Value> {
  put?: Ways<(key: K, value: V) => unknown>;
  get?: Ways<(key: K) => unknown>;
  delete?: Ways<(key: K) => unknown>;
  has?: Ways<(key: K) => Soon<boolean | number>>;
  /** A delete that says whether the key had a value. */
  remove?: Ways<(key: K) => Soon<boolean | number>>;
  /** A delete that returns the value. */
  take?: Ways<(key: K) => unknown>;
  /** Compare-and-set. null stands for no value, on either side. */
  putIf?: Ways<(key: K, value: V, expected: V) => Soon<boolean | number>>;
  putIfAbsent?: Ways<(key: K, value: V) => Soon<boolean | number>>;
  /** Returns the value that the key has afterwards. */
  getOrPut?: Ways<(key: K, value: V) => unknown>;
  /** Returns the sum. A key without a value counts as 0, or the call returns nothing. */
  increment?: Ways<(key: K, amount: number) => unknown>;
  /** Returns false if it leaves a key without a value alone. */
  append?: Ways<(key: K, text: string) => unknown>;
  putExpiring?: Ways<(key: K, value: V, ms: number) => unknown>;
  /** Gives the key's value a new time to live. */
  expire?: Ways<(key: K, ms: number) => unknown>;
  timeToLive?: Ways<(key: K) => unknown>;
  getMany?: Ways<(keys: K[]) => Rows>;
  hasMany?: Ways<(keys: K[]) => Rows>;
  putMany?: Ways<(pairs: [K, V][]) => unknown>;
  deleteMany?: Ways<(keys: K[]) => unknown>;
  batch?: Ways<(steps: Write[]) => unknown>;
  /** Returns a result for each step. Throw `Rejected` for a conflict. */
  transact?: Ways<(steps: Step[]) => unknown>;
  list?: Ways<(prefix: string) => Rows>;
  /** In the order of the keys' UTF-8 bytes, as `iterate` and `cursor`. */
  scan?: Ways<(range: Range) => Rows>;
  count?: Ways<(range: Range) => Soon<number>>;
  size?: Ways<() => Soon<number>>;
  keys?: Ways<() => Rows>;
  values?: Ways<() => Rows>;
  entries?: Ways<() => Rows>;
  /** The keys that hold `value`, as an index finds them. */
  keysWith?: Ways<(value: V) => Rows>;
  clear?: Ways<() => unknown>;
  deleteRange?: Ways<(range: Range) => unknown>;
  deletePrefix?: Ways<(prefix: string) => unknown>;
  /** Returns reads that show the store as it is now, and `close`. */
  snapshot?: Ways<() => Soon<Verbs<K, V>>>;
  /** Returns an iterator, or an object with `next` as a Cursor has it. It stays open across writes. */
  iterate?: Ways<(range: Range) => unknown>;
  cursor?: Ways<() => Soon<Cursor>>;
  watch?: Ways<Watcher<K>>;
  watchPrefix?: Ways<Watcher<string>>;
  /** Opens a write transaction. Until it ends, nothing else writes. */
  begin?: Ways<() => Soon<Transaction>>;
  /** Makes all writes since the store was opened durable. */
  sync?: Ways<() => unknown>;
  /** Compacts, flushes or prunes, with no visible effect. */
  maintain?: Ways<() => unknown>;
  /** Fails by throwing, or by returning false or a string. No other call is open. */
  invariant?: Ways<() => unknown>;

  enqueue?: Ways<(value: V) => unknown>;
  /** Does not wait. With `ack` it returns an object with a `value`, which `ack` and `nack` then get. */
  dequeue?: Ways<() => unknown>;
  ack?: Ways<(message: any) => unknown>;
  /** Gives a message back, to be delivered again. */
  nack?: Ways<(message: any) => unknown>;
  length?: Ways<() => Soon<number>>;

  /** Appends a record to a log, and returns its offset. */
  commit?: Ways<(topic: K, record: V) => unknown>;
  /** Returns the offset of the first record. */
  commitMany?: Ways<(topic: K, records: V[]) => unknown>;
  /** Returns the records, or [offset, record] pairs. */
  read?: Ways<(topic: K) => Rows>;
  readFrom?: Ways<(topic: K, offset: number) => Rows>;
  /** Allows the log to drop the records before the offset. */
  trim?: Ways<(topic: K, offset: number) => unknown>;
  /** Removes the records from the offset on. */
  truncate?: Ways<(topic: K, offset: number) => unknown>;
  commitOffset?: Ways<(topic: K, offset: number) => unknown>;
  committedOffset?: Ways<(topic: K) => unknown>;
  /** Delivers all records from the first on, and returns a function that ends that. */
  subscribe?: Ways<(topic: K, deliver: (record: V | Error, offset?: number) => void) => unknown>;

  operations?: Record<string, Operation>;
  /** The first state of the operations' models, as plain data. By default a Map, on which the simple verbs of a map act too. */
  model?(): unknown;
  /** In place of models: makes another implementation, with a method for each operation, or another table. Its verbs mix with the operations. */
  reference?(): unknown;

  /** The same verbs for a part of the store with keys of its own. */
  namespace?(name: string): Soon<Verbs<K, V>>;
  /** The same verbs for one client alone. Without it all clients call this object. `token` is what the `close` of a connection returned. */
  connect?(client: string, token?: any): Soon<Verbs<K, V>>;
  close?(): unknown;
  crash?(node: string): unknown;
  restart?(node: string): unknown;
  pause?(node: string): unknown;
  resume?(node: string): unknown;
  cut?(node: string): unknown;
  heal?(node: string): unknown;
  /** The node that takes writes now. Long faults aim at it. */
  findLeader?(): Soon<string | null | undefined>;
  /** Reads the data of one node alone, by which replicas are compared. */
  getAt?(node: string, key: K): unknown;
  contract?: Contract;
}

type FieldOf<T, Name extends string> = T extends {contract?: infer C} ? Name extends keyof C ? C[Name] : undefined : undefined;
type KeyFor<Keys> = [Keys] extends ['number'] ? number : 'number' extends Keys ? Key : string;
type ValueFor<Values> = [Values] extends ['number'] ? number : [Values] extends ['text' | undefined] ? string : Value;

/** The table `T`, if it has only known verbs and contract fields, and takes the keys and values that its contract asks for. */
export type Checked<T> = T extends unknown
  ? Verbs<KeyFor<FieldOf<T, 'keys'>>, ValueFor<FieldOf<T, 'values'>>> & {[Name in Exclude<keyof T, keyof Verbs>]: 'is not a verb'} &
    (T extends {contract: infer C} ? {contract: {[Name in Exclude<keyof C, keyof Contract>]: 'is not a field of the contract'}} : unknown)
  : never;

/** A function that makes the table `T`. The second part only checks it, and takes no part in inferring it. */
export type Maker<T, Arguments extends unknown[] = []> = ((environment: Environment, ...more: Arguments) => Soon<T>) &
  ([T] extends [Checked<T>] ? unknown : (...given: any[]) => Soon<Checked<T>>);

/** See docs/guide/points.md. */
export interface Points {
  /** Usually false. When the test makes it true, the store takes a rare path, such as failing this write. */
  buggify(name: string): boolean;
  /** Names a condition that has to be true in some run. */
  sometimes(name: string, condition: unknown): void;
}

/** What one node of a simulated network gets at each start. While it runs, the timers, clocks and random numbers of Node.js are its own. */
export interface Node<Message = any, Kept = any> extends Points {
  /** Its number, from 0. */
  readonly id: number;
  /** The numbers of the other nodes. */
  readonly peers: number[];
  /** Plain data that survives a restart. It is an empty object at first. */
  readonly kept: Kept;
  /** Starts to make `kept`, or one member of it, durable as it is now. Syncs end in order. See `Contract.kept_needs_sync`. */
  sync(part?: keyof Kept & string): Promise<void>;
  sync(done: () => unknown): void;
  sync(part: keyof Kept & string, done: () => unknown): void;
  /** The same at once. */
  syncNow(part?: keyof Kept & string): void;
  /** Sends a copy of `message`. */
  send(to: number, message: Message): void;
  onMessage(handler: (from: number, message: Message) => unknown): void;
  /** With `links: 'tcp'`: there is a new connection to `peer`. What was sent to it before may be lost. */
  onConnect(handler: (peer: number) => unknown): void;
  /** These two return a function that cancels the timer. */
  after(ms: number, fire: () => unknown): () => void;
  every(ms: number, fire: () => unknown): () => void;
  sleep(ms: number): Promise<void>;
  /** The wall clock in milliseconds. It can be off, and can jump. */
  now(): number;
  /** Milliseconds on a clock that never jumps. */
  monotonic(): number;
  /** A number from 0 to below 1. */
  random(): number;
}

/** The table of one node. */
export interface NodeVerbs<State = any> extends Omit<Verbs<any, any>, 'maintain' | 'connect'> {
  /** A little plain data, such as the node's role and term. It changes nothing, and is not async. */
  state?(): State;
  /** Only the ways in `takes_node` and `removes_node` get an id. */
  maintain?: Ways<(node: number) => unknown>;
  connect?(client: string, token?: any): Soon<Omit<NodeVerbs, 'state'>>;
}

export interface NetworkContract<State = any> extends Contract {
  /** Called after every event. A node that is down has null. Fails by throwing, or by returning false or a text. */
  invariant?(states: (State | null)[], before: (State | null)[]): boolean | string | null | void;
}

/** One device of a local-first application, from a start of the application until it is closed. */
export interface Device<Backend = any> {
  readonly name: string;
  /** The backend's methods. They return promises, and their arguments and results are copied. */
  readonly backend: {[Name in keyof Backend]: Backend[Name] extends (...args: infer A) => infer R ? (...args: A) => Promise<Awaited<R>> : never};
  /** Plain data that survives a restart. It is an empty object at first. */
  readonly kept: Record<string, any>;
  /** The members of `kept`, through calls that take up to 100 ms. */
  readonly storage: {
    getItem(key: string): Promise<any>,
    setItem(key: string, value: unknown): Promise<void>,
    removeItem(key: string): Promise<void>,
  };
  /** Calls `sync` in the background, with a pause of at least `ms` between two calls. It is called again after an error. */
  every(ms: number, sync: () => unknown): void;
}

/** Where a table with the option `s3` finds its bucket. */
export interface S3Access {
  /** Each client has its own. */
  endpoint: string;
  /** It is new and empty in each run, and the same for all clients. */
  bucket: string;
  region: string;
  accessKeyId: string;
  secretAccessKey: string;
}

/** What a store is made from. A store that is reopened gets the same again. */
export interface Environment extends Points {
  /** Nodes on a simulated network, to be returned in place of a table. `start` is called again after each crash. */
  nodes<Message = any, Kept = any, State = any>(
    count: number, start: (node: Node<Message, Kept>) => Soon<NodeVerbs<State>>, contract?: NetworkContract<State>): Verbs;
  /** With `simulate`: a table with a device for each client. `backend` comes from `gated`, and `start` is called again at each restart. */
  devices<Backend extends object>(backend: Backend, start: (device: Device<Backend>) => Soon<Verbs<any, any>>, contract?: Contract): Promise<Verbs>;
  /** This run's choice for an option of the store. The first one is its default. */
  draw<T>(name: string, choices: readonly T[]): T;
  /** For a model or reference: any number below `count`. The store may do what the model does for any of them. */
  choose(count: number): number;
  /** For a model or reference: true only for a call that a fault may have ended here. The model then returns at once. */
  interrupted(): boolean;
  /** An empty directory for this run. */
  readonly folder: string;
  /** A new name for this run, for a table, queue or prefix on a server. */
  readonly name: string;
  /** With the option `s3`: the bucket that the test serves. */
  readonly s3: S3Access;
  /** Date.now on the clock that the test moves. */
  now(): number;
  /** With `simulate`, the schedule and the faults reach these methods of `object`. Otherwise it returns `object`. */
  gated<T extends object>(object: T, methods: {reads?: (keyof T & string)[], writes?: (keyof T & string)[], lists?: (keyof T & string)[]}): T;
}

export interface Options extends Declaration {
  /**
   * Each store is new and empty, and the test may destroy all data that it can reach. Otherwise keys get a prefix, and clear, queues
   * and the moved clock are left out. `folder` implies it.
   */
  disposable?: boolean;
  /** The store reads the time in this process, so the test may move Date, performance.now and the timers. */
  clock?: boolean;
  /** The store keeps all its data in `folder`, so that `--faults crash` and `--faults power-loss` work. */
  folder?: boolean;
  /** Calls overlap in an order that the seed chooses, in virtual time, so a failure replays exactly. See `Environment.gated`. */
  simulate?: boolean;
  /**
   * The store keeps all its data in the bucket of `Environment.s3`, which the test serves. Each client is a process, and the test
   * schedules its requests. It implies `disposable`.
   */
  s3?: boolean;
}

/** Makes this process the adapter of the stores that `make` returns, one for each run. Only the listed verbs are called. */
export function serve<T extends Verbs = Verbs>(make: Maker<T>, options?: Options): void;

/** The verbs of an object with the interface of Map. */
export function fromMap(
  map: {set(key: any, value: any): unknown, get(key: any): unknown, delete(key: any): unknown, size?: unknown} &
       Partial<Record<'has' | 'clear' | 'keys' | 'values' | 'entries', unknown>>,
  contract?: Contract): Verbs;

/** Opens an abstract-level database, and returns its verbs. */
export function fromLevel(db: any, contract?: Contract): Promise<Verbs>;
