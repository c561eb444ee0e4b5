// node baerly.mjs plain|update|insert|log [PACKAGE]: baerly-storage. Each key is a collection.
// `plain` and `log` go through its own S3 client, and `log` shows the entries that its commits leave there.
// `update` and `insert` add that kind of conditional write, over its storage in memory.
import {simulate, gated, Rejected, SimulatedS3} from 'causalcheck/simulation';

const [how, name = '@gusto/baerly-storage'] = process.argv.slice(2);
const {Db, MemoryStorage} = await import(name);
const {S3HttpStorage} = await import(`${name}/s3`);

const unlessConflict = (promise) => promise.then(() => true, (error) => (error.code === 'Conflict' ? false : Promise.reject(error)));

function keys(rows) {
  const insert = (key, v) => unlessConflict(rows(key).insert({_id: 'k', v}));
  const store = {
    async put(key, v) {
      if (await rows(key).get('k') || !await insert(key, v)) await rows(key).replace('k', {_id: 'k', v});
    },
    get: async (key) => (await rows(key).get('k'))?.v,
  };
  if (how === 'plain') return store;
  return {...store, async putIf(key, v, expected) {
    if ((expected === null) !== (how === 'insert')) throw new Rejected('the other kind of conditional write');
    return expected === null ? insert(key, v) : (await rows(key).where({v: expected}).update({v})).modified === 1;
  }};
}

function log(rows, s3) {
  function read(topic) {
    for (const all = [];;) {
      const url = `${s3.endpoint}/bucket/app/a/tenant/t/manifests/${topic}/log/${all.length}.json`;
      const {status, body} = s3.respond({method: 'GET', url});
      if (status === 404) return all;
      all.push(JSON.parse(Buffer.from(body)).after.v);
    }
  }
  return {read, async commit(topic, v) {
    await rows(topic).insert({v});
    return read(topic).indexOf(v);
  }};
}

simulate(() => {
  const s3 = new SimulatedS3();
  const storage = how === 'plain' || how === 'log'
    ? new S3HttpStorage({endpoint: s3.endpoint, bucket: 'bucket', fetch: s3.fetch})
    : gated(new MemoryStorage(), {reads: ['get'], writes: ['put', 'delete'], lists: ['list']});
  const rows = (key) => Db.create({storage, app: 'a', tenant: 't'}).collection(key);
  return how === 'log' ? log(rows, s3) : keys(rows);
}, {isolated: true, ...(how === 'log' && {retries: 'none'})});
