import { expect, it, vi } from 'vitest';
import { SuspendAwareClock } from '../../src/internal.ts';
import { ManualClock } from '../../src/memory.ts';

const HOUR_MS = 3_600_000;

function start() {
  const host = new ManualClock();
  host.setWall(100 * HOUR_MS);
  const clock = new SuspendAwareClock(host);
  const startMs = clock.monotonic();
  /** Steps the wall clock, lets 1 ms pass, and returns the time since the start. */
  const step = (byMs: number): number => {
    host.setWall(host.now() + byMs);
    host.advance(1);
    return clock.monotonic() - startMs;
  };
  return { host, clock, step };
}

it('counts a suspend, and no step back', () => {
  const { step } = start();
  expect(step(8 * HOUR_MS)).toBe(8 * HOUR_MS + 1);
  expect(step(-20 * HOUR_MS)).toBe(8 * HOUR_MS + 2);
  expect(step(HOUR_MS)).toBe(9 * HOUR_MS + 3);
});

it('does not run fast on a coarse wall clock', () => {
  const { step } = start();
  for (let at = 1; at <= 100; at += 1) expect(step(at % 2 === 0 ? -200 : 200)).toBe(at);
});

it('adds up short suspends', () => {
  const { step } = start();
  expect([step(100), step(100), step(100)]).toEqual([1, 2, 303]);
});

it('reads the wall clock at most once per millisecond', () => {
  const { host, clock } = start();
  const now = vi.spyOn(host, 'now');
  for (let calls = 0; calls < 80; calls += 1) {
    host.advance(1 / 8);
    clock.monotonic();
  }
  expect(now).toHaveBeenCalledTimes(10);
});
