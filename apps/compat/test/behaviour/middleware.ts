/** Probes of the middleware with limiters that their user has extended or wrapped. */
import { type AsyncLimiter, type Decision, RateLimiter } from '@ds/ratelimit';
import { rateLimitFetch } from '@ds/ratelimit/http';
import { RedisLimiter } from '@ds/ratelimit/redis';
import type { Probes } from './observe.ts';

const POLICY = { limit: 2, per: 'hour', blockMs: 600_000 } as const;

class CaselessLimiter extends RateLimiter {
  override decide(name: string, cost?: number): Decision {
    return super.decide(name.toLowerCase(), cost);
  }
}

class CaselessRedisLimiter extends RedisLimiter {
  override decide(name: string, cost?: number): Promise<Decision> {
    return super.decide(name.toLowerCase(), cost);
  }
}

/** Its server is always down, so the limiter decides locally. */
const refuse = (): Promise<never> => Promise.reject(new Error('the connection is closed'));
const OFFLINE_CLIENT = { eval: refuse, evalsha: refuse } as never;

/** Wraps the public methods, as a tracing library does. */
function caselessProxy(limiter: AsyncLimiter): AsyncLimiter {
  return new Proxy(limiter, {
    get(target, property) {
      const value = Reflect.get(target, property);
      if (typeof property === 'symbol' || typeof value !== 'function') return value;
      return (name: string, ...rest: unknown[]) => value.call(target, name.toLowerCase(), ...rest);
    },
  });
}

const LIMITERS: Readonly<Record<string, () => AsyncLimiter>> = {
  'a subclass of RateLimiter': () => new CaselessLimiter(POLICY),
  'a subclass of RedisLimiter': () =>
    new CaselessRedisLimiter({
      ...POLICY,
      name: 'default',
      client: OFFLINE_CLIENT,
      whenUnavailable: 'local',
    }),
  'a proxy': () => caselessProxy(new RateLimiter(POLICY)),
};

export async function probeMiddleware(probes: Probes): Promise<void> {
  for (const [what, create] of Object.entries(LIMITERS)) {
    await probes.result(`three failed logins at a limit of two, with ${what}`, async () => {
      const login = rateLimitFetch(() => new Response(null, { status: 401 }), create(), {
        count: 'failed',
        key: ({ url }) => url,
      });
      const statuses: number[] = [];
      for (const name of ['ada', 'Ada', 'ADA']) {
        statuses.push((await login(new Request(`http://localhost/${name}`))).status);
      }
      return statuses;
    });
  }
}
