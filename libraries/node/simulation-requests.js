// The requests of SimulatedS3: what they name, whether they are implemented, and whether S3 would accept them.
// libraries/python/causalcheck/_requests.py has the same rules.
'use strict';
const {createHash} = require('node:crypto');

/** @typedef {'object' | 'bucket' | undefined} Target what a request is about, if its sender knows */
/**
 * `path` has no leading slash. `headers` include the trailers of a streamed body.
 * @typedef {{method: string, host: string, path: string, query: URLSearchParams, headers: Record<string, string>, body: Buffer, target: Target}} Sent
 */
/** @typedef {Sent & {bucket: string, key: string}} Request */

const KEY_BYTES_MAX = 1024;
const METADATA_BYTES_MAX = 2048;
const PARTS_MAX = 10000;

const CONDITIONS = 'if-(match|none-match|modified-since|unmodified-since)';
const PROPERTIES = 'x-amz-(meta-.*|acl|grant-.*|tagging|storage-class|server-side-encryption(-aws-kms-key-id|-context|-bucket-key-enabled)?)';
const WRITES = `if-(none-)?match|${PROPERTIES}`;
const READS = ['versionId|response-(content-(type|language|disposition|encoding)|cache-control|expires)', `${CONDITIONS}|range`];
const LISTS = 'prefix|max-keys|encoding-type';

/** The query parameters and the headers that each operation implements. */
const OPERATIONS = {
  GetObject: READS,
  PutObject: ['', WRITES],
  CopyObject: ['', `${WRITES}|x-amz-(copy-source(-${CONDITIONS})?|(metadata|tagging)-directive)`],
  DeleteObject: ['versionId', 'if-match'],
  DeleteObjects: ['delete', ''],
  CreateBucket: ['', 'x-amz-(acl|grant-.*|object-ownership)'],
  HeadBucket: ['', ''],
  GetBucketLocation: ['location', ''],
  GetBucketVersioning: ['versioning', ''],
  PutBucketVersioning: ['versioning', ''],
  ListObjects: [`${LISTS}|delimiter|marker|list-type|continuation-token|start-after|fetch-owner`, ''],
  ListObjectVersions: [`${LISTS}|versions|key-marker|version-id-marker`, ''],
  CreateMultipartUpload: ['uploads', `${PROPERTIES}|x-amz-checksum-type`],
  UploadPart: ['uploadId|partNumber', `x-amz-copy-source(-range|-${CONDITIONS})?`],
  CompleteMultipartUpload: ['uploadId', 'if-(none-)?match|x-amz-(checksum-type|mp-object-size)'],
  AbortMultipartUpload: ['uploadId', ''],
  ListParts: ['uploadId|max-parts|part-number-marker', ''],
  ListMultipartUploads: ['uploads|prefix|encoding-type|max-uploads|key-marker|upload-id-marker', ''],
};
/** @typedef {keyof typeof OPERATIONS} Operation */

const ANY_PARAMETER = 'x-id|AWSAccessKeyId|Signature|Expires';
const ANY_HEADER = 'x-amz-(algorithm|credential|date|expires|signedheaders|signature|security-token|s3session-token|region-set|' +
  'content-sha256|decoded-content-length|trailer|trailer-signature|user-agent|api-version|te|request-payer|expected-bucket-owner|' +
  'source-expected-bucket-owner|(sdk-)?checksum-algorithm|checksum-(mode|crc32|crc32c|crc64nvme|sha1|sha256))';
/** S3 ignores all other headers. */
const MEANINGFUL_HEADER = /^(x-(amz|goog|minio|tigris)-|cf-copy-|if-|(content-)?range$)/;
const HTTP_DATE = /^\w{3}, \d\d (Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec) \d{4} \d\d:\d\d:\d\d (GMT|UTC|\+0000)$/;

/** @param {string} pattern @param {string} name */
const isIn = (pattern, name) => new RegExp(`^(${pattern})$`).test(name);

/** The content and the trailers of a body that an AWS SDK has streamed. @param {Buffer} body */
function withoutChunks(body) {
  const parts = [];
  let at = 0;
  for (let size; (size = parseInt(body.toString('latin1', at, at + 16), 16)) > 0 && body.includes('\r\n', at); at += size + 2) {
    at = body.indexOf('\r\n', at) + 2;
    parts.push(body.subarray(at, at + size));
  }
  const trailers = [...body.toString('latin1', at).matchAll(/^(x-amz-[\w-]+):\s*(\S+)/gim)].map(([, name, value]) => [name.toLowerCase(), value]);
  return {body: Buffer.concat(parts), trailers: Object.fromEntries(trailers)};
}

/** @param {string} url */
function partsOf(url) {
  // Not URL.pathname, which would resolve the dots in a key.
  const [, host, path, search] = /^\w+:\/\/([^/?]*?)(?::\d+)?(?=[/?]|$)\/?([^?]*)\??(.*)$/s.exec(url) ?? [];
  if (host === undefined) throw new TypeError(`SimulatedS3: ${url} is no URL`);
  return {host: host.toLowerCase(), path, query: new URLSearchParams(search)};
}

/** @param {import('./simulation').S3Request} request @param {Target} [target] @returns {Sent} */
function parsed({method, url, headers: given = {}, body = ''}, target = undefined) {
  const {host, path, query} = partsOf(url);
  /** @type {Record<string, string>} */
  const headers = {};
  // A presigned URL has headers in its query. Its checksum is that of a body which the signer did not have.
  for (const [name, value] of [...query].filter(([one]) => /^x-amz-/i.test(one))) {
    if (!/checksum/i.test(name)) headers[name.toLowerCase()] = value;
    query.delete(name);
  }
  for (const [name, value] of Object.entries(given)) {
    if (value !== '' || !/^if-/i.test(name)) headers[name.toLowerCase()] = value;
  }
  const sent = {method, host, path, query, headers, body: Buffer.from(body), target};
  const encodings = (headers['content-encoding'] ?? '').split(',').map((one) => one.trim());
  if (!encodings.includes('aws-chunked') && !headers['x-amz-content-sha256']?.startsWith('STREAMING-')) return sent;
  headers['content-encoding'] = encodings.filter((one) => one !== 'aws-chunked').join(',');
  if (!headers['content-encoding']) delete headers['content-encoding'];
  const streamed = withoutChunks(sent.body);
  return {...sent, body: streamed.body, headers: {...headers, ...streamed.trailers}};
}

/** Finds the bucket of a request, which is in its host name or at the start of its path. */
class Addresses {
  /** @type {Map<string, boolean>} by host: whether it names a bucket, once a request has shown that */
  #namesBucket = new Map();
  /** @type {Map<string, Set<string>>} by host: the first parts of paths that were taken for buckets until then */
  #assumed = new Map();
  #endpoint;
  #regroup;

  /** @param {string} endpoint @param {(bucket: string, directories: Set<string>) => void} regroup corrects such an assumption */
  constructor(endpoint, regroup) {
    this.#endpoint = partsOf(endpoint);
    this.#regroup = regroup;
  }

  /** `bucket` is empty if the request does not show it. @param {Sent} sent @returns {Request} */
  resolve(sent) {
    const {host} = sent, own = this.#endpoint, base = own.path.replace(/\/?$/, '/');
    const isOwn = host === own.host || host.endsWith(`.${own.host}`);
    const path = isOwn && `${sent.path}/`.startsWith(base) ? sent.path.slice(base.length) : sent.path;
    const inHost = isOwn ? host.slice(0, -own.host.length - 1) : /^(.+)\.(s3[.-]|\w+\.r2\.)/.exec(host)?.[1] ?? this.#infer(sent);
    const [bucket, ...rest] = inHost === undefined ? [''] : inHost ? [inHost, path] : path.split('/');
    // A spread takes several times as long.
    const {method, query, headers, body, target} = sent;
    return {method, host, path: sent.path, query, headers, body, target, bucket, key: decodeURIComponent(rest.join('/'))};
  }

  /** The bucket that an unknown host names: '' for none, and undefined if that is open and matters. @param {Sent} sent */
  #infer(sent) {
    const {host, path} = sent, label = host.split('.')[0], assumed = this.#assumed.get(host) ?? new Set();
    if (/^([\d.]+|\[.*|[^.]*)$/.test(host)) return '';
    const namesBucket = this.#namesBucket.get(host) ?? Addresses.#evidence(sent, label);
    if (namesBucket !== undefined) {
      if (namesBucket && !this.#namesBucket.has(host)) this.#regroup(label, assumed);
      this.#namesBucket.set(host, namesBucket);
      return namesBucket ? label : '';
    }
    if (!path.includes('/') && !Addresses.#looksLikeService(host)) return undefined;
    this.#assumed.set(host, assumed.add(path.split('/')[0]));
    return '';
  }

  /** @param {string} host */
  static #looksLikeService(host) {
    return /^(s3|minio|storage)[.-]|^\w+\.r2\.|^\w+\.digitaloceanspaces\.com$/.test(host);
  }

  /** Whether the request shows that its host names a bucket, or that it does not. @param {Sent} sent @param {string} label */
  static #evidence({method, host, path, query, headers, body, target}, label) {
    const [first, ...rest] = path.split('/');
    if (path === '') return query.has('list-type') || !Addresses.#looksLikeService(host) ? true : undefined;
    if (rest.join('') !== '') {
      const source = headers['x-amz-copy-source']?.replace(/^\//, '').split(/\/|%2F/i)[0];
      return source === label && source !== first ? true : undefined;
    }
    if (query.has('uploads') || query.has('uploadId')) return method !== 'GET' || query.has('uploadId');
    const isOfBucket = [...query.keys()].some((name) => isIn(`${OPERATIONS.ListObjects[0]}|versions|versioning|delete|location`, name));
    if (target === 'bucket' || isOfBucket || body.includes('<CreateBucketConfiguration')) return false;
    if (target === 'object' || body.length > 0 || headers['x-amz-copy-source']) return true;
    if (rest.length > 0 || Addresses.#looksLikeService(host)) return undefined;
    const isKnownHost = /\.(localhost|storage\.googleapis\.com|digitaloceanspaces\.com)$/.test(host);
    return method === 'GET' || method === 'DELETE' || isKnownHost ? true : undefined;
  }
}

/** @param {Request} request @returns {Operation | undefined} */
function operationOf({method, bucket, key, query, headers}) {
  /** @type {Record<string, Operation | undefined>} */
  const ofUploads = !key ? {GET: 'ListMultipartUploads'} : query.has('uploads') ? {POST: 'CreateMultipartUpload'}
    : {GET: 'ListParts', PUT: 'UploadPart', POST: 'CompleteMultipartUpload', DELETE: 'AbortMultipartUpload'};
  /** @type {Record<string, Operation | undefined>} */
  const byMethod = query.has('uploads') || query.has('uploadId') ? ofUploads : key
    ? {GET: 'GetObject', HEAD: 'GetObject', PUT: 'x-amz-copy-source' in headers ? 'CopyObject' : 'PutObject', DELETE: 'DeleteObject'}
    : query.has('location') ? {GET: 'GetBucketLocation'}
    : {GET: query.has('versioning') ? 'GetBucketVersioning' : query.has('versions') ? 'ListObjectVersions' : 'ListObjects',
       PUT: query.has('versioning') ? 'PutBucketVersioning' : 'CreateBucket',
       POST: query.has('delete') ? 'DeleteObjects' : undefined, HEAD: 'HeadBucket'};
  return bucket ? byMethod[method] : undefined;
}

/** The part of a request that is not implemented, in words. @param {Request} request @param {Operation | undefined} operation */
function unimplemented({method, bucket, key, query, headers, body}, operation) {
  if (!bucket) return `${method} without a clear bucket (give it your endpoint as an option)`;
  const [parameters, allowed] = operation ? OPERATIONS[operation] : ['', ''];
  const parameter = [...query].find(([name, value]) => !isIn(`${parameters}|${ANY_PARAMETER}`, name) && !(name === 'delimiter' && !value));
  if (parameter) return `${method} ?${parameter[0]}`;
  if (!operation) return `${method} of ${key ? 'an object' : 'a bucket'}`;
  if (operation === 'CreateBucket' && body.length > 0 && !body.includes('<CreateBucketConfiguration')) {
    return 'PUT of an object whose URL has no bucket';
  }
  const header = Object.keys(headers).sort().find((name) => MEANINGFUL_HEADER.test(name) && (!isIn(`${allowed}|${ANY_HEADER}`, name) ||
    (name.endsWith('modified-since') && !HTTP_DATE.test(headers[name])) ||
    (name === 'if-none-match' && (method === 'PUT' || method === 'POST') && headers[name].replaceAll('"', '') !== '*') ||
    (name === 'x-amz-storage-class' && isIn('GLACIER|DEEP_ARCHIVE', headers[name]))));
  if (header) return `${method} with this ${header} header`;
  const element = operation === 'DeleteObjects' && /<(LastModifiedTime|Size)>/.exec(body.toString())?.[1];
  return element ? `${method} ?delete with ${element}` : undefined;
}

/** A reflected CRC of 32 or 64 bits. @param {bigint} polynomial @param {number} size in bytes @returns {(body: Buffer) => Buffer} */
function crc(polynomial, size) {
  const lows = new Int32Array(256), highs = new Int32Array(256);
  for (let byte = 0; byte < 256; ++byte) {
    let entry = BigInt(byte);
    for (let bit = 0; bit < 8; ++bit) entry = (entry >> 1n) ^ (entry & 1n ? polynomial : 0n);
    [lows[byte], highs[byte]] = [Number(entry & 0xffffffffn), Number(entry >> 32n)];
  }
  return (body) => {
    let low = -1, high = size === 8 ? -1 : 0;
    for (const byte of body) {
      const at = (low ^ byte) & 255;
      low = ((low >>> 8) | (high << 24)) ^ lows[at];
      high = (high >>> 8) ^ highs[at];
    }
    const digest = Buffer.alloc(8);
    digest.writeInt32BE(~high, 0);
    digest.writeInt32BE(~low, 4);
    return digest.subarray(8 - size);
  };
}

/** @param {string} name @returns {(body: Buffer) => Buffer} */
const hash = (name) => (body) => createHash(name).update(body).digest();

/** @type {Record<string, (body: Buffer) => Buffer>} by header */
const DIGESTS = {
  'content-md5': hash('md5'),
  'x-amz-checksum-crc32': crc(0xedb88320n, 4),
  'x-amz-checksum-crc32c': crc(0x82f63b78n, 4),
  'x-amz-checksum-crc64nvme': crc(0x9a6c9329ac4bc9b5n, 8),
  'x-amz-checksum-sha1': hash('sha1'),
  'x-amz-checksum-sha256': hash('sha256'),
};

/** The code of the error 400 for a request that exceeds a limit or has a wrong checksum. @param {Request} request */
function invalid({method, key, query, headers, body}) {
  if (Buffer.byteLength(key) > KEY_BYTES_MAX) return 'KeyTooLongError';
  if (['max-keys', 'max-parts', 'max-uploads', 'part-number-marker'].some((name) => !/^\d+$/.test(query.get(name) ?? '0'))) return 'InvalidArgument';
  const part = query.get('partNumber') ?? '';
  if (method === 'PUT' && query.has('uploadId') && !(/^\d+$/.test(part) && Number(part) >= 1 && Number(part) <= PARTS_MAX)) return 'InvalidArgument';
  if (method !== 'PUT' && method !== 'POST') return undefined;
  const metadata = Object.entries(headers).map(([name, value]) => (name.startsWith('x-amz-meta-') ? name.slice('x-amz-meta-'.length) + value : ''));
  if (Buffer.byteLength(metadata.join('')) > METADATA_BYTES_MAX) return 'MetadataTooLarge';
  if ((headers['x-amz-decoded-content-length'] ?? String(body.length)) !== String(body.length)) return 'IncompleteBody';
  const signed = headers['x-amz-content-sha256'] ?? '';
  if (/^[\da-f]{64}$/.test(signed) && signed !== hash('sha256')(body).toString('hex')) return 'XAmzContentSHA256Mismatch';
  if ('content-md5' in headers && !/^[A-Za-z\d+/]{22}==$/.test(headers['content-md5'])) return 'InvalidDigest';
  // When an upload is completed, the other checksums are those of the object.
  const ofBody = (/** @type {string[]} */ [name]) => name === 'content-md5' || method !== 'POST' || !query.has('uploadId');
  return hasWrongDigest(Object.fromEntries(Object.entries(headers).filter(ofBody)), body) ? 'BadDigest' : undefined;
}

/** @param {Record<string, string>} headers @param {Buffer} body */
function hasWrongDigest(headers, body) {
  return Object.keys(DIGESTS).some((name) => name in headers && headers[name] !== DIGESTS[name](body).toString('base64'));
}

module.exports = {Addresses, parsed, operationOf, unimplemented, invalid, hasWrongDigest};
