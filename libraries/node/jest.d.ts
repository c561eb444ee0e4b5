import type {Maker, Verbs} from './api';
import type {TestOptions} from './node-test';
export {fromLevel, fromMap, Rejected} from './api';
export type {Contract, Environment, Fault, MakeTable, TestOptions, Verbs} from './node-test';

export interface JestOptions extends TestOptions {
  /** Flags for the second process, such as ['--config', 'jest.e2e.js']. The test asks for them if another program has started Jest. */
  jestFlags?: string[];
}

/** Declares a Jest test that fuzzes the stores that `make` returns, one for each run. */
export function test<T extends Verbs = Verbs>(name: string, make: Maker<T>, options?: JestOptions): void;
