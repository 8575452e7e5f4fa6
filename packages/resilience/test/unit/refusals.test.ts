import { ManualClock } from '@ds/clock/memory';
import { describe, expect, it } from 'vitest';
import { hedge, type Operation, ResilienceError, resilient, retry } from '../../src/index.ts';

type Entrance = (operation: Operation<never>, clock: ManualClock) => Promise<unknown>;

const ENTRANCES: Record<string, Entrance> = {
  resilient: (operation, clock) => resilient({ attempts: 3, clock })(operation),
  retry: (operation, clock) => retry(operation, { attempts: 3, clock }),
  hedge: (operation, clock) => hedge(operation, { attempts: 3, afterMs: 10, clock }),
};

describe.each(Object.entries(ENTRANCES))('%s', (_, call) => {
  /** The rejection of a call whose attempts fail with `first`, and then always with `later`. */
  async function rejectionAfter(first: Error, later: Error): Promise<unknown> {
    const clock = new ManualClock();
    const operation: Operation<never> = ({ attempt }) =>
      Promise.reject(attempt > 1 ? later : first);
    const rejection = call(operation, clock).catch((error: unknown) => error);
    await clock.run(60_000);
    return rejection;
  }

  it.each(['RESILIENCE_OPEN', 'RESILIENCE_FULL'] as const)(
    'rejects with %s only if no attempt was sent',
    async (code) => {
      const refusal = new ResilienceError(code, 'refused');
      const lost = new Error('the connection was lost');
      expect(await rejectionAfter(lost, refusal)).toBe(lost);
      expect(await rejectionAfter(refusal, refusal)).toBe(refusal);
    },
  );
});
