import { ManualClock } from '@ds/clock/memory';
import { expect, it } from 'vitest';
import { DistributedLimiter } from '../../src/distributed.ts';
import { rateLimitFetch } from '../../src/http.ts';
import { ConcurrencyLimiter } from '../../src/index.ts';
import { RedisLimiter, type WhenAway } from '../../src/redis.ts';

const policy = { limit: 1, per: 'hour' } as const;
const down = (): Promise<never> => Promise.reject(new Error('connection lost'));
const channel = { onMessage() {}, send() {}, close() {} };
const transport = { self: 'a', channel: () => channel, onPeer: () => () => {} } as never;
const limiters = {
  RedisLimiter: (whenAway: WhenAway) =>
    new RedisLimiter({
      ...policy,
      client: { eval: down, evalsha: down },
      clock: new ManualClock(),
      whenAway,
    }),
  DistributedLimiter: (whenAway: WhenAway) =>
    new DistributedLimiter({ ...policy, transport, ownerOf: () => undefined, whenAway }),
};

it.each(Object.entries(limiters))('%s accepts whenAway with its old values', async (_, create) => {
  await expect(create('refuse').decide('a')).rejects.toMatchObject({
    code: 'RATELIMIT_UNAVAILABLE',
  });
  const local = create('alone');
  expect((await local.decide('a')).allowed).toBe(true);
  expect((await local.decide('a')).allowed).toBe(false);
});

it("the middleware accepts whenUnavailable: 'refuse'", async () => {
  const options = { key: () => 'a', whenUnavailable: 'refuse' } as const;
  const serve = rateLimitFetch(() => new Response(), limiters.RedisLimiter('refuse'), options);
  expect((await serve(new Request('http://localhost/'))).status).toBe(503);
});

it('patienceMs still bounds the wait for a slot', async () => {
  const clock = new ManualClock();
  const limiter = new ConcurrencyLimiter({ limit: () => 0, patienceMs: 20, clock });
  const result = limiter.run(() => {});
  clock.advance(20);
  await expect(result).rejects.toMatchObject({ code: 'RATELIMIT_OVERLOADED' });
});
