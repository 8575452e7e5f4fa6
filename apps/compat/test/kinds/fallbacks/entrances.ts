/**
 * Every guarantee that processes share through a server or a peer, with default options. A row opens
 * one process that cannot reach what it shares, and returns its call.
 */
import type { Clock } from '@ds/clock';
import { HashRing } from '@ds/hashring';
import { DistributedLimiter } from '@ds/ratelimit/distributed';
import { rateLimitFetch } from '@ds/ratelimit/http';
import { NestThrottlerStorage } from '@ds/ratelimit/nestjs';
import { RedisLimiter } from '@ds/ratelimit/redis';
import { SharedIdempotentCalls } from '@ds/resilience/idempotency';
import { MemoryNetwork } from '@ds/transport/memory';
import { onTestFinished } from 'vitest';

export interface Entrance {
  /** The file below `packages` that chooses what happens in an outage. */
  readonly decidedIn?: string;
  /** What the caller learns. */
  readonly refusal: RegExp;
  /** The call rejects, or resolves with the text of its response. */
  open(clock: Clock): () => unknown;
}

const rate = { limit: 20, per: 'day' } as const;
const named = { ...rate, name: 'api' };
const down = (): Promise<never> => Promise.reject(new Error('the server is down'));
const client = { evalsha: down, eval: down };
const UNAVAILABLE = /RATELIMIT_UNAVAILABLE/;

function distributed(clock: Clock, view: HashRing | (() => undefined)): () => unknown {
  const transport = new MemoryNetwork().join('web');
  const options = { ...named, clock, transport, view, onProblem: (): void => {} };
  const limiter = new DistributedLimiter(options);
  onTestFinished(() => limiter.close().then(() => transport.close()));
  return () => limiter.decide('ada');
}

export const ENTRANCES: Readonly<Record<string, Entrance>> = {
  RedisLimiter: {
    decidedIn: 'ratelimit/src/redis/redis-limiter.ts',
    refusal: UNAVAILABLE,
    open(clock) {
      const limiter = new RedisLimiter({ ...named, client, clock });
      return () => limiter.decide('ada');
    },
  },
  NestThrottlerStorage: {
    decidedIn: 'ratelimit/src/http/nest-throttler-storage.ts',
    refusal: UNAVAILABLE,
    open(clock) {
      const storage = new NestThrottlerStorage({ name: 'api', client, clock });
      return () => storage.increment('ada', 60_000, 20, 0, 'default');
    },
  },
  'DistributedLimiter without its owner': {
    decidedIn: 'ratelimit/src/leases/distributed-limiter.ts',
    refusal: UNAVAILABLE,
    open: (clock) => distributed(clock, new HashRing({ epoch: 1, nodes: ['owner'] })),
  },
  'DistributedLimiter without a view': {
    refusal: UNAVAILABLE,
    open: (clock) => distributed(clock, () => undefined),
  },
  'rateLimitFetch, and the other middleware with the same gate': {
    decidedIn: 'ratelimit/src/http/rate-limit-request.ts',
    refusal: /^503$/,
    open(clock) {
      const limiter = new RedisLimiter({ ...named, client, clock });
      const serve = rateLimitFetch(() => new Response(), limiter, { key: () => 'ada' });
      return async () => String((await serve(new Request('http://shop.test/'))).status);
    },
  },
  SharedIdempotentCalls: {
    refusal: /the server is down/,
    open(clock) {
      const store = { get: down, compareAndSet: down };
      const calls = new SharedIdempotentCalls({ clock, store, prefix: 'charges/' });
      return () => calls.run('order-17', () => 'charged');
    },
  },
};

/** These need a server or other processes. Each names its test, by a file below `packages` and a title. */
export const TESTED_ELSEWHERE: Readonly<Record<string, readonly [file: string, title: string]>> = {
  'ratelimit/src/postgres/open-postgres-limiter.ts': [
    'ratelimit/test/postgres/postgres-limiter.test.ts',
    'by default, a decision fails while the server is unavailable',
  ],
  'ratelimit/src/processes/worker.ts': [
    'ratelimit/test/processes/workers.slow.test.ts',
    'without a fallback, a call that the primary does not answer is rejected',
  ],
  'cluster/src/services/limiter-client.ts': [
    'cluster/test/unit/services.heavy.test.ts',
    'uses its fallback without a leader',
  ],
  'gateway/src/peers/shared-rate-limits.ts': [
    'gateway/test/unit/shared-rate-limits.isolated.test.ts',
    'gateways that cannot reach the owner allow one limit together',
  ],
};
