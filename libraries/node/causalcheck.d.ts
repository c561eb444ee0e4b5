/** A value, or a promise of it. */
export type Soon<T> = T | Promise<T>;

/** A store in which a write replaces what was there. */
export interface Keys {
  put(key: string, value: string): unknown;
  /** null or undefined where there is nothing. */
  get(key: string): Soon<string | Uint8Array | null | undefined>;
  /** Without it no run deletes. */
  delete?(key: string): unknown;
  /** Compare-and-set; says whether it happened. null stands for no value, on either side. */
  putIf?(key: string, value: string | null, expected: string | null): Soon<boolean>;
}

/** A store in which every message stays. */
export interface Log {
  /** Appends, and returns the place of the message in its topic, counted from 0. */
  commit(topic: string, message: string): Soon<number | bigint>;
  /** All messages of the topic, in order. Every position is checked. */
  read(topic: string): Soon<ReadonlyArray<string | Uint8Array>>;
}

/** What either may have as well. */
export interface Powers {
  /**
   * A connection for one client alone. Without it all clients call the store itself. It is called again for the same
   * client after a call of unknown outcome, with what `close` of its last connection returned: a session token.
   */
  connect?(client: string, token?: unknown): Soon<Store>;
  close?(): unknown;
  /** Both for `--faults crash`: stop without a clean shutdown; start with what was durable. */
  crash?(node: string): unknown;
  restart?(node: string): unknown;
}

export type Store = (Keys | Log) & Powers;

/** What the store promises: members of `hello` in the exec protocol. */
export interface Declaration {
  claims?: string[];
  waived?: string[];
  level?: 'fifo' | 'causal' | 'total';
  scope?: 'all' | 'topic';
  retries?: 'none' | 'at-least-once';
  nodes?: string[];
  /** How many calls one connection takes at once. `--pipeline` needs 'pipelined'. */
  concurrency?: 'none' | 'read-during-commit' | 'pipelined';
  /** How long an acknowledged write may take to show. */
  lag_ms?: number;
}

/** Throw it where a call certainly did not happen and never will. Any other error leaves that open. */
export class Rejected extends Error {}

/** Throw it where the store reports damaged data, such as a wrong checksum. It breaks `integrity`. */
export class Undecodable extends Error {}

/** Makes this process the adapter of `store`. From here on `console.log` goes to standard error. */
export function serve(store: Store, declaration?: Declaration): void;

/**
 * Fuzzes, and rejects unless the verdict is "holds": with sentence, picture and replay line.
 * @param adapter the file that calls `serve`, or a backend as the command line names it
 * @param flags of `causalcheck fuzz`: '--runs', '50'
 */
export function assertHolds(adapter: string, ...flags: string[]): Promise<void>;

/** The same with `causalcheck doctor`: what every adapter has to do. */
export function assertConforms(adapter: string, ...flags: string[]): Promise<void>;
