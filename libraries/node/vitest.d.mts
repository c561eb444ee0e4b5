import type {Maker, Verbs} from './api.js';
import type {StoreContext, TestOptions} from './node-test.js';
export {fromLevel, fromMap, Rejected} from './api.js';
export type {Contract, Environment, Fault, MakeTable, TestOptions, Verbs} from './node-test.js';

export interface VitestOptions extends TestOptions {
  /** Flags for the second process, such as ['--config', 'vitest.e2e.ts']. The test asks for them if it cannot see Vitest's own. */
  vitestFlags?: string[];
}

/** Declares a Vitest test that fuzzes the stores that `make` returns, one for each run. */
export function test<T extends Verbs = Verbs>(name: string, make: Maker<T, [context: StoreContext]>, options?: VitestOptions): void;
