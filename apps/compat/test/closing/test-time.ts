/** The two ways in which a user's test controls time. Neither lets a component see that it does. */
import { type Clock, systemClock } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { onTestFinished, vi } from 'vitest';

const START_MS = Date.UTC(2027, 0);

export interface TestTime {
  readonly clock: Clock;
  /** Advances the time, and lets promises settle between two timers. */
  run(ms: number): Promise<unknown>;
}

export const TEST_TIMES: Readonly<Record<string, () => TestTime>> = {
  'fake timers': () => {
    vi.useFakeTimers({ now: START_MS });
    onTestFinished(() => void vi.useRealTimers());
    return { clock: systemClock, run: (ms) => vi.advanceTimersByTimeAsync(ms) };
  },

  'a wrapped ManualClock': () => {
    const manual = new ManualClock({ wallMs: START_MS });
    const clock: Clock = {
      now: () => manual.now(),
      monotonic: () => manual.monotonic(),
      setTimer: (delayMs, fire) => manual.setTimer(delayMs, fire),
    };
    return { clock, run: (ms) => manual.run(ms) };
  },
};
