import type { Clock } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { Cache, type CacheOptions } from '../../src/index.ts';

/** A cache of ten entries, and its clock. */
export function create(options: Partial<CacheOptions<string, unknown>> = {}): {
  cache: Cache<string, unknown>;
  clock: ManualClock;
} {
  const clock = new ManualClock();
  return { clock, cache: new Cache({ maxEntries: 10, clock, ...options }) };
}

/** The clock of a blocked event loop: timers fire only when the test calls `fire`. */
export function busyClock(): Clock & { nowMs: number; fire(): void } {
  let timers: (() => void)[] = [];
  const clock = {
    nowMs: 0,
    now: () => clock.nowMs,
    monotonic: () => clock.nowMs,
    setTimer: (_: number, fire: () => void) => {
      timers.push(fire);
      return { cancel: () => {} };
    },
    fire: () => {
      const due = timers;
      timers = [];
      for (const fire of due) fire();
    },
  };
  return clock;
}
