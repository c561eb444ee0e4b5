import type {MakeTable, TestOptions} from './node-test.js';
export {fromLevel, fromMap, Rejected} from './api.js';
export type {Contract, Environment, Fault, MakeTable, TestOptions, Verbs} from './node-test.js';

export interface VitestOptions extends TestOptions {
  /** The flags that Vitest needs to run this file, such as ['--config', 'vitest.e2e.ts']. A test cannot see its command line. */
  vitestFlags?: string[];
}

/** Declares a Vitest test that fuzzes the stores that `make` returns, one for each run. */
export function test(name: string, make: MakeTable, options?: VitestOptions): void;
