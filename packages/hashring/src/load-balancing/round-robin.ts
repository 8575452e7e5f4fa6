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
    let [open, total, saved] = [0, 0, 0];
    this.servers.forEach((server, node) => {
      if (isOut(node)) return;
      open += 1;
      total += server.weight;
      saved += this.#credits.get(server) ?? 0;
    });
    let [chosen, most] = [-1, Number.NEGATIVE_INFINITY];
    this.servers.forEach((server, node) => {
      if (isOut(node)) return;
      // Re-centre the credits, which sum to 0 unless the membership has changed.
      const before = (this.#credits.get(server) ?? 0) - saved / open;
      const credit = Math.max(-2 * total, Math.min(before, 2 * total)) + server.weight;
      this.#credits.set(server, credit);
      if (credit > most) [chosen, most] = [node, credit];
    });
    if (chosen >= 0) this.#credits.set(this.servers[chosen]!, most - total);
    return chosen;
  }
}
