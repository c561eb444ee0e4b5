// The Request and Response of fetch, for SimulatedS3. Their streams cost more than the rest of a storage call, so a plain request
// goes without them, and a response gets its stream only if it is asked for.
'use strict';

/** @typedef {{method: string, url: string, headers: Record<string, string>, body?: Buffer, signal?: unknown}} FetchRequest */

const METHODS = ['GET', 'HEAD', 'PUT', 'POST', 'DELETE'];
const PLAIN_MEMBERS = ['method', 'headers', 'body', 'signal'];
const decoder = new TextDecoder();

/** What `new Request` makes of the arguments of fetch, if they need no stream. @param {unknown} input @param {any} init @returns {FetchRequest | undefined} */
function plainRequest(input, init) {
  const {method = 'GET', headers: given, body, signal} = init ?? {};
  const isText = typeof body === 'string', hasBody = body !== undefined && body !== null;
  if ((typeof input !== 'string' && !(input instanceof URL)) || !METHODS.includes(method)) return undefined;
  if (hasBody && (!(isText || body instanceof Uint8Array) || method === 'GET' || method === 'HEAD')) return undefined;
  if (Object.keys(init ?? {}).some((name) => !PLAIN_MEMBERS.includes(name))) return undefined;
  const url = new URL(input);
  if (url.username || url.password) return undefined;
  const headers = given === undefined ? {} : Object.fromEntries(new (Reflect.get(globalThis, 'Headers'))(given));
  if (isText) headers['content-type'] ??= 'text/plain;charset=UTF-8';
  return {method, url: url.href, headers, body: hasBody ? Buffer.from(body) : undefined, signal};
}

/** A Response whose body is in memory. What it does not implement goes to a real one. */
class WholeResponse {
  #response;
  #isUsed = false;
  /** @type {any} */
  #headers;
  /** @type {any} */
  #real;

  /** @param {import('./simulation').S3Response} response */
  constructor(response) {
    this.#response = response;
  }

  get status() {
    return this.#response.status;
  }

  get ok() {
    return this.status >= 200 && this.status < 300;
  }

  get headers() {
    return (this.#headers ??= new (Reflect.get(globalThis, 'Headers'))(this.#response.headers));
  }

  async text() {
    return this.#canRead() ? decoder.decode(this.#read()) : this.#asReal().text();
  }

  async json() {
    return JSON.parse(await this.text());
  }

  async arrayBuffer() {
    return this.#canRead() ? new Uint8Array(this.#read()).buffer : this.#asReal().arrayBuffer();
  }

  #canRead() {
    return !this.#real && !this.#isUsed;
  }

  #read() {
    this.#isUsed = true;
    return this.#response.body;
  }

  #asReal() {
    if (this.#real) return this.#real;
    const {body, status} = this.#response;
    this.#real = new (Reflect.get(globalThis, 'Response'))(body.length === 0 ? null : new Uint8Array(body), {status, headers: this.headers});
    if (this.#isUsed) this.#real.arrayBuffer();
    return this.#real;
  }

  /** Node.js loads fetch when it is first used, and so does this. */
  static inherit() {
    const own = WholeResponse.prototype, {prototype} = Reflect.get(globalThis, 'Response');
    if (Object.getPrototypeOf(own) === prototype) return;
    for (const name of Reflect.ownKeys(prototype).filter((one) => !Object.hasOwn(own, one))) {
      const {get, value} = Object.getOwnPropertyDescriptor(prototype, name) ?? {};
      if (get) Object.defineProperty(own, name, {get() { return this.#asReal()[name]; }});
      if (typeof value !== 'function') continue;
      Object.defineProperty(own, name, {writable: true, value(/** @type {unknown[]} */ ...given) { return this.#asReal()[name](...given); }});
    }
    Object.setPrototypeOf(own, prototype);
  }
}

/** @param {import('./simulation').S3Response} response */
function wholeResponse(response) {
  WholeResponse.inherit();
  return new WholeResponse(response);
}

module.exports = {plainRequest, wholeResponse};
