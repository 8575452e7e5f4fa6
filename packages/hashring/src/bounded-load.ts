/**
 * Consistent hashing with bounded loads: a key goes to its owner, unless that node already has
 * `factor` times the mean number of requests in flight. It then goes to the next node with
 * capacity.
 *
 * This keeps caches warm while a hot key cannot overload one node. Some node always has capacity,
 * because not all can be above the mean. The mean includes the request being placed, so no node
 * exceeds `ceil(factor x mean)`.
 *
 * Owners come from `Rendezvous`, which supports arbitrary weights. Its O(nodes) lookup adds little,
 * because summing the requests in flight is O(nodes) already.
 *
 * Source: V. Mirrokni, M. Thorup, M. Zadimoghaddam, "Consistent Hashing with Bounded Loads", 2018.
 */
import { number } from '@ds/internal';
import type { Key } from './hash/key.ts';
import { Balancer, type BalancerOptions } from './load-balancing/balancer.ts';
import { Rendezvous } from './rendezvous.ts';
import type { IsOut } from './view.ts';

/** Options of {@link BoundedLoad}. */
export interface BoundedLoadOptions extends BalancerOptions {
  /**
   * The load limit as a multiple of the mean, at least 1. Values near 1 divert more keys.
   * @default 1.25
   */
  readonly factor?: number;
}

/** Consistent hashing with bounded loads: chooses the key's owner, unless it is overloaded. */
export class BoundedLoad extends Balancer<BoundedLoadOptions> {
  #home: Rendezvous | undefined;

  constructor(options: BoundedLoadOptions) {
    super('BoundedLoad', options, { factor: number(1) });
  }

  protected choose(isOut: IsOut, key: Key | undefined): number {
    const { epoch, servers } = this;
    if (this.#home?.epoch !== epoch) {
      const nodes = servers.map(({ node, weight }) => ({ id: node, weight }));
      this.#home = new Rendezvous({ epoch, nodes });
    }
    let requests = 1;
    let weights = 0;
    servers.forEach(({ outstanding, weight }, node) => {
      requests += outstanding;
      if (!isOut(node)) weights += weight;
    });
    const { factor = 1.25 } = this.options;
    // Full: one more request would exceed ceil(factor x requests x weight / weights).
    const isFull: IsOut = (node) =>
      servers[node]!.outstanding * weights >= factor * requests * servers[node]!.weight;
    const position = this.#home.positionOf(key as Key);
    return this.#home.locate(position, (node) => isOut(node) || isFull(node));
  }
}
