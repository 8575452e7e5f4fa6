/** Its primary holds all counters, and each decision is a message to it. */
import { peer, peerVersion } from '../contender.ts';
import { LIMIT, run, WINDOW_MS } from './load.ts';

const { RateLimiterCluster, RateLimiterClusterMaster } = await peer<{
  RateLimiterClusterMaster: new () => object;
  RateLimiterCluster: new (options: object) => { consume(key: string): Promise<object> };
}>('rate-limiter-flexible');

await run({
  about: {
    name: 'rate-limiter-flexible',
    version: peerVersion('rate-limiter-flexible'),
    configuration: 'RateLimiterCluster, defaults',
  },
  primary: () => new RateLimiterClusterMaster(),
  async worker() {
    const limiter = new RateLimiterCluster({
      keyPrefix: 'bench',
      points: LIMIT,
      duration: WINDOW_MS / 1_000,
    });
    await limiter.consume('start');
    return (key) => limiter.consume(key);
  },
});
