// node aws-sdk.mjs TRIES: keys as objects, through the AWS SDK. With more than one try the SDK repeats a conditional
// write whose response was lost, and reports the 412 that it then gets.
import {simulate, SimulatedS3} from 'causalcheck/simulation';
import {DeleteObjectCommand, GetObjectCommand, PutObjectCommand, S3Client, paginateListObjectsV2} from '@aws-sdk/client-s3';

const Bucket = 'bucket';
const unless = (...names) => (error) => (names.includes(error.name) ? undefined : Promise.reject(error));

simulate(() => {
  const {endpoint, requestHandler} = new SimulatedS3({pageSize: 2});
  const credentials = {accessKeyId: 'none', secretAccessKey: 'none'};
  const client = new S3Client({endpoint, requestHandler, credentials, region: 'none', maxAttempts: Number(process.argv[2])});
  const read = (Key) => client.send(new GetObjectCommand({Bucket, Key})).catch(unless('NoSuchKey'));
  return {
    put: (Key, Body) => client.send(new PutObjectCommand({Bucket, Key, Body})),
    get: async (key) => (await read(key))?.Body.transformToString(),
    delete: (Key) => client.send(new DeleteObjectCommand({Bucket, Key})),
    async putIf(Key, Body, expected) {
      const found = await read(Key);
      if ((await found?.Body.transformToString() ?? null) !== expected) return false;
      const condition = found ? {IfMatch: found.ETag} : {IfNoneMatch: '*'};
      const command = Body === null ? new DeleteObjectCommand({Bucket, Key, ...condition}) : new PutObjectCommand({Bucket, Key, Body, ...condition});
      return Boolean(await client.send(command).catch(unless('PreconditionFailed', 'NoSuchKey')));
    },
    async *list(Prefix) {
      for await (const page of paginateListObjectsV2({client}, {Bucket, Prefix})) yield* (page.Contents ?? []).map(({Key}) => Key);
    },
  };
});
