/**
 * One caller under a daily limit of the cluster. What it has used stays counted through everything that
 * the operator does, except the loss of a majority, because counts are only in memory.
 */
import { openRateLimiter } from '../../src/services.ts';
import type { SimulatedCluster } from '../stores/simulated-cluster.ts';

const LIMIT = 20;
/** A crash may forget the calls of the last 50 ms. */
const MIRRORED_MS = 100;

export class DailyLimit {
  readonly counts = { keptLimits: 0 };
  readonly #cluster: SimulatedCluster;
  #used = 0;

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster;
  }

  /** Makes one call through a member, and checks what remains. */
  async advance(member: string): Promise<void> {
    const cluster = this.#cluster;
    const opening = openRateLimiter(await cluster.member(member), 'api', {
      limit: LIMIT,
      per: 'day',
    });
    const { remaining } = await cluster.run(opening.then((limiter) => limiter.decide('acme')));
    if (this.#used > 0) this.counts.keptLimits += 1;
    this.#used += 1;
    if (remaining > Math.max(0, LIMIT - this.#used)) {
      const facts = `${remaining} of ${LIMIT} calls remain after ${this.#used}`;
      throw cluster.world.violated('a daily limit is not renewed', facts);
    }
    await cluster.world.runFor(MIRRORED_MS);
  }

  excuseLoss(): void {
    this.#used = 0;
  }
}
