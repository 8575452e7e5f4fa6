import { afterEach, expect, it, vi } from 'vitest';
import { systemClock } from '../../src/index.ts';

afterEach(() => {
  vi.useRealTimers();
});

it('the system clock follows a test tool that replaces time', () => {
  vi.useFakeTimers();
  const startMs = systemClock.monotonic();
  let isOver = false;
  systemClock.setTimer(60_000, () => {
    isOver = true;
  });
  vi.advanceTimersByTime(60_000);
  expect(systemClock.monotonic() - startMs).toBe(60_000);
  expect(isOver).toBe(true);
  vi.useRealTimers();
  const realMs = systemClock.monotonic();
  while (systemClock.monotonic() === realMs);
});

it('after many cancelled timers, one with the same delay keeps the process alive, and fires', async () => {
  const countTimers = (): number =>
    process.getActiveResourcesInfo().filter((resource) => resource === 'Timeout').length;
  const fired: string[] = [];
  const before = countTimers();
  for (let i = 0; i < 5; i += 1)
    systemClock.setTimer(1_000, () => fired.push('cancelled')).cancel();
  expect(countTimers()).toBe(before);

  const { promise, resolve } = Promise.withResolvers<void>();
  systemClock.setTimer(1_000, resolve);
  expect(countTimers()).toBe(before + 1);
  await promise;
  expect(fired).toEqual([]);
});
