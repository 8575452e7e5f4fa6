import { ManualClock } from '@ds/clock/memory';
import { expect, it } from 'vitest';
import { HitLog } from '../../src/http/hit-log.ts';

function start(maxKeys = 10) {
  const clock = new ManualClock();
  clock.advance(50_000);
  return { clock, log: new HitLog(clock, maxKeys) };
}

it('a full log evicts the least used key, whose hits no other key inherits', () => {
  const { log } = start(2);
  const left = (key: string) => log.decide(key, { limit: 9, ttlMs: 1_000, blockMs: 0 }).remaining;
  expect(['a', 'a', 'b', 'c', 'b', 'a'].map(left)).toEqual([8, 7, 8, 8, 8, 6]);
});

it('with a large limit, close hits expire together, so that a key stays small', () => {
  const { clock, log } = start();
  const resetMs = () => log.decide('ada', { limit: 101, ttlMs: 1_000, blockMs: 0 }).resetAfterMs;
  expect(resetMs()).toBe(1_010);
  clock.advance(5);
  expect(resetMs()).toBe(1_005);
});

it('a denial gives the times until the first and the last hit expire, or the block ends', () => {
  const { clock, log } = start();
  const after100Ms = (blockMs = 0) => {
    clock.advance(100);
    return log.decide('ada', { limit: 3, ttlMs: 1_000, blockMs });
  };
  for (let hit = 0; hit < 3; hit += 1) after100Ms();
  expect(after100Ms()).toMatchObject({ allowed: false, retryAfterMs: 700, resetAfterMs: 900 });
  after100Ms(5_000);
  expect(after100Ms(5_000)).toMatchObject({ allowed: false, retryAfterMs: 4_900 });
});
