/** `@ds/ratelimit` with its default algorithm, a token bucket. */
import { RateLimiter } from '@ds/ratelimit';
import { rateLimit } from '@ds/ratelimit/http';
import { type IoredisClient, RedisLimiter } from '@ds/ratelimit/redis';
import { ownVersion } from '../contender.ts';
import { addedToRequest, IPV4_MAPPED } from './express.ts';
import { behindHttp } from './http.ts';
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
import { openWebProcess } from './web-process.ts';

const README_POLICY = { limit: 100, per: 'minute' } as const;

// It has one form of headers, which is compared with two of the peer's.
const inExpress = addedToRequest(() => rateLimit(README_POLICY));
const limiter = new RateLimiter({ limit: LIMIT, windowMs: WINDOW_MS });
const redis = await overRedis<Client & IoredisClient>((client, serverCpuUs) => {
  const shared = new RedisLimiter({ name: 'api', limit: LIMIT, windowMs: WINDOW_MS, client });
  const plain = behindHttp((key) => shared.decide(key), serverCpuUs);
  return {
    'd. through Redis, behind HTTP': plain.perSecond,
    'd. through Redis, behind HTTP, CPU of Node and Redis': plain.cpuUs,
    // The keys have three plans, so that each batch has different limits.
    'f. through Redis, behind HTTP, with limits of their own': behindHttp((key, user) =>
      shared.decide(key, { limit: LIMIT * (1 + (user % 3)) }),
    ).perSecond,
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
    'Express: added to a request, dual-stack listener': addedToRequest(
      () => rateLimit(README_POLICY),
      IPV4_MAPPED,
    ),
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
    "g. a web process's shared limit, behind HTTP": behindHttp((key) => web.limiter.decide(key))
      .perSecond,
  },
);
redis.close();
await web.close();
