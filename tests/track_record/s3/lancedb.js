// The rows of a LanceDB table, over the S3 endpoint. scripts/s3-libraries runs it.
'use strict';
const lancedb = require('@lancedb/lancedb');
const {serve} = require('causalcheck/api');

serve(async ({s3}) => {
  const database = () => lancedb.connect(`s3://${s3.bucket}/db`, {readConsistencyInterval: 0});
  const verbsOf = (table) => ({
    model: () => ['first'],
    operations: {
      add: {args: ['key'], run: async (key) => void await table.add([{key}]), model: (keys, key) => void keys.push(key)},
      rows: {run: async () => (await table.query().toArray()).map(({key}) => key).sort(), model: (keys) => [...keys].sort()},
    },
    close: () => table.close(),
  });
  const table = await (await database()).createTable('rows', [{key: 'first'}]);
  return {...verbsOf(table), connect: async () => verbsOf(await (await database()).openTable('rows')),
          contract: {consistency: 'linearizable', keys: ['plain']}};
}, {s3: true});
