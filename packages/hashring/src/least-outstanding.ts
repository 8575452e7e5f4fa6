/** Chooses the node with the fewest requests in flight per weight. Suits variable request costs. */
import { Balancer, type BalancerOptions, load } from './balancer.ts';
import type { IsOut } from './view.ts';

export class LeastOutstanding extends Balancer {
  constructor(options: BalancerOptions) {
    super('LeastOutstanding', options, {});
  }

  protected choose(isOut: IsOut): number {
    return this.cheapest(isOut, load);
  }
}
