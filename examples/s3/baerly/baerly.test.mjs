// The commit log of baerly-storage, over the S3 endpoint. Run it with `npm ci && npm test`.
// With MISUSE=proxy the requests lose their If-None-Match, and with MISUSE=cache a client reads a topic again only after its own commit.
import {Db} from '@gusto/baerly-storage';
import {listEventsSince} from '@gusto/baerly-storage/http';
import {S3HttpStorage} from '@gusto/baerly-storage/s3';
import {test} from 'causalcheck/node-test';

/** @param {any} input @param {RequestInit} [options] */
function send(input, options) {
  const request = new Request(input, options);
  if (process.env.MISUSE === 'proxy') request.headers.delete('if-none-match');
  return fetch(request);
}

test('baerly', ({s3: {endpoint, bucket}}) => {
  const db = Db.create({storage: new S3HttpStorage({endpoint, bucket, fetch: send}), app: 'app', tenant: 'tenant'});
  /** @type {Map<string, unknown[]>} */
  const cache = new Map();
  return {
    async commit(topic, record) {
      cache.delete(topic);
      await db.collection(topic).insert({record});
    },
    async read(topic) {
      const records = cache.get(topic) ?? (await listEventsSince({db, collection: topic, cursor: ''})).map(({after}) => after?.record);
      if (process.env.MISUSE === 'cache') cache.set(topic, records);
      return records;
    },
    contract: {offsets: 'none', keys: ['plain']},
  };
}, {s3: true});
