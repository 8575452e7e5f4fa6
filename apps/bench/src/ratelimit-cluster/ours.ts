/** The primary holds all counts, and each worker sends it the calls of one event-loop turn together. */
import { connectLimiter, serveLimiters } from '@ds/ratelimit/processes';
import { ownVersion } from '../contender.ts';
import { LIMIT, run, WINDOW_MS } from './load.ts';

await run({
  about: {
    name: '@ds/ratelimit',
    version: ownVersion('@ds/ratelimit'),
    configuration: 'serveLimiters and connectLimiter, without a fallback',
  },
  primary: serveLimiters,
  async worker() {
    // With the default fallback, decisions that never reached the primary would count too.
    const limiter = await connectLimiter({
      name: 'api',
      limit: LIMIT,
      windowMs: WINDOW_MS,
      whenUnavailable: 'deny',
    });
    return async (key) => {
      if (!(await limiter.decide(key)).allowed) throw new Error(`${key} was denied`);
    };
  },
});
