/** `@ds/ratelimit` with its default algorithm, a token bucket. */
import { RateLimiter } from '@ds/ratelimit';
import { type IoredisClient, RedisLimiter } from '@ds/ratelimit/redis';
import { ownVersion } from '../contender.ts';
import { awaited, bytes, decisions, LIMIT, LONG_WINDOW_MS, run, WINDOW_MS } from './load.ts';
import { type Client, overRedis } from './redis.ts';

const limiter = new RateLimiter({ limit: LIMIT, windowMs: WINDOW_MS });
const redis = await overRedis<Client & IoredisClient>((client) => {
  const shared = new RedisLimiter({ limit: LIMIT, windowMs: WINDOW_MS, client });
  return (key) => shared.decide(key);
});

await run(
  {
    name: '@ds/ratelimit',
    version: ownVersion('@ds/ratelimit'),
    configuration: 'defaults: a token bucket',
  },
  {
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
