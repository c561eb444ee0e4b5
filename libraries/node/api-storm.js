// Tells when the messages of a simulated network multiply without end.
'use strict';

const STORM = {depth: 8, sends: 10000, events: 1000000, slowSends: 100, slowGrowth: 4, slowDoublings: 5};

class StormWatch {
  /** The most deep sends in a row of busy milliseconds. */
  burstMax = STORM.sends;
  /** The deep sends of one millisecond, and those of the busy ones right before it. */
  #burst = {at: 0, sends: 0, earlier: 0};
  /** @type {number[]} */
  #sendsByDepth = [0];

  /** Counts a send, and returns whether it exceeds that limit. @param {number} depth @param {number} clock */
  countSend(depth, clock) {
    this.#sendsByDepth[depth] = (this.#sendsByDepth[depth] ?? 0) + 1;
    if (depth < STORM.depth) return false;
    if (this.#burst.at !== clock) {
      const {at, sends, earlier} = this.#burst;
      this.#burst = {at: clock, sends: 0, earlier: at + 1 === clock && sends > STORM.sends ? earlier + sends : 0};
    }
    return this.#burst.earlier + ++this.#burst.sends > this.burstMax;
  }

  /** With slow handlers, a storm reaches the request's deadline before its limit. */
  isGrowing() {
    const sends = this.#sendsByDepth, depth = sends.length - 1, latest = Math.max(...sends.slice(-2));
    let doublings = 0;
    for (let earlier = depth - 1, count = latest; earlier > 0; --earlier) {
      if (2 * sends[earlier] <= count) [count, doublings] = [sends[earlier], doublings + 1];
    }
    return depth >= STORM.depth && latest >= Math.max(STORM.slowSends, STORM.slowGrowth * sends[depth >> 1]) && doublings >= STORM.slowDoublings;
  }
}

module.exports = {STORM, StormWatch};
