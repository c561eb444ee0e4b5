// SimulatedS3 of simulation.d.ts.
'use strict';
const {createHash} = require('node:crypto');
const {Readable} = require('node:stream');
const library = require('./causalcheck.js');
const {plainRequest, wholeResponse} = require('./simulation-fetch.js');
const {Addresses, parsed, operationOf, unimplemented, invalid, hasWrongDigest} = require('./simulation-requests.js');
const {throughGates, callSite, shown, warn, drawn, faults} = require('./simulation-steps.js');
const {trueTime} = require('./simulation-world.js');

/** @typedef {import('./simulation').S3Response} Response */
/** @typedef {import('./simulation-requests').Request} Request */
/** @typedef {import('./simulation-requests').Sent} Sent */
/**
 * `number` is that of the request that has begun it, and the highest is the current one. A delete marker has no ETag.
 * The body is empty once only the description is needed.
 * @typedef {{number: number, id: string, time: number, body: Buffer, size: number, etag?: string, headers: Record<string, string>}} Version
 */
/**
 * What has been written to one key. It stays after a delete. `versions` are those that exist, by number. `highest` and `ofNull`, the number
 * of the last version with the id "null", outlast their versions. The others are for stale listings.
 * @typedef {{versions: Version[], highest: number, ofNull: number, lastWrite: number, beforeLastWrite?: Version}} KeyHistory
 */
/**
 * A multipart upload. `object` is what it was completed as, and gets its number and its time.
 * @typedef {{id: string, number: number, time: number, headers: Record<string, string>, parts: Map<number, Part>, isOpen: boolean, object?: Version}} Upload
 */
/** @typedef {{body: Buffer, etag: string, time: number, checksums: Record<string, string>}} Part */
/** @typedef {{versioning?: 'Enabled' | 'Suspended', objects: ByKey<KeyHistory>, uploads: ByKey<Upload[]>}} Bucket */

const ENDPOINT = 'http://s3.simulated.invalid';
const KEPT_HEADERS = /^(x-amz-meta-.*|content-(type|language|disposition|encoding)|cache-control|expires)$/;
const STORAGE_HEADERS = /^x-amz-(storage-class|server-side-encryption.*)$/;
const CHECKSUM_HEADERS = /^x-amz-checksum-(crc|sha)/;
const NO_BYTES = Buffer.alloc(0);
const KEYS_MAX = 1000;  // in a listing, and in one request that deletes many
const PART_BYTES_MIN = 5 << 20;
const PAGE_SIZES = [KEYS_MAX, KEYS_MAX, KEYS_MAX, 1, 2, 2, 3, 7];
const ENTITIES = {amp: '&', lt: '<', gt: '>', quot: '"', apos: "'"};

/** @param {unknown} text */
const escaped = (text) => String(text).replace(/[&<>\r]/g, (c) => ({'&': '&amp;', '<': '&lt;', '>': '&gt;'})[c] ?? '&#13;');
/** @param {string} text */
const unescaped = (text) => text.replace(/&(#x?)?(\w+);/g, (_, mark, name) =>
  (mark ? String.fromCodePoint(parseInt(name, mark === '#x' ? 16 : 10)) : Reflect.get(ENTITIES, name)));
/** An XML element for each member that is defined. @param {Record<string, unknown>} members */
const elements = (members) => Object.entries(members).map(([name, value]) => (value === undefined || value === null ? '' : `<${name}>${escaped(value)}</${name}>`)).join('');
/** @param {string} a @param {string} b */
const inByteOrder = (a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b));
/** @param {string} name @param {string} text */
const element = (name, text) => unescaped(new RegExp(`<${name}>(.*?)</`, 's').exec(text)?.[1] ?? '');
/** @param {Uint8Array | string} bytes */
const md5 = (bytes) => createHash('md5').update(bytes).digest();
const wholeSeconds = () => Math.floor(trueTime() / 1000) * 1000;
/** Whether this run takes the liberty that S3 has. @param {string} name */
const may = (name) => drawn(name, [false, true]);

/** The continuation token for what follows `key`. Those of S3 have characters that a URL has to escape. @param {string} key @param {boolean} isLikeS3 */
const tokenOf = (key, isLikeS3) => (isLikeS3 ? `1+/${Buffer.from(key).toString('base64url')}=` : Buffer.from(key).toString('base64url'));
/** @param {string} token */
const keyOf = (token) => Buffer.from(token.replace(/^1\+\//, ''), 'base64url').toString();

/** @param {number} status @param {Record<string, string>} [headers] @param {Uint8Array} [body] @returns {Response} */
const reply = (status, headers = {}, body = Buffer.alloc(0)) =>
  ({status, headers: {date: new Date(trueTime()).toUTCString(), 'content-length': String(body.length), ...headers}, body});
/** @param {number} status @param {string} root @param {string} content */
const xml = (status, root, content) =>
  reply(status, {'content-type': 'application/xml'}, Buffer.from(`<?xml version="1.0" encoding="UTF-8"?>\n<${root}>${content}</${root}>`));
/** @param {number} status @param {string} code @param {string} [message] */
const failure = (status, code, message = code) => xml(status, 'Error', elements({Code: code, Message: message}));
/** @param {Response} response @param {Record<string, string>} headers @returns {Response} */
const withHeaders = (response, headers) => ({...response, headers: {...response.headers, ...headers}});
/** @param {Response} response of `failure` */
const messageOf = ({body}) => unescaped(/<Message>(.*)<\/Message>/s.exec(Buffer.from(body).toString())?.[1] ?? 'not implemented by SimulatedS3');

/** @param {string} condition @param {Version | undefined} version */
const matches = (condition, version) => version !== undefined &&
  condition.split(',').some((tag) => tag.trim() === '*' || `"${tag.trim().replace(/^W\/|"/g, '')}"` === version.etag);

/** @param {Record<string, string>} headers @param {...RegExp} names */
const picked = (headers, ...names) => Object.fromEntries(Object.entries(headers).filter(([name]) => names.some((one) => one.test(name))));

/**
 * 412 or 304 if a read's conditions are not met. A condition on the ETag overrides its counterpart on the date.
 * @param {Record<string, string>} headers @param {string} prefix of their names @param {Version} version
 */
function statusByConditions(headers, prefix, version) {
  const [match, noneMatch, unmodified, modified] =
    ['match', 'none-match', 'unmodified-since', 'modified-since'].map((name) => headers[`${prefix}if-${name}`]);
  if (match ? !matches(match, version) : unmodified && version.time > Date.parse(unmodified)) return 412;
  return (noneMatch ? matches(noneMatch, version) : modified && version.time <= Date.parse(modified)) ? 304 : 200;
}

/** @param {Record<string, string>} headers */
const checksumElements = (headers) =>
  elements(Object.fromEntries(Object.entries(picked(headers, CHECKSUM_HEADERS)).map(([name, value]) => [`Checksum${name.split('-').at(-1)?.toUpperCase()}`, value])));
/** @param {Request} request */
const isConditionalWrite = ({method, headers}) => method !== 'GET' && method !== 'HEAD' && Boolean(headers['if-match'] || headers['if-none-match']);
/** @param {Version} source @returns {Record<string, string>} */
const originOfCopy = ({id}) => (id === 'null' ? {} : {'x-amz-copy-source-version-id': id});

/** @param {Bucket} bucket @param {Request} request */
const uploadOf = ({uploads}, {key, query}) => uploads.get(key)?.find(({id}) => id === query.get('uploadId'));

/** @param {Upload} upload */
function closeUpload(upload) {
  upload.isOpen = false;
  upload.parts.clear();
}

/** @param {Upload} upload */
function checksumType({headers}) {
  const algorithm = headers['x-amz-checksum-algorithm']?.toUpperCase();
  return headers['x-amz-checksum-type'] ?? (algorithm && (algorithm === 'CRC64NVME' ? 'FULL_OBJECT' : 'COMPOSITE'));
}

/** @param {Upload} upload */
const describedUpload = (upload) => ({StorageClass: upload.headers['x-amz-storage-class'] ?? 'STANDARD',
                                      ChecksumAlgorithm: upload.headers['x-amz-checksum-algorithm'], ChecksumType: checksumType(upload)});

/** How many elements of `list` come before the first that fails `isBefore`. @template T @param {T[]} list @param {(one: T) => boolean} isBefore */
function placeIn(list, isBefore) {
  let low = 0;
  for (let high = list.length; low < high;) {
    const middle = (low + high) >> 1;
    if (isBefore(list[middle])) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The first rows, and the last of them if others follow. @template T @param {Iterable<T>} rows @param {number} size */
function pageOf(rows, size) {
  /** @type {T[]} */
  const page = [];
  for (const row of rows) {
    if (page.length === size) return {page, last: page.at(-1)};
    page.push(row);
  }
  return {page, last: undefined};
}

/** A map that lists its keys in order. @template T */
class ByKey {
  /** @type {Map<string, T>} */
  #values = new Map();
  /** @type {string[]} */
  #keys = [];

  /** @param {string} key */
  get(key) {
    return this.#values.get(key);
  }

  /** @param {string} key @param {T} value */
  set(key, value) {
    if (!this.#values.has(key)) this.#keys.splice(this.#placeOf(key), 0, key);
    this.#values.set(key, value);
    return value;
  }

  /** The keys from `first` on that begin with `prefix`. @param {string} prefix @returns {Generator<[string, T]>} */
  * under(prefix, first = '') {
    for (let i = Math.max(this.#placeOf(prefix), this.#placeOf(first)); this.#keys[i]?.startsWith(prefix); i++) {
      yield [this.#keys[i], /** @type {T} */ (this.#values.get(this.#keys[i]))];
    }
  }

  /** @param {string} key */
  #placeOf(key) {
    return placeIn(this.#keys, (one) => inByteOrder(one, key) < 0);
  }
}

class Buckets {
  /** @type {Map<string, Bucket>} */
  #buckets = new Map();
  #writes = 0;

  /** @param {boolean} versioning @param {number | undefined} pageSize @param {number} minPartSize @param {string} endpoint */
  constructor(versioning, pageSize, minPartSize, endpoint) {
    this.versioning = versioning;
    this.pageSize = pageSize;
    this.minPartSize = minPartSize;
    this.addresses = new Addresses(endpoint, (name, directories) => this.#regroup(name, directories));
  }

  /** @param {Sent} sent @param {boolean} isStale @returns {Response} */
  answer(sent, isStale) {
    const response = this.#route(this.addresses.resolve(sent), isStale);
    return sent.method === 'HEAD' ? {...response, body: Buffer.alloc(0)} : response;
  }

  /** The response to a request that has met a rival. It ends the upload of a conditional completion. @param {Request} request */
  conflicted(request) {
    if (!isConditionalWrite(request)) return failure(409, 'OperationAborted');
    const upload = uploadOf(this.#bucket(request.bucket), request);
    if (upload) closeUpload(upload);
    return failure(409, 'ConditionalRequestConflict');
  }

  /** What was taken for buckets has turned out to be directories of the bucket `name`. @param {string} name @param {Set<string>} directories */
  #regroup(name, directories) {
    for (const kind of /** @type {const} */ (['objects', 'uploads'])) {
      const moved = [...directories].map((directory) => ({directory, kept: [...this.#bucket(directory)[kind].under('')]}));
      for (const directory of directories) Object.assign(this.#bucket(directory), {[kind]: new ByKey()});
      for (const {directory, kept} of moved) {
        for (const [key, all] of kept) this.#bucket(name)[kind].set(`${decodeURIComponent(directory)}/${key}`, /** @type {any} */ (all));
      }
    }
  }

  /** @param {string} name */
  #bucket(name) {
    /** @type {Bucket} */
    const bucket = this.#buckets.get(name) ?? {versioning: this.versioning ? 'Enabled' : undefined, objects: new ByKey(), uploads: new ByKey()};
    this.#buckets.set(name, bucket);
    return bucket;
  }

  /** @param {Request} request @param {boolean} isStale @returns {Response} */
  #route(request, isStale) {
    const {key, query, headers, body} = request;
    const operation = operationOf(request), missing = unimplemented(request, operation);
    if (missing || !operation) {
      warn(`SimulatedS3 does not implement ${missing}, and answers 501. That may cause a failure which S3 would not`);
      return failure(501, 'NotImplemented', `SimulatedS3 does not implement ${missing}`);
    }
    const code = invalid(request), bucket = this.#bucket(request.bucket);
    if (code) return failure(400, code);
    const upload = uploadOf(bucket, request);
    /** @param {(open: Upload) => Response} answer */
    const ofUpload = (answer) => () => (upload?.isOpen ? answer(upload) : failure(404, 'NoSuchUpload'));
    return {
      GetObject: () => this.#get(bucket, request),
      PutObject: () => this.#put(bucket, request),
      CopyObject: () => this.#put(bucket, request),
      DeleteObject: () => this.#delete(bucket, key, query.get('versionId'), headers['if-match']),
      DeleteObjects: () => this.#deleteMany(bucket, body.toString()),
      CreateBucket: () => reply(200, {location: `/${request.bucket}`}),
      HeadBucket: () => reply(200, {'x-amz-bucket-region': 'us-east-1'}),
      GetBucketLocation: () => xml(200, 'LocationConstraint', ''),  // which stands for us-east-1
      GetBucketVersioning: () => xml(200, 'VersioningConfiguration', elements({Status: bucket.versioning})),
      PutBucketVersioning: () => {
        bucket.versioning = body.includes('<Status>Enabled') ? 'Enabled' : 'Suspended';
        return reply(200);
      },
      ListObjects: () => this.#list(bucket, request, isStale),
      ListObjectVersions: () => this.#listVersions(bucket, request),
      CreateMultipartUpload: () => this.#createUpload(bucket, request),
      UploadPart: ofUpload((open) => this.#uploadPart(open, request)),
      CompleteMultipartUpload: upload?.object && may('completes again') ? () => Buckets.#completed(upload, request)
        : ofUpload((open) => this.#complete(bucket, open, request)),
      AbortMultipartUpload: ofUpload((open) => {
        closeUpload(open);
        return reply(204);
      }),
      ListParts: ofUpload((open) => this.#listParts(open, request)),
      ListMultipartUploads: () => this.#listUploads(bucket, request),
    }[operation]();
  }

  /** The newest version, or the one with this id. @param {Bucket} bucket @param {string} key @param {string | null} [id] */
  #version(bucket, key, id = null) {
    return bucket.objects.get(key)?.versions.findLast((version) => id === null || version.id === id);
  }

  /** One that begins now. Without a body it is a delete marker. @param {Buffer | undefined} body @param {Record<string, string>} headers @returns {Version} */
  #newVersion(body, headers) {
    const etag = body && `"${md5(body).toString('hex')}"`;
    return {number: ++this.#writes, id: 'null', time: wholeSeconds(), body: body ?? NO_BYTES, size: body?.length ?? 0, etag, headers};
  }

  /** @param {Bucket} bucket @param {string} key @param {Version} version */
  #add(bucket, key, version) {
    const history = bucket.objects.get(key) ?? bucket.objects.set(key, {versions: [], highest: 0, ofNull: 0, lastWrite: 0});
    const current = history.versions.at(-1);
    history.lastWrite = this.#writes;
    history.beforeLastWrite = current && {...current, body: NO_BYTES};
    history.highest = Math.max(history.highest, version.number);
    if (bucket.versioning === 'Enabled') {
      version.id = `v${String(version.number).padStart(8, '0')}`;
    } else {
      history.ofNull = version.number;
      history.versions = history.versions.filter(({id}) => id !== 'null');
    }
    if (version.etag || bucket.versioning) history.versions.splice(placeIn(history.versions, ({number}) => number < version.number), 0, version);
    return version;
  }

  /** @param {Version} version @returns {Record<string, string>} */
  static #identity({id, etag}) {
    return {...(etag && {etag}), ...(id !== 'null' && {'x-amz-version-id': id})};
  }

  /** @param {Bucket} bucket @param {Request} request */
  #get(bucket, {key, query, headers}) {
    const version = this.#version(bucket, key, query.get('versionId'));
    const isById = query.has('versionId');
    if (!version) return failure(404, isById ? 'NoSuchVersion' : 'NoSuchKey');
    if (!version.etag) {
      const response = isById ? failure(405, 'MethodNotAllowed') : failure(404, 'NoSuchKey');
      const modified = isById && {'last-modified': new Date(version.time).toUTCString()};
      return {...response, headers: {...response.headers, ...Buckets.#identity(version), ...modified, 'x-amz-delete-marker': 'true'}};
    }
    const status = statusByConditions(headers, '', version);
    if (status === 412) return failure(412, 'PreconditionFailed');
    const told = {...Buckets.#identity(version), 'last-modified': new Date(version.time).toUTCString()};
    if (status === 304) return reply(304, told);
    const asked = [...query].flatMap(([name, value]) => (name.startsWith('response-') ? [[name.slice('response-'.length), value]] : []));
    const all = {'content-type': 'binary/octet-stream', 'accept-ranges': 'bytes', ...picked(version.headers, KEPT_HEADERS, STORAGE_HEADERS),
                 ...told, ...Object.fromEntries(asked)};
    const [, from, to] = /^bytes=(\d*)-(\d*)$/.exec(headers.range ?? '') ?? [];
    // S3 ignores a range that is reversed, like one that it cannot read.
    if (from ? to && Number(to) < Number(from) : !to) {
      const checksums = headers['x-amz-checksum-mode'] === 'ENABLED' ? picked(version.headers, CHECKSUM_HEADERS) : {};
      return reply(200, {...all, ...checksums}, Buffer.from(version.body));
    }
    const size = version.body.length;
    const first = from ? Number(from) : Math.max(0, size - Number(to)), last = from && to ? Math.min(Number(to), size - 1) : size - 1;
    if (first > last) return failure(416, 'InvalidRange');
    return reply(206, {...all, 'content-range': `bytes ${first}-${last}/${size}`}, Buffer.from(version.body.subarray(first, last + 1)));
  }

  /** The error if a write's If-Match is not met. @param {string | undefined} condition @param {Version | undefined} current */
  static #unmet(condition, current) {
    if (condition && !current?.etag) return failure(404, 'NoSuchKey');
    return condition && !matches(condition, current) ? failure(412, 'PreconditionFailed') : undefined;
  }

  /** The error if the conditions for a new object are not met. @param {Bucket} bucket @param {string} key @param {Record<string, string>} headers */
  #refusal(bucket, key, headers) {
    const current = this.#version(bucket, key);
    return headers['if-none-match'] && current?.etag ? failure(412, 'PreconditionFailed') : Buckets.#unmet(headers['if-match'], current);
  }

  /** @param {Bucket} bucket @param {Request} request */
  #put(bucket, {key, headers, body}) {
    const unmet = this.#refusal(bucket, key, headers);
    if (unmet) return unmet;
    if ('x-amz-copy-source' in headers) return this.#copy(bucket, key, headers);
    const version = this.#add(bucket, key, this.#newVersion(body, picked(headers, KEPT_HEADERS, STORAGE_HEADERS, CHECKSUM_HEADERS)));
    return reply(200, {...Buckets.#identity(version), ...picked(headers, CHECKSUM_HEADERS)});
  }

  /** What a request copies, and the id by which it names that. @param {Record<string, string>} headers */
  #source(headers) {
    const [place, id = null] = headers['x-amz-copy-source'].replace(/^\//, '').split('?versionId=');
    const [name, ...rest] = decodeURIComponent(place).split('/');
    return {source: this.#version(this.#bucket(name), rest.join('/'), id), id};
  }

  /** @param {Bucket} bucket @param {string} key @param {Record<string, string>} headers */
  #copy(bucket, key, headers) {
    const {source, id} = this.#source(headers);
    if (!source?.etag) return failure(404, 'NoSuchKey');
    if (statusByConditions(headers, 'x-amz-copy-source-', source) !== 200) return failure(412, 'PreconditionFailed');
    const replaces = headers['x-amz-metadata-directive'] === 'REPLACE', storage = picked(headers, STORAGE_HEADERS);
    const changesNothing = source === this.#version(bucket, key) && id === null && !replaces && Object.keys(storage).length === 0;
    if (changesNothing) return failure(400, 'InvalidRequest');
    const kept = {...picked(replaces ? headers : source.headers, KEPT_HEADERS), ...picked(source.headers, CHECKSUM_HEADERS), ...storage};
    const copy = this.#add(bucket, key, this.#newVersion(source.body, kept));
    const content = elements({ETag: copy.etag, LastModified: new Date(copy.time).toISOString()}) + checksumElements(kept);
    return withHeaders(xml(200, 'CopyObjectResult', content), {...Buckets.#identity(copy), ...originOfCopy(source)});
  }

  /** @param {Bucket} bucket @param {string} key @param {string | null} id @param {string | undefined} condition */
  #delete(bucket, key, id, condition) {
    const version = this.#version(bucket, key, id), history = bucket.objects.get(key);
    const unmet = Buckets.#unmet(condition, version);
    if (unmet) return unmet;
    const ofMarker = (/** @type {Version} */ marker) => reply(204, {'x-amz-version-id': marker.id, 'x-amz-delete-marker': 'true'});
    if (id === null) {
      const marker = this.#add(bucket, key, this.#newVersion(undefined, {}));
      return bucket.versioning ? ofMarker(marker) : reply(204);
    }
    if (history) history.versions = history.versions.filter((one) => one !== version);
    return version && !version.etag ? ofMarker(version) : reply(204, {'x-amz-version-id': id});
  }

  /** @param {Bucket} bucket @param {string} body */
  #deleteMany(bucket, body) {
    const objects = [...body.matchAll(/<Object>(.*?)<\/Object>/gs)];
    if (objects.length === 0 || objects.length > KEYS_MAX) return failure(400, 'MalformedXML');
    const results = objects.map(([, object]) => {
      const [key, id, etag] = ['Key', 'VersionId', 'ETag'].map((name) => new RegExp(`<${name}>(.*?)</`, 's').exec(object)?.[1])
        .map((text) => text && unescaped(text));
      const {status, headers} = this.#delete(bucket, key ?? '', id ?? null, etag);
      const code = status === 404 ? 'NoSuchKey' : 'PreconditionFailed';
      if (status !== 204) return `<Error>${elements({Key: key, VersionId: id, Code: code, Message: code})}</Error>`;
      const marker = headers['x-amz-delete-marker'] && {DeleteMarker: true, DeleteMarkerVersionId: headers['x-amz-version-id']};
      return body.includes('<Quiet>true') ? '' : `<Deleted>${elements({Key: key, VersionId: id, ...marker})}</Deleted>`;
    });
    return xml(200, 'DeleteResult', (may('deletes reversed') ? results.reverse() : results).join(''));
  }

  /** @param {Bucket} bucket @param {Request} request */
  #createUpload(bucket, {bucket: name, key, headers}) {
    const earlier = bucket.uploads.get(key) ?? [];
    const id = `u${String(earlier.length + 1).padStart(8, '0')}${md5(key).toString('hex', 0, 4)}`;
    const upload = {id, number: ++this.#writes, time: wholeSeconds(), headers, parts: new Map(), isOpen: true};
    bucket.uploads.set(key, [...earlier, upload]);
    const algorithm = headers['x-amz-checksum-algorithm'];
    return withHeaders(xml(200, 'InitiateMultipartUploadResult', elements({Bucket: name, Key: key, UploadId: id})),
                       algorithm ? {'x-amz-checksum-algorithm': algorithm, 'x-amz-checksum-type': checksumType(upload)} : {});
  }

  /** A part replaces an earlier one with its number. @param {Upload} upload @param {Request} request */
  #uploadPart(upload, {query, headers, body: sent}) {
    let body = sent, origin = {};
    const copies = 'x-amz-copy-source' in headers;
    if (copies) {
      const {source} = this.#source(headers);
      if (!source?.etag) return failure(404, 'NoSuchKey');
      if (statusByConditions(headers, 'x-amz-copy-source-', source) !== 200) return failure(412, 'PreconditionFailed');
      const range = headers['x-amz-copy-source-range'], [first, last] = /^bytes=(\d+)-(\d+)$/.exec(range ?? '')?.slice(1).map(Number) ?? [];
      if (range && !(first <= last && last < source.body.length)) return failure(400, 'InvalidArgument');
      body = range ? source.body.subarray(first, last + 1) : source.body;
      origin = originOfCopy(source);
    }
    const etag = `"${md5(body).toString('hex')}"`, time = wholeSeconds(), checksums = picked(headers, CHECKSUM_HEADERS);
    upload.parts.set(Number(query.get('partNumber')), {body, etag, time, checksums});
    if (copies) return withHeaders(xml(200, 'CopyPartResult', elements({ETag: etag, LastModified: new Date(time).toISOString()})), origin);
    return reply(200, {etag, ...checksums});
  }

  /** A refused request leaves the upload open. @param {Bucket} bucket @param {Upload} upload @param {Request} request */
  #complete(bucket, upload, request) {
    const {key, headers} = request;
    const named = [...request.body.toString().matchAll(/<Part>(.*?)<\/Part>/gs)]
      .map(([, part]) => ({number: element('PartNumber', part).trim(), etag: element('ETag', part).trim().replaceAll('"', '')}));
    if (named.length === 0 || named.some(({number}) => !/^\d+$/.test(number))) return failure(400, 'MalformedXML');
    if (named.some(({number}, i) => i > 0 && Number(number) <= Number(named[i - 1].number))) return failure(400, 'InvalidPartOrder');
    const parts = named.flatMap(({number, etag}) => {
      const part = upload.parts.get(Number(number));
      return part?.etag === `"${etag}"` ? [part.body] : [];
    });
    if (parts.length < named.length) return failure(400, 'InvalidPart');
    if (parts.slice(0, -1).some((part) => part.length < this.minPartSize)) return failure(400, 'EntityTooSmall');
    const body = Buffer.concat(parts);
    if ((headers['x-amz-mp-object-size'] ?? String(body.length)) !== String(body.length)) return failure(400, 'InvalidRequest');
    const checksums = (headers['x-amz-checksum-type'] ?? checksumType(upload)) === 'FULL_OBJECT' ? picked(headers, CHECKSUM_HEADERS) : {};
    if (hasWrongDigest(checksums, body)) return failure(400, 'BadDigest');
    const unmet = this.#refusal(bucket, key, headers);
    if (unmet) return unmet;
    const made = this.#newVersion(body, {...picked(upload.headers, KEPT_HEADERS, STORAGE_HEADERS), ...checksums});
    made.etag = `"${md5(Buffer.concat(parts.map(md5))).toString('hex')}-${parts.length}"`;
    this.#addUploaded(bucket, upload, request, made);
    upload.object = {...made, body: NO_BYTES};
    closeUpload(upload);
    return Buckets.#completed(upload, request);
  }

  /**
   * An object dates from the start of its upload, so a write that has begun since then may stay the current one. But a condition that is met has been
   * checked against that write.
   * @param {Bucket} bucket @param {Upload} upload @param {Request} request @param {Version} made
   */
  #addUploaded(bucket, upload, request, made) {
    made.time = upload.time;
    const isOvertaken = (bucket.objects.get(request.key)?.highest ?? 0) > upload.number, hasVersions = bucket.versioning === 'Enabled';
    const loses = isOvertaken && !isConditionalWrite(request) && (hasVersions || may('uploads overtaken'));
    if (loses || !isOvertaken) made.number = upload.number;
    if (!loses || hasVersions) this.#add(bucket, request.key, made);
  }

  /** @param {Upload} upload @param {Request} request */
  static #completed(upload, {host, path, bucket, key}) {
    const object = /** @type {Version} */ (upload.object);
    const content = elements({Location: `http://${host}/${path}`, Bucket: bucket, Key: key, ETag: object.etag}) +
      checksumElements(object.headers) + elements({ChecksumType: checksumType(upload)});
    return withHeaders(xml(200, 'CompleteMultipartUploadResult', content), Buckets.#identity(object));
  }

  /** @param {Upload} upload @param {Request} request */
  #listParts(upload, {bucket, key, query}) {
    const after = Number(query.get('part-number-marker') ?? 0), rows = [...upload.parts].filter(([number]) => number > after).sort(([a], [b]) => a - b);
    const {page, last} = pageOf(rows, this.#limit(query.get('max-parts'), String(after)));
    return xml(200, 'ListPartsResult',
      elements({Bucket: bucket, Key: key, UploadId: upload.id, ...describedUpload(upload), PartNumberMarker: after, NextPartNumberMarker: page.at(-1)?.[0],
                MaxParts: query.get('max-parts') ?? KEYS_MAX, IsTruncated: last !== undefined}) +
      page.map(([number, {time, etag, body, checksums}]) =>
        `<Part>${elements({PartNumber: number, LastModified: new Date(time).toISOString(), ETag: etag, Size: body.length})}${checksumElements(checksums)}</Part>`).join(''));
  }

  /** @param {Bucket} bucket @param {Request} request */
  #listUploads(bucket, {bucket: name, query}) {
    const {prefix, coded} = Buckets.#listing(query);
    const after = query.get('key-marker') ?? '', marker = query.get('upload-id-marker') ?? '';
    const rows = bucket.uploads.under(prefix, after).flatMap(([key, uploads]) =>
      uploads.filter(({id, isOpen}) => isOpen && (key !== after || (marker && id > marker))).map((upload) => ({key, upload})));
    const {page, last} = pageOf(rows, this.#limit(query.get('max-uploads'), after));
    return xml(200, 'ListMultipartUploadsResult',
      elements({Bucket: name, Prefix: coded(prefix), KeyMarker: coded(after), UploadIdMarker: marker, MaxUploads: query.get('max-uploads') ?? KEYS_MAX,
                EncodingType: query.get('encoding-type'), IsTruncated: last !== undefined, NextKeyMarker: coded(last?.key), NextUploadIdMarker: last?.upload.id}) +
      page.map(({key, upload}) =>
        `<Upload>${elements({Key: coded(key), UploadId: upload.id, Initiated: new Date(upload.time).toISOString(), ...describedUpload(upload)})}</Upload>`).join(''));
  }

  /** Listings do not vary if their page size was given. @param {string} name */
  #mayInListing(name) {
    return this.pageSize === undefined && may(name);
  }

  /** How many entries the page gets that follows `after`. @param {string | null} asked @param {string} after */
  #limit(asked, after) {
    const size = this.pageSize ?? drawn('page size', PAGE_SIZES);
    const isUneven = size < KEYS_MAX && this.#mayInListing('uneven pages');
    return Math.min(Number(asked ?? KEYS_MAX), KEYS_MAX, isUneven ? drawn(`page after ${after}`, [size, 1, size + 1]) : size);
  }

  /** What the listings of a bucket begin with. @param {URLSearchParams} query */
  static #listing(query) {
    const prefix = query.get('prefix') ?? '', encodes = query.get('encoding-type') === 'url';
    return {
      prefix,
      coded: (/** @type {string | undefined} */ text) => (encodes && text ? encodeURIComponent(text).replaceAll('%2F', '/') : text),
      head: {MaxKeys: query.get('max-keys') ?? 1000, EncodingType: query.get('encoding-type')},
    };
  }

  /** @param {Version} version */
  static #described({time, etag, size, headers}) {
    return {LastModified: new Date(time).toISOString(), ETag: etag, Size: etag && size, StorageClass: etag && (headers['x-amz-storage-class'] ?? 'STANDARD')};
  }

  /** A stale listing lacks the last write under its prefix. @param {Bucket} bucket @param {Request} request @param {boolean} isStale */
  #list(bucket, {query, bucket: name}, isStale) {
    const {prefix, coded, head} = Buckets.#listing(query);
    const delimiter = query.get('delimiter') ?? '', token = query.get('continuation-token');
    const hasOddTokens = this.#mayInListing('tokens');
    if (token && hasOddTokens && token !== tokenOf(keyOf(token), true)) return failure(400, 'InvalidArgument');
    const after = token ? keyOf(token) : query.get('start-after') ?? query.get('marker') ?? '';
    const unseen = isStale ? bucket.objects.under(prefix).reduce((most, [, {lastWrite}]) => Math.max(most, lastWrite), 0) : 0;
    /** @type {string | undefined} the last such key before the first row */
    let deleted;
    /** A common prefix has no version. @returns {Generator<[string, Version | undefined]>} */
    function* rows() {
      let previous = after;
      for (const [key, history] of bucket.objects.under(prefix, after)) {
        const version = history.lastWrite === unseen ? history.beforeLastWrite : history.versions.at(-1);
        const cut = delimiter ? key.indexOf(delimiter, prefix.length) : -1;
        const row = cut < 0 ? key : key.slice(0, cut + delimiter.length);
        if (inByteOrder(row, previous) <= 0) continue;
        if (version?.etag) yield [previous = row, cut < 0 ? version : undefined];
        else if (previous === after && cut < 0) deleted = key;
      }
    }
    const whole = pageOf(rows(), this.#limit(query.get('max-keys'), after)), hasTokens = query.get('list-type') === '2';
    // S3 may spend a whole page on keys that were deleted.
    const skipped = hasTokens && whole.page.length > 0 && this.#mayInListing('empty pages') ? deleted : undefined;
    const page = skipped ? [] : whole.page, last = skipped ?? whole.last?.[0];
    const next = hasTokens ? {KeyCount: page.length, ContinuationToken: token, NextContinuationToken: last && tokenOf(last, hasOddTokens),
                              StartAfter: coded(query.get('start-after') ?? undefined)}
      : {Marker: coded(after), NextMarker: delimiter || !this.#mayInListing('no next marker') ? coded(last) : undefined};
    return xml(200, 'ListBucketResult',
      elements({Name: name, Prefix: coded(prefix), Delimiter: coded(delimiter || undefined), ...head, IsTruncated: last !== undefined, ...next}) +
      page.map(([key, version]) => (version ? `<Contents>${elements({Key: coded(key), ...Buckets.#described(version)})}</Contents>` : '')).join('') +
      page.map(([key, version]) => (version ? '' : `<CommonPrefixes>${elements({Prefix: coded(key)})}</CommonPrefixes>`)).join(''));
  }

  /** @param {Bucket} bucket @param {Request} request */
  #listVersions(bucket, {query, bucket: name}) {
    const {prefix, coded, head} = Buckets.#listing(query);
    const after = query.get('key-marker') ?? '', marker = query.get('version-id-marker') ?? '';
    function* rows() {
      for (const [key, {versions, ofNull}] of bucket.objects.under(prefix, after)) {
        // The version that the marker names may have been deleted since.
        const below = key !== after ? Infinity : marker === 'null' ? ofNull : Number(marker.slice(1));
        for (let i = placeIn(versions, ({number}) => number < below); i-- > 0;) yield {key, version: versions[i], isLatest: i === versions.length - 1};
      }
    }
    const {page, last} = pageOf(rows(), this.#limit(query.get('max-keys'), after));
    return xml(200, 'ListVersionsResult',
      elements({Name: name, Prefix: coded(prefix), KeyMarker: coded(after), VersionIdMarker: marker, ...head, IsTruncated: last !== undefined,
                NextKeyMarker: coded(last?.key), NextVersionIdMarker: last?.version.id}) +
      page.map(({key, version, isLatest}) => {
        const tag = version.etag ? 'Version' : 'DeleteMarker';
        return `<${tag}>${elements({Key: coded(key), VersionId: version.id, IsLatest: isLatest, ...Buckets.#described(version)})}</${tag}>`;
      }).join(''));
  }
}

/** @param {string} fault */
function socketError(fault) {
  const code = fault === 'refuse' ? 'ECONNREFUSED' : fault === 'reset' || fault === 'truncate' ? 'ECONNRESET' : 'ETIMEDOUT';
  return Object.assign(new Error(`${code} (injected: ${fault})`), {code});
}

/** An aborted request may still take effect. @template T @param {() => Promise<T>} send @param {any} signal @returns {Promise<T>} */
function abortable(send, signal) {
  if (!signal) return send();
  const reason = () => signal.reason ?? Object.assign(new Error('Request aborted'), {name: 'AbortError'});
  if (signal.aborted) return Promise.reject(reason());
  return new Promise((resolve, reject) => {
    const abort = () => reject(reason());
    signal.addEventListener?.('abort', abort, {once: true});
    send().then(resolve, reject).finally(() => signal.removeEventListener?.('abort', abort));
  });
}

/** @param {Response & {isCut?: boolean}} response @param {() => unknown} error */
async function* bodyOf({body, isCut}, error) {
  yield isCut ? body.subarray(0, body.length >> 1) : body;
  if (isCut) throw error();
}

class SimulatedS3 {
  #buckets;

  /** @param {{versioning?: boolean, pageSize?: number, minPartSize?: number, endpoint?: string}} options */
  constructor(options = {}) {
    Reflect.get(library, '_checkOptions')('SimulatedS3', options, ['versioning', 'pageSize', 'minPartSize', 'endpoint'], warn);
    const {versioning = false, pageSize, minPartSize = PART_BYTES_MIN, endpoint = ENDPOINT} = options;
    this.endpoint = endpoint;
    this.#buckets = new Buckets(versioning, pageSize, minPartSize, endpoint);
    for (const fault of ['truncate', 'throttle', 'conflict', 'stale-list', 'duplicate', 'pause', 'restart-client']) faults.add(fault);
  }

  /** @param {import('./simulation').S3Request} request */
  respond(request) {
    return this.#buckets.answer(parsed(request), false);
  }

  /**
   * @param {Sent} sent @param {string} where @param {(fault: string) => unknown} error
   * @returns {Promise<Response & {isCut?: boolean}>}
   */
  #send(sent, where, error) {
    const request = this.#buckets.addresses.resolve(sent), {method, key, headers, body} = request;
    const reads = method === 'GET' || method === 'HEAD';
    const conditions = ['if-match', 'if-none-match'].filter((name) => headers[name]);
    const effect = (/** @type {string | undefined} */ fault) => {
      // S3 sends the status of these requests before it has done their work.
      const isLong = 'x-amz-copy-source' in headers || operationOf(request) === 'CompleteMultipartUpload';
      if (fault === 'throttle') return failure(isLong && may('errors with 200') ? 200 : 503, 'SlowDown');
      if (fault === 'conflict') return this.#buckets.conflicted(request);
      if (fault === 'duplicate') this.#buckets.answer(request, false);
      const response = this.#buckets.answer(request, fault === 'stale-list');
      if (fault === '500') return failure(500, 'InternalError');
      if (fault !== 'truncate') return response;
      // The SDK verifies a checksum through a pipe that passes no error on, so the cut would show as a hang.
      const plain = Object.entries(response.headers).filter(([name]) => !CHECKSUM_HEADERS.test(name));
      return {...response, headers: Object.fromEntries(plain), isCut: true};
    };
    const place = `${request.bucket}/${key}`;
    const ofUpload = ['uploads', 'uploadId', 'partNumber'].filter((name) => request.query.has(name))
      .map((name, i) => `${i === 0 ? '?' : '&'}${name}${name === 'uploads' ? '' : `=${request.query.get(name)}`}`);
    const text = `${method} ${place}${key ? ofUpload.join('') : `?${request.query.get('prefix') ?? ''}`}`;
    const brief = (/** @type {Uint8Array} */ bytes) =>
      /causalcheck \w{16} \w{8} \w \S+ \d+ |^v\d+$/.exec(Buffer.from(bytes).toString())?.[0] ?? '';
    return throughGates({
      kind: !reads ? 'write' : key || method === 'HEAD' ? 'read' : 'list',
      key: key && !headers['x-amz-copy-source'] ? place : undefined,
      s3: true, text, where, effect, error,
      detail: () => [text.length > 70 ? `${method} ...${text.slice(-60)}` : text, ...conditions, brief(body)].join(' ').trimEnd(),
      told: (response) => (response.status === 501 ? `501 ${messageOf(response)}`
        : `${response.status} ${key || !reads ? brief(response.body) : shown(keysIn(response.body))}`.trimEnd() + remarkOn(response)),
    });
  }

  fetch = async (/** @type {any} */ input, /** @type {any} */ init) => {
    const {Request, Response, ReadableStream} = /** @type {any} */ (globalThis);
    const where = callSite();
    let sent = plainRequest(input, init);
    if (!sent) {
      const request = input instanceof Request && !init ? input : new Request(input, init);
      const body = request.body ? Buffer.from(await request.arrayBuffer()) : undefined;
      sent = {method: request.method, url: request.url, headers: Object.fromEntries(request.headers), body, signal: init?.signal ?? request.signal};
    }
    const error = (/** @type {string} */ fault) => new TypeError('fetch failed', {cause: socketError(fault)});
    const request = sent, response = await abortable(() => this.#send(parsed(request), where, error), sent.signal);
    if (!response.isCut) return wholeResponse(response);
    if (response.body.length === 0) throw error('truncate');
    const parts = bodyOf(response, () => new TypeError('terminated', {cause: socketError('truncate')}));
    const pull = async (/** @type {any} */ controller) => controller.enqueue((await parts.next()).value);
    return new Response(new ReadableStream({pull}), response);
  };

  requestHandler = {
    handle: async (/** @type {any} */ request, /** @type {any} */ {abortSignal} = {}) => {
      const where = callSite();
      const query = new URLSearchParams(Object.entries(request.query ?? {}).map(([name, value]) => /** @type {[string, string]} */ ([name, String(value ?? '')])));
      const headers = Object.fromEntries(Object.entries(request.headers).map(([name, value]) => [name.toLowerCase(), String(value)]));
      const parts = [];
      for await (const part of request.body?.[Symbol.asyncIterator] ? request.body : [request.body ?? '']) parts.push(Buffer.from(part));
      const sent = {method: request.method, url: `http://${request.hostname}${request.path}?${query}`, headers, body: Buffer.concat(parts)};
      const target = request.path.endsWith('/') ? undefined : 'object';  // the SDK ends the path of a bucket with a slash
      const response = await abortable(() => this.#send(parsed(sent, target), where, socketError), abortSignal);
      // The SDK pipes other bodies without passing errors on, so a cut there would show as a hang.
      if (response.isCut && !(response.headers['accept-ranges'] && response.body.length > 0)) throw socketError('truncate');
      const body = Readable.from(bodyOf(response, () => socketError('truncate')), {objectMode: false});
      return {response: {statusCode: response.status, headers: response.headers, body}};
    },
    updateHttpClientConfig() {},
    httpHandlerConfigs: () => ({}),
  };
}

/** What a client may have overlooked in a response. @param {Response} response */
function remarkOn({status, headers, body}) {
  const text = status === 200 && !headers['accept-ranges'] ? Buffer.from(body).toString() : '';
  return text.includes('<Error><Code>SlowDown') ? ' with an error as its body' : text.includes('<IsTruncated>true') ? ', truncated' : '';
}

/** The last parts of the keys in a listing. @param {Uint8Array} body */
function keysIn(body) {
  return [...Buffer.from(body).toString().matchAll(/<Key>(?:[^<]*\/)?([^<]*)<\/Key>/g)].map(([, key]) => key);
}

module.exports = {SimulatedS3};
