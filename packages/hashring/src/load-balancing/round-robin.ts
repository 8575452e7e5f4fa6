/**
 * Smooth weighted round robin: with weights 2 and 1 the order is a, b, a, not a, a, b.
 *
 * The rotation continues across membership and weight changes. A node's credit is capped at two
 * turns. Fixed weights never reach the cap; without it, a node whose weight was much larger before
 * would receive a long burst.
 *
 * Source: the smooth weighted balancing of nginx (I. Sysoev and M. Dounin, 2012).
 */

import type { IsOut } from '../view.ts';
import { Balancer, type BalancerOptions, type Server } from './balancer.ts';

/** Chooses each node in turn, in proportion to its weight. */
export class RoundRobin extends Balancer {
  /**
   * Each node's credit: grows by its weight on every choice, and drops by the total weight when the
   * node is chosen.
   */
  readonly #credits = new WeakMap<Server, number>();

  constructor(options: BalancerOptions) {
    super('RoundRobin', options, {});
  }

  protected choose(isOut: IsOut): number {
    let eligible = 0;
    let totalWeight = 0;
    let totalCredit = 0;
    this.servers.forEach((server, node) => {
      if (isOut(node)) return;
      eligible += 1;
      totalWeight += server.weight;
      totalCredit += this.#credits.get(server) ?? 0;
    });

    let chosen = -1;
    let maxCredit = Number.NEGATIVE_INFINITY;
    this.servers.forEach((server, node) => {
      if (isOut(node)) return;
      // Re-centre the credits, which sum to 0 unless the membership has changed.
      const before = (this.#credits.get(server) ?? 0) - totalCredit / eligible;
      const credit = Math.max(-2 * totalWeight, Math.min(before, 2 * totalWeight)) + server.weight;
      this.#credits.set(server, credit);
      if (credit > maxCredit) [chosen, maxCredit] = [node, credit];
    });

    if (chosen >= 0) this.#credits.set(this.servers[chosen]!, maxCredit - totalWeight);
    return chosen;
  }
}
