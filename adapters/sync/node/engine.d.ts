// What a module exports by default so that `causalcheck fuzz sync:MODULE.mjs` can drive its engine.
// docs/reference/sync-engines.md says what each part has to do. Every function may be async.

type Soon<T> = T | Promise<T>;
export type Shape = 'list' | 'set' | 'map' | 'text' | 'counter' | 'nested' | 'custom';
/** The keys and indexes that lead to a container. Only the methods of a nested document get one. */
export type Path = (string | number)[];

/** A change event, for the container at `path`. */
export type Change = { path?: Path } & (
  | { key: string | number, value?: unknown } // of a map or a set; without a value, a delete
  | { at: number, remove?: number, insert?: unknown[] | string } // of a list or a text
  | { by: number } // of a counter
);

export interface Engine {
  documents: Shape[];
  claims?: ('causal' | 'add-wins' | 'moves' | 'read-your-writes' | 'monotonic-reads')[];
  stores?: boolean;
  moves?: boolean;
  losesMessages?: boolean;
  syncsPartly?: boolean;
  refuses?: boolean;
  overlaps?: boolean;
  loadsLater?: boolean;
  reusesProcess?: boolean;
  deletes?: boolean;
  /** Those of a custom document. `replica` is what `open` returned, and `pick(n)` gives a whole number below `n`. */
  edits?: Record<string, (replica: any, pick: (count: number) => number) => unknown>;
  clockBoundMs?: number;
  exchanges?: number;
  nests?: ('list' | 'map' | 'text' | 'counter')[];
  textUnit?: 'utf-16' | 'code-point' | 'utf-8';
  serve?(run: { document: Shape, folder: string }): Soon<Server>;
  open(run: { document: Shape, folder: string, replica: string, server: string }): Soon<Replica>;
}

export interface Server {
  address: string;
  close?(): unknown;
}

export interface Replica {
  read(): Soon<Iterable<unknown> | Record<string, unknown> | string | number | boolean | null>;
  /** `item` is a string, or in a nested document also a new map, `{ id: string }`. */
  insert?(item: any, at: number, path?: Path): unknown;
  move?(item: string, from: number, at: number): unknown;
  add?(element: string): unknown;
  /** `value` is a string, or in a nested document also a new container: `{}`, `[]`, `''` for a text, `0` for a counter. */
  put?(key: string, value: any, path?: Path): unknown;
  increment?(by: number, path?: Path): unknown;
  delete?(key: string, from: number, path?: Path): unknown;
  transact?(edits: () => unknown): unknown;
  exportUpdates?(): Soon<Iterable<unknown>>;
  exportSnapshot?(): unknown;
  onChange?(emit: (change: Change) => void): unknown;
  flush?(): unknown;
  close?(): unknown;
  sync?(how: { partly: boolean, coin: () => boolean }): unknown;
  connect?(how: { peer: string, partly: boolean, send: (message: any) => void }): unknown;
  receive?(message: any, send: (message: any) => void): unknown;
}
