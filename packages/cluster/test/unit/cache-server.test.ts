/** The shared tier of a cache, in the leader's memory. */
import { ManualClock } from '@ds/clock/memory';
import { expect, it } from 'vitest';
import { CacheServer } from '../../src/services/cache-server.ts';

it("the reported TTL excludes the time for which the leader's host was suspended", async () => {
  const clock = new ManualClock();
  const server = new CacheServer(clock, () => 0.5);
  const { signal } = new AbortController();
  await server.answer(['web', 'set', 'token', 'old', 60_000, 0, []], signal);

  clock.setWall(50_000);
  clock.advance(1_000);

  const [, , found] = await server.answer(['web', 'get', 'token', 0], signal);
  expect(found).toEqual(['old', 9_000, []]);
});
