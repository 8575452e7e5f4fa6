/** Chooses the node with the fewest requests in flight per weight. Suits variable request costs. */

import type { IsOut } from '../view.ts';
import { Balancer, type BalancerOptions, load } from './balancer.ts';

/**
 * Chooses the node with the fewest requests in flight. With one request at a time, the heaviest
 * node gets nearly all of them.
 *
 * @example
 * ```ts
 * const balancer = new LeastOutstanding({ epoch: 1, nodes: ['api-1', 'api-2'] });
 * const { node, end } = balancer.begin();
 * await fetch(`http://${node}/news`).then(() => end(), end);
 * ```
 */
export class LeastOutstanding extends Balancer {
  constructor(options: BalancerOptions) {
    super('LeastOutstanding', options, {});
  }

  protected choose(isOut: IsOut): number {
    return this.cheapest(isOut, load);
  }
}
