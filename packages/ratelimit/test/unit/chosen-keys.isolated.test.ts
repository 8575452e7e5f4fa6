/** Clients choose their keys, which must cost a limiter neither much time nor much memory. */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { hashText } from '@ds/internal';
import { expect, it } from 'vitest';
import { RateLimiter } from '../../src/index.ts';

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

it('a key that was cut from a large header does not keep that header in memory', () => {
  const limiter = new RateLimiter({ limit: 1, per: 'day' });
  const addressOf = (client: number): string =>
    Buffer.from(`${'x'.repeat(100_000)},203.0.113.${100 + client}`)
      .toString()
      .split(',')[1]!;
  collectGarbage();
  const before = process.memoryUsage().heapUsed;
  for (let client = 0; client < 150; client += 1) limiter.decide(addressOf(client));
  collectGarbage();

  expect(process.memoryUsage().heapUsed - before).toBeLessThan(3_000_000);
  expect(limiter.decide(addressOf(7)).allowed).toBe(false);
});

it('keys with colliding hashes each keep their own count', () => {
  const keys: string[] = [];
  for (let i = 0; keys.length < 60; i += 1) {
    if ((hashText(`user ${i}`) & 255) === 0) keys.push(`user ${i}`);
  }
  const limiter = new RateLimiter({ limit: 1, per: 'day' });
  expect(keys.filter((key) => limiter.decide(key).allowed)).toEqual(keys);

  limiter.reset(keys[3]!);
  expect(keys.filter((key) => limiter.decide(key).allowed)).toEqual([keys[3]]);
  expect(limiter.status().keys).toBe(60);
});
