/** The most used limiter on npm: a fixed window from the first request, always asynchronous. */
import { peer, peerVersion } from '../contender.ts';
import { behindHttp } from './http.ts';
import { awaited, bytes, LIMIT, LONG_WINDOW_MS, readmeDecisions, run, WINDOW_MS } from './load.ts';
import { overRedis } from './redis.ts';

interface Limiter {
  consume(key: string): Promise<object>;
}

const { RateLimiterMemory, RateLimiterRedis } = await peer<{
  RateLimiterMemory: new (options: { points: number; duration: number }) => Limiter;
  RateLimiterRedis: new (options: {
    storeClient: object;
    points: number;
    duration: number;
  }) => Limiter;
}>('rate-limiter-flexible');
const make = (windowMs: number): Limiter =>
  new RateLimiterMemory({ points: LIMIT, duration: windowMs / 1_000 });
const limiter = make(WINDOW_MS);
// Its API is always asynchronous, so this is the cost of a decision to its users.
const consume = awaited((key) => limiter.consume(key));
const redis = await overRedis((storeClient, serverCpuUs) => {
  const duration = WINDOW_MS / 1_000;
  const shared = new RateLimiterRedis({ storeClient, points: LIMIT, duration });
  const { perSecond, cpuUs } = behindHttp((key) => shared.consume(key), serverCpuUs);
  // It has no limit for each call, and no limiter without a server, so one run serves all rows.
  return {
    'd. through Redis, behind HTTP': perSecond,
    'd. through Redis, behind HTTP, CPU of Node and Redis': cpuUs,
    'f. through Redis, behind HTTP, with limits of their own': perSecond,
    "g. a web process's shared limit, behind HTTP": perSecond,
  };
});

await run(
  {
    name: 'rate-limiter-flexible',
    version: peerVersion('rate-limiter-flexible'),
    configuration: 'RateLimiterMemory, always awaited, and RateLimiterRedis',
  },
  {
    ...readmeDecisions(() => {
      const fresh = new RateLimiterMemory({ points: 100, duration: 60 });
      return (key) => fresh.consume(key);
    }),
    'a. a decision': consume,
    'b. a decision, awaited': consume,
    'c. memory a key, of a million': bytes(() => {
      const many = make(LONG_WINDOW_MS);
      return (key) => many.consume(key);
    }),
    'e. a decision with the limit of its call': consume,
    ...redis.measurements,
  },
);
redis.close();
// Its timers would keep the process for another minute.
process.exit();
