/** `@ds/ratelimit` with its default algorithm, a token bucket. */
import { RateLimiter } from '@ds/ratelimit';
import { rateLimit } from '@ds/ratelimit/http';
import { type IoredisClient, RedisLimiter } from '@ds/ratelimit/redis';
import { ownVersion } from '../contender.ts';
import { addedToRequest } from './express.ts';
import {
  awaited,
  bytes,
  decisions,
  LIMIT,
  LONG_WINDOW_MS,
  readmeDecisions,
  run,
  WINDOW_MS,
} from './load.ts';
import { type Client, concurrent, inSteadyState, overRedis } from './redis.ts';
import { openWebProcess } from './web-process.ts';

const README_POLICY = { limit: 100, per: 'minute' } as const;

// It has one form of headers, which is compared with two of the peer's.
const inExpress = addedToRequest(() => rateLimit(README_POLICY));
const limiter = new RateLimiter({ limit: LIMIT, windowMs: WINDOW_MS });
const redis = await overRedis<Client & IoredisClient>((client) => {
  const shared = new RedisLimiter({ name: 'api', limit: LIMIT, windowMs: WINDOW_MS, client });
  return {
    'd. through Redis, 100 in flight': concurrent(100, (key) => shared.decide(key)),
    // The keys have three plans, so that each batch has different limits.
    'f. through Redis, 64 callers with limits of their own': concurrent(64, (key, nth) =>
      shared.decide(key, { limit: LIMIT * (1 + (nth % 3)) }),
    ),
  };
});
const planned = new RateLimiter({ limit: 1, windowMs: WINDOW_MS });
const web = await openWebProcess();

await run(
  {
    name: '@ds/ratelimit',
    version: ownVersion('@ds/ratelimit'),
    configuration: 'defaults: a token bucket',
  },
  {
    ...readmeDecisions(() => {
      const fresh = new RateLimiter(README_POLICY);
      return (key) => fresh.decide(key).allowed;
    }),
    'Express: added to a request, draft-8 headers': inExpress,
    'Express: added to a request, draft-7 headers': inExpress,
    'a. a decision': decisions((key) => limiter.decide(key).allowed),
    'b. a decision, awaited': awaited((key) => limiter.decide(key)),
    'c. memory a key, of a million': bytes(() => {
      const many = new RateLimiter({ limit: LIMIT, windowMs: LONG_WINDOW_MS });
      return (key) => many.decide(key);
    }),
    'e. a decision with the limit of its call': decisions(
      (key) => planned.decide(key, { limit: LIMIT }).allowed,
    ),
    ...redis.measurements,
    "g. a web process's shared limit, 64 callers": inSteadyState(
      concurrent(64, (key) => web.limiter.decide(key)),
    ),
  },
);
redis.close();
await web.close();
