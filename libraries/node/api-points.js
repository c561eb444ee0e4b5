// `buggify` and `sometimes`, as docs/spec/table-protocol.md#points defines them. The harness decides which visits are true.
'use strict';

/** @typedef {{number: number, skip: number, node: number | null}} Armed */
/** @typedef {{told: number, armed: Armed[]}} Point `told` has a bit for each kind of row that this run has had */
/** @typedef {{current: {id: number}, noteFired(number: number): void}} Nodes */

class Points {
  /** @type {Map<string, Point>} */
  #named = new Map();
  /** @type {unknown[][]} */
  #rows = [];
  /** @type {Nodes | undefined} of this run */
  network;

  /** @param {string} name */
  #point(name) {
    let point = this.#named.get(name);
    if (point) return point;
    if (typeof name !== 'string') throw new TypeError('buggify and sometimes need a name as their first argument');
    this.#named.set(name, (point = {told: 0, armed: []}));
    return point;
  }

  /** @param {Point} point @param {string} kind @param {string} name @param {boolean} isTrue */
  #tell(point, kind, name, isTrue) {
    const bit = (kind === 'buggify' ? 4 : 1) << Number(isTrue);
    if (!(point.told & bit)) this.#rows.push([kind, name, isTrue]);
    point.told |= bit;
    return isTrue;
  }

  /** @param {Point} point */
  #fires(point) {
    const [first] = point.armed.filter((one) => (one.node === null || one.node === this.network?.current.id) && --one.skip < 0);
    if (!first) return false;
    point.armed = point.armed.filter((one) => one.skip >= 0);
    if (this.network) this.network.noteFired(first.number);
    else this.#rows.push(['fired', first.number]);
    return true;
  }

  /** @param {string} name */
  buggify(name) {
    const point = this.#point(name);
    return this.#tell(point, 'buggify', name, point.armed.length > 0 && this.#fires(point));
  }

  /** @param {string} name @param {unknown} condition */
  sometimes(name, condition) {
    if (typeof condition === 'function' || condition instanceof Promise) throw new TypeError('sometimes needs a condition, not a function or a promise');
    this.#tell(this.#point(name), 'sometimes', name, Boolean(condition));
  }

  /** @param {any[]} orders */
  apply(orders = []) {
    for (const order of orders) {
      if (Array.isArray(order)) this.#point(order[1]).armed.push({number: order[0], skip: order[2], node: order[3]});
      else for (const point of this.#named.values()) point.armed = [];
    }
  }

  endRun() {
    this.apply(['disarm']);
    this.network = undefined;
  }

  beginRun() {
    this.#named.clear();
    this.#rows = this.#rows.filter(([kind]) => kind !== 'fired');
  }

  takeRows() {
    return this.#rows.length > 0 ? this.#rows.splice(0) : undefined;
  }
}

module.exports = {points: new Points()};
