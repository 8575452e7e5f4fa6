/**
 * Chooses the node with the lowest moving-average latency times load. `end` needs `elapsedMs`.
 *
 * An idle node's average decays with every request, so a node that was slow once is tried again. An
 * excluded node's average does not decay, or it would return as the fastest.
 */

import type { IsOut } from '../view.ts';
import { Balancer, type BalancerOptions, load } from './balancer.ts';

/** Rounds of all nodes in which an idle node's average decays to about a third. */
const DECAY_ROUNDS = 32;

/**
 * Chooses the node with the lowest latency, which it learns from `end({ elapsedMs })`. With one
 * request at a time, the fastest node gets nearly all of them.
 */
export class LeastResponseTime extends Balancer {
  constructor(options: BalancerOptions) {
    super('LeastResponseTime', options, {});
  }

  protected choose(isOut: IsOut): number {
    const shrink = 1 - 1 / (DECAY_ROUNDS * this.servers.length);
    let quickest = Number.POSITIVE_INFINITY;
    this.servers.forEach((server, node) => {
      if (server.averageMs === undefined || isOut(node)) return;
      if (server.outstanding === 0) server.averageMs *= shrink;
      quickest = Math.min(quickest, server.averageMs);
    });
    // A node without samples counts as the fastest known node, so it gets its share and no more.
    if (quickest === Number.POSITIVE_INFINITY) quickest = 1;
    // A millisecond clock reports 0 ms for a fast response. Adding 1 keeps the cost positive.
    return this.cheapest(isOut, (server) => (1 + (server.averageMs ?? quickest)) * load(server));
  }
}
