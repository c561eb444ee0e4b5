// Compiled with --strict: the types as an ES module sees them.
import {simulate, gated, Rejected, SimulatedS3} from 'causalcheck/simulation';
import {S3Client} from '@aws-sdk/client-s3';

class Table {
  #rows = new Map<string, string>();
  async get(key: string) { return this.#rows.get(key); }
  async set(key: string, value: string) { this.#rows.set(key, value); }
}

simulate(() => {
  const table: Table = gated(new Table(), {reads: ['get'], writes: ['set'], error: (fault) => new Rejected(fault)});
  const promised: Promise<string | undefined> = gated(new Map<string, string>(), {reads: ['get']}).get('key');
  // @ts-expect-error there is no such method
  void (() => gated(new Table(), {reads: ['fetch']}));
  const s3 = new SimulatedS3({versioning: true});
  globalThis.fetch = s3.fetch;
  void [promised, new S3Client({requestHandler: s3.requestHandler, region: 'none'})];
  return {put: (key, value) => table.set(key, value), get: (key) => table.get(key)};
}, {claims: ['read-your-writes']});
