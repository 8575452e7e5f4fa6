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
import { type Client, overRedis } from './redis.ts';

const README_POLICY = { limit: 100, per: 'minute' } as const;

// It has one form of headers, which is compared with two of the peer's.
const inExpress = addedToRequest(() => rateLimit(README_POLICY));
const limiter = new RateLimiter({ limit: LIMIT, windowMs: WINDOW_MS });
const redis = await overRedis<Client & IoredisClient>((client) => {
  const shared = new RedisLimiter({ name: 'api', limit: LIMIT, windowMs: WINDOW_MS, client });
  return (key) => shared.decide(key);
});

await run(
  {
    name: '@ds/ratelimit',
    version: ownVersion('@ds/ratelimit'),
    configuration: 'defaults: a token bucket',
  },
  {
    'README: a decision, of 100 a minute': readmeDecisions(() => {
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
    ...redis.measurements,
  },
);
redis.close();
