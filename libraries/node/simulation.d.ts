// Import this module before the code under test: it replaces timers, clocks and random numbers.
import type {Declaration, Soon, Store} from './causalcheck.js';

export {Rejected, Undecodable} from './causalcheck.js';

export interface SimulationOptions extends Declaration {
  /**
   * Clients share nothing but gated objects, a gated read or write touches only what its first argument names, and no
   * result depends on the time. `--every-interleaving` then skips orders that make no difference.
   */
  isolated?: boolean;
}

/**
 * `serve` under the deterministic scheduler. `make` is called for each run and has to make all state anew.
 */
export function simulate(make: () => Soon<Store>, options?: SimulationOptions): void;

/** The faults that a gated call meets as an error. */
export type Fault = 'refuse' | 'drop-request' | 'drop-answer' | 'late-request' | 'reset';

type MethodOf<T> = {[K in keyof T]: T[K] extends (...args: any[]) => unknown ? K : never}[keyof T] & string;

/** `T`, whose methods `Names` have become asynchronous. */
export type Gated<T, Names extends keyof T> = T[Names] extends (...args: any[]) => PromiseLike<unknown> | AsyncIterable<unknown>
  ? T
  : Omit<T, Names> & {
    [K in Names]: T[K] extends (...args: infer Args) => infer Result
      ? (...args: Args) => Result extends AsyncIterable<unknown> ? Result : Promise<Awaited<Result>>
      : never
  };

/**
 * Stops each call of the named methods before its effect and before its result. The schedule decides when it goes on,
 * and `--faults` strikes it. These methods return promises, even if the object's own do not.
 */
export function gated<T extends object, Names extends MethodOf<T>>(object: T, methods: {
  reads?: Names[],
  writes?: Names[],
  /** Reads of many keys, which may return an async iterable. */
  lists?: Names[],
  /** What a call throws that a fault strikes. By default an Error with a `code` such as 'ECONNRESET'. */
  error?: (fault: Fault) => unknown,
}): Gated<T, Names>;

export interface S3Request {
  method: string;
  url: string;
  /** With names in lower case. */
  headers?: Record<string, string>;
  body?: Uint8Array | string;
}

export interface S3Response {
  status: number;
  headers: Record<string, string>;
  body: Uint8Array;
}

/**
 * S3 in memory, with gated requests: conditional reads and writes, ranges, copies, versions, multipart uploads and paged
 * listings. Each run draws what S3 may do, such as short pages. Buckets exist once they are named, and signatures are
 * not checked. What it does not implement, such as an object lock, is answered with 501.
 */
export class SimulatedS3 {
  /**
   * `versioning` is the default of every bucket. With `pageSize`, all pages of a listing but the last have that many
   * entries, up to 1,000. All parts of an upload but the last need `minPartSize` bytes, by default 5 MiB.
   * `endpoint` is the URL that your client uses, if that cannot be changed.
   */
  constructor(options?: {versioning?: boolean, pageSize?: number, minPartSize?: number, endpoint?: string});
  /** A URL for the client's settings. With any other one, the requests have to show where the bucket is named. */
  readonly endpoint: string;
  /** Pass it to your client, or assign it to `globalThis.fetch`. */
  readonly fetch: (input: any, init?: any) => Promise<any>;
  /** For the AWS SDK: `new S3Client({requestHandler: s3.requestHandler, ...})`. */
  readonly requestHandler: {handle(request: any, options?: any): Promise<{response: any}>};
  /** Answers at once, without gates or faults. */
  respond(request: S3Request): S3Response;
}
