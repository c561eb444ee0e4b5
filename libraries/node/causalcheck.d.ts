/** A value, or a promise of it. */
export type Soon<T> = T | Promise<T>;

export type Value = string | Uint8Array;
export type Position = number | bigint;

/** What a read of a key finds: null or undefined for nothing, and with `slots: 'sparse'` a value with its revision. */
export type Found = Value | {value: Value, revision: Position} | null | undefined;

export type Step = {op: 'get' | 'delete', key: string} | {op: 'put', key: string, value: string};

/** What `subscribe` returns. If it is a function, it is called to end the subscription. */
export type Subscription = unknown;

/** A store in which a write replaces what was there. With `slots: 'sparse'`, every write returns its revision. */
export interface Keys {
  put(key: string, value: string): unknown;
  get(key: string): Soon<Found>;
  /** `get` from the data of one node alone, by which replicas are compared in the end. */
  getAt?(node: string, key: string): Soon<Found>;
  /** Without it no run deletes. */
  delete?(key: string): unknown;
  /** Compare-and-set; false if it did not happen, else true or the revision. null stands for no value, on either side. */
  putIf?(key: string, value: string | null, expected: string | null): Soon<boolean | Position>;
  /** One result for each key, in their order. They need not come from one snapshot. */
  getMany?(keys: string[]): Soon<ReadonlyArray<Found>>;
  /** At least the keys that begin with `prefix`, alone or with their values. It is held to the promises of `get`. */
  list?(prefix: string): Soon<Iterable<Value | readonly [Value, Found]> | AsyncIterable<Value | readonly [Value, Found]>>;
  /** Runs the steps in order as one transaction, and returns a result for each. Throw `Rejected` for a conflict. */
  transact?(steps: Step[]): Soon<ReadonlyArray<unknown> | void>;
  /** A put whose value expires after `ms` milliseconds, unless a later write replaces it. */
  putExpiring?(key: string, value: string, ms: number): unknown;
  /** Calls `handler` for the changes of `key` from now on, with null for a delete. Only the last call is checked. */
  subscribe?(key: string, handler: (found: Found) => void): Soon<Subscription>;
}

/** A store in which every message stays. */
export interface Log {
  /** Appends, and returns the place of the message in its topic, counted from 0. With `slots: 'none'`, anything. */
  commit(topic: string, message: string): unknown;
  /** All messages of the topic, in order. Every position is checked. */
  read(topic: string): Soon<ReadonlyArray<Value>>;
  /** `read` from the data of one node alone, by which replicas are compared in the end. */
  readAt?(node: string, topic: string): Soon<ReadonlyArray<Value>>;
  /** Calls `handler` for every message from the first one on. Without `position`, the calls are counted from 0. */
  subscribe?(topic: string, handler: (message: Value, position?: Position) => void): Soon<Subscription>;
}

/** What either may have as well. */
export interface Powers {
  /**
   * A connection for one client alone. Without it all clients call the store itself. It is called again for the same
   * client after a call of unknown outcome, with what `close` of its last connection returned: a session token.
   */
  connect?(client: string, token?: unknown): Soon<Store>;
  close?(): unknown;
  /** Closes the store cleanly and opens it again. No call is open, and all connections and subscriptions have ended. */
  reopen?(): unknown;
  /** Compacts, vacuums or checkpoints, while other clients go on. */
  maintain?(): unknown;
  /** Both for `--faults crash`: stop without a clean shutdown; start with what was durable. */
  crash?(node: string): unknown;
  restart?(node: string): unknown;
  /** With several `nodes`. Both for `--faults pause`; a cluster file does this and the next for you. */
  pause?(node: string): unknown;
  resume?(node: string): unknown;
  /** Both for `--faults partition`: cut the node off from the other nodes, but not from clients. */
  cut?(node: string): unknown;
  heal?(node: string): unknown;
  /** The node that takes writes now, or nothing during an election. Long faults aim at it. */
  findLeader?(): Soon<string | null | undefined>;
}

export type Store = (Keys | Log) & Powers;

/** What the store promises: members of `hello` in the exec protocol. A misspelt name is refused. */
export interface Declaration {
  claims?: string[];
  waived?: string[];
  level?: 'fifo' | 'causal' | 'total';
  scope?: 'all' | 'key' | 'topic';
  /** The level that the store is held to (docs/reference/guarantees.md#replicated-stores). */
  consistency?: 'eventual' | 'session' | 'causal' | 'linearizable';
  retries?: 'none' | 'at-least-once';
  nodes?: string[];
  /** 'partial' if a node need not hold every write, as with shards or quorums without repair. */
  replicas?: 'full' | 'partial';
  /** How long it takes to replace a lost leader. Long faults last up to twice that. Default: 2000. */
  failover_ms?: number;
  /** 'sparse' for keys with revisions; 'none' for a log whose `commit` returns no position. */
  slots?: 'none' | 'sparse' | 'contiguous';
  revisions?: 'for-ever' | 'until-deleted' | 'none';
  /** 'latest' makes the clients of a log use `read` although it has `subscribe`. */
  reads?: 'latest' | 'feed';
  /** Replaces the list that follows from the methods, for example to offer 'transact_writes' alone. */
  powers?: string[];
  /** How many calls one connection takes at once. `--pipeline` needs 'pipelined'. */
  concurrency?: 'none' | 'read-during-commit' | 'pipelined';
  /** How long an acknowledged write may take to show. */
  lag_ms?: number;
  /** 'cache' for a store that may evict keys: a read that finds nothing is then always legal. */
  keeps?: 'latest' | 'cache' | 'log';
  /** Starts this program once more for each client. The processes share whatever files or servers they use. */
  process_per_client?: boolean;
  /** Under `--faults corruption` a store in a folder reports damage, and never loses a write silently. */
  detects_corruption?: boolean;
  /** As `--strict`: the verdict is unknown if anything that the store offers was not tested. */
  strict?: boolean;
  /** The gaps that `strict` accepts, as its message names them. */
  untested?: string[];
  /** false if one process cannot close a store in a folder and open another. */
  remounts?: boolean;
  /** With `process_per_client`, two clients share a process in half of the runs. */
  pairs_clients?: boolean;
  /** false if a transaction cannot have a key in several steps, other than a get and then a write. */
  transact_any_order?: boolean;
}

/** Throw it where a call certainly did not happen and never will. Any other error leaves that open. */
export class Rejected extends Error {}

/** Throw it where the store reports damaged data, such as a wrong checksum. It breaks `integrity`. */
export class Undecodable extends Error {}

/** The addresses of the nodes of a cluster file, or of one of its roles, as 'host:port'. Empty without one. */
export function nodes(role?: string): string[];

/**
 * Makes this process the adapter of `store`. From here on `console.log` goes to standard error.
 *
 * Given a class or a function, it makes a new store for each run and closes the one before. Runs then share no state,
 * and shrinking needs no new processes.
 */
export function serve(store: Store | (() => Store | Promise<Store>) | (new () => Store), declaration?: Declaration): void;

/**
 * `serve` for a store that keeps all its data in a folder, so that `--faults crash` and `--faults power-loss` work.
 * @param open opens the store in `folder`, which is empty at the start of a run, and later has what the last process left
 */
export function serveFolder(open: (folder: string) => Store | Promise<Store>, declaration?: Declaration): Promise<void>;

/**
 * Fuzzes, and rejects unless the verdict is "holds": with sentence, picture and replay line.
 * @param adapter the file that calls `serve`, or a backend as the command line names it
 * @param flags of `causalcheck fuzz`: '--runs', '50'
 */
export function assertHolds(adapter: string, ...flags: string[]): Promise<void>;

/** The same with `causalcheck doctor`: what every adapter has to do. */
export function assertConforms(adapter: string, ...flags: string[]): Promise<void>;
