import type {Environment, Maker, Options, Verbs} from './api';
import type {Soon} from './causalcheck';
export {fromLevel, fromMap, Rejected} from './api';
export type {Contract, Environment, Verbs} from './api';

/** docs/reference/faults.md describes each. */
export type Fault =
  'delay' | 'drop-request' | 'drop-answer' | 'late-request' | 'refuse' | 'reset' | 'truncate' | 'duplicate' | 'partition' | 'flip'
  | 'offline' | 'pause' | 'crash' | 'power-loss' | 'skew' | 'restart-client' | 'throttle' | 'conflict' | 'stale-list' | 'io-error'
  | 'corruption' | 'upgrade' | 'disk-loss' | 'membership' | 'shutdown' | 'slow-disk'
  | 'bad-link' | 'bad-clock';
export type Duration = `${number}${'ms' | 's' | 'm' | 'h'}`;
export type MakeTable = (environment: Environment) => Soon<Verbs>;

/** The options of the table, and those of the campaign, which are flags of `causalcheck fuzz`. */
export interface TestOptions extends Options {
  /** Ten seconds, unless `runs` or `seed` is set. */
  time?: Duration;
  runs?: number;
  /** The first seed. By default it is new each time. Alone it means one run. */
  seed?: number;
  /** 'power-loss' needs `folder`. */
  faults?: 'none' | 'light' | 'heavy' | readonly Fault[];
  clients?: number;
  /** 'auto' is one for each idle processor. */
  jobs?: number | 'auto';
  fileSystem?: 'journal' | 'posix';
  /** Needs `simulate`. */
  everyInterleaving?: boolean;
  /** A file of known failures. */
  known?: string;
  /** Where failures are saved, if not in `out`. */
  corpus?: string;
  out?: string;
  shrinkTime?: Duration;
  callTimeout?: Duration;
  /** Any other flags: ['--max-error-rate', '5%']. */
  flags?: readonly string[];
}

/** The second argument of the function that makes a table. It is the runner's own context. */
export interface StoreContext {
  /** Skips the test, and does not return. Call it before the first store is made. */
  skip(reason?: string): never;
}

/** Declares a test of node:test that fuzzes the stores that `make` returns, one for each run. */
export function test<T extends Verbs = Verbs>(name: string, make: Maker<T, [context: StoreContext]>, options?: TestOptions): Promise<void>;
