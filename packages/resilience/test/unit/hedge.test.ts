import { ManualClock } from '@ds/clock/memory';
import { describe, expect, it } from 'vitest';
import { hedge } from '../../src/index.ts';

/** Attempts that answer after these times, or fail where the time is negative. */
function answering(clock: ManualClock, ...afterMs: number[]) {
  const aborted: number[] = [];
  const operation = ({ attempt, signal }: { attempt: number; signal: AbortSignal }) =>
    new Promise<number>((resolve, reject) => {
      const ms = afterMs[attempt - 1]!;
      const timer = clock.setTimer(Math.abs(ms), () =>
        ms < 0 ? reject(new Error(`failure ${attempt}`)) : resolve(attempt),
      );
      signal.addEventListener('abort', () => {
        aborted.push(attempt);
        timer.cancel();
      });
    });
  return { aborted, operation };
}

describe('hedging', () => {
  it('makes one attempt if it succeeds in time', async () => {
    const clock = new ManualClock();
    const { operation, aborted } = answering(clock, 9, 1);
    const answer = hedge(operation, { afterMs: 10, clock });
    await clock.run(100);
    expect(await answer).toBe(1);
    expect(aborted).toEqual([]);
    expect(clock.pendingTimers).toBe(0);
  });

  it('hedges a slow attempt, takes the first success and aborts the others', async () => {
    const clock = new ManualClock();
    const { operation, aborted } = answering(clock, 50, 50, 5);
    const answer = hedge(operation, { afterMs: 10, attempts: 3, clock });
    await clock.run(25);
    expect(await answer).toBe(3);
    expect(aborted).toEqual([1, 2]);
    expect(clock.pendingTimers).toBe(0);
  });

  it('starts the next attempt immediately when all have failed, and rejects with the last error', async () => {
    const clock = new ManualClock();
    const { operation } = answering(clock, -1, -2);
    const answer = expect(hedge(operation, { afterMs: 10, clock })).rejects.toThrow('failure 2');
    await clock.run(3);
    await answer;
    expect(clock.pendingTimers).toBe(0);
  });

  it('waits for the others when one has failed, and makes no more attempts than allowed', async () => {
    const clock = new ManualClock();
    const { operation } = answering(clock, 50, -1, 1);
    const answer = hedge(operation, { afterMs: 10, clock });
    await clock.run(60);
    expect(await answer).toBe(1);
  });

  it('aborts all attempts when the caller cancels', async () => {
    const clock = new ManualClock();
    const { operation, aborted } = answering(clock, 50, 50);
    const controller = new AbortController();
    const { signal } = controller;
    const answer = expect(hedge(operation, { afterMs: 10, clock, signal })).rejects.toBe('enough');
    await clock.run(20);
    controller.abort('enough');
    await answer;
    expect(aborted).toEqual([1, 2]);
    expect(clock.pendingTimers).toBe(0);
  });
});
