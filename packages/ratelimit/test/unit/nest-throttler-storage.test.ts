import { ManualClock } from '@ds/clock/memory';
import { expect, it, onTestFinished, vi } from 'vitest';
import { NestThrottlerStorage } from '../../src/nestjs.ts';
import { testThrottlerStorage } from '../conformance/throttler-suite.ts';

testThrottlerStorage(() => new NestThrottlerStorage());

it.each([3, 500])('no window of ttl has more than a limit of %i', async (limit) => {
  const clock = new ManualClock();
  const storage = new NestThrottlerStorage({ clock });
  const times: number[] = [];
  for (let nowMs = 0; nowMs < 3_000; nowMs += 1, clock.advance(1)) {
    if (!(await storage.increment('ada', 1_000, limit, 0, 'default')).isBlocked) times.push(nowMs);
  }
  expect(times).toHaveLength(3 * limit);
  const spans = times.slice(limit).map((atMs, nth) => atMs - times[nth]!);
  expect(Math.min(...spans)).toBeGreaterThanOrEqual(1_000);
  expect(Math.max(...spans)).toBeLessThanOrEqual(limit > 100 ? 1_010 : 1_000);
});

it('a block outlasts a flood of other keys, and then ends', async () => {
  const clock = new ManualClock();
  const storage = new NestThrottlerStorage({ clock, maxKeys: 20 });
  const isBlocked = async (key: string) =>
    (await storage.increment(key, 9_000, 1, 5_000, 'default')).isBlocked;
  expect([await isBlocked('ada'), await isBlocked('ada')]).toEqual([false, true]);
  for (let nth = 0; nth < 100; nth += 1) await isBlocked(`${nth}`);
  clock.advance(4_999);
  expect(await isBlocked('ada')).toBe(true);
  clock.advance(1);
  expect(await isBlocked('ada')).toBe(false);
});

it('long keys that differ only at their end have limits of their own', async () => {
  const storage = new NestThrottlerStorage();
  const isBlocked = async (end: string) =>
    (await storage.increment('x'.repeat(2_000) + end, 3_600_000, 1, 0, 'default')).isBlocked;
  expect([await isBlocked('a'), await isBlocked('b'), await isBlocked('a')]).toEqual([
    false,
    false,
    true,
  ]);
});

it('whenUnavailable decides while Redis is unreachable', async () => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const fail = () => Promise.reject(new Error('connection refused'));
  const twice = async (whenUnavailable?: 'local' | 'allow' | 'deny') => {
    const client = { eval: fail, evalsha: fail };
    const storage = new NestThrottlerStorage({
      client,
      name: 'shop',
      ...(whenUnavailable && { whenUnavailable }),
    });
    await storage.increment('ada', 3_600_000, 1, 0, 'default');
    return (await storage.increment('ada', 3_600_000, 1, 0, 'default')).isBlocked;
  };
  expect([await twice('local'), await twice('allow')]).toEqual([true, false]);
  await expect(twice()).rejects.toMatchObject({ code: 'RATELIMIT_UNAVAILABLE' });
  await expect(twice('deny')).rejects.toMatchObject({ code: 'RATELIMIT_UNAVAILABLE' });
});
