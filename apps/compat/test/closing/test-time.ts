/** The ways in which a user's test controls time. None lets a component see that it does. */
import { mock } from 'node:test';
import { type Clock, systemClock } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { onTestFinished, vi } from 'vitest';

const { setImmediate: setRealImmediate } = globalThis;
const START_MS = Date.UTC(2027, 0);

export interface TestTime {
  readonly clock: Clock;
  /** Advances the time, and lets promises settle between two timers. */
  run(ms: number): Promise<unknown>;
  /** Lets the test do other work, during which no timer fires. */
  pause?(ms: number): void;
}

export const TEST_TIMES: Readonly<Record<string, () => TestTime>> = {
  'fake timers': () => {
    vi.useFakeTimers({ now: START_MS });
    onTestFinished(() => void vi.useRealTimers());
    return { clock: systemClock, run: (ms) => vi.advanceTimersByTimeAsync(ms) };
  },

  // They leave `performance.now` alone, so it runs on while they stand still. Here it is stubbed
  // only so that the load of the machine cannot change the test.
  'the mock timers of node:test': () => {
    let monotonicMs = 0;
    const now = vi.spyOn(performance, 'now').mockImplementation(() => monotonicMs);
    const apis = ['setTimeout', 'setImmediate', 'setInterval', 'Date'] as const;
    mock.timers.enable({ apis: [...apis], now: START_MS });
    // The mock keeps a fired timer whose callback has set an immediate, and fires it again forever.
    const { setTimeout: setMockTimeout } = globalThis;
    const setTimeout = (fire: () => void, delayMs: number) => {
      const timer = setMockTimeout(() => {
        clearTimeout(timer);
        fire();
      }, delayMs);
      return timer;
    };
    Object.assign(globalThis, { setTimeout });
    onTestFinished(() => {
      mock.timers.reset();
      now.mockRestore();
    });
    return {
      clock: systemClock,
      async run(ms) {
        const stepMs = Math.ceil(ms / 200);
        for (let doneMs = 0; doneMs < ms; doneMs += stepMs) {
          monotonicMs += stepMs;
          mock.timers.tick(stepMs);
          await new Promise((resolve) => setRealImmediate(resolve));
        }
      },
      pause: (ms) => void (monotonicMs += ms),
    };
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
