import { afterEach, expect, it, vi } from 'vitest';
import { sleep, systemClock } from '../../src/index.ts';
import { recoveringClock } from '../../src/internal.ts';

afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

it('fake timers continue on the real ones, but only those of a clock that is used', async () => {
  const [used, abandoned] = [recoveringClock(), recoveringClock()];
  const fired: string[] = [];
  vi.useFakeTimers();
  // Fake time is far ahead of real time.
  vi.advanceTimersByTime(1e9);
  abandoned.setTimer(1, () => fired.push('abandoned'));
  used.setTimer(1, () => fired.push('cancelled')).cancel();
  used.setTimer(0, () => fired.push('immediate'));
  const slept = sleep(used, 2);
  vi.useRealTimers();
  used.monotonic();
  await slept;
  await sleep(systemClock, 0);
  expect(fired).toEqual(['immediate']);
});

it('a timer that was only late fires once', () => {
  vi.useFakeTimers();
  const clock = recoveringClock();
  const fire = vi.fn();
  clock.setTimer(10, fire);
  const late = vi.spyOn(systemClock, 'monotonic').mockReturnValue(1_000);
  clock.now();
  late.mockRestore();
  expect(vi.getTimerCount()).toBe(2);
  vi.runAllTimers();
  expect(fire).toHaveBeenCalledTimes(1);
});

it('on workerd, one call before a lost timer is due suffices to continue a loop', async () => {
  vi.useFakeTimers();
  vi.stubGlobal('WebSocketPair', class {});
  const clock = recoveringClock();
  let ticks = 0;
  let timer = clock.setTimer(100, function tick() {
    ticks += 1;
    timer = clock.setTimer(100, tick);
  });
  vi.clearAllTimers();
  clock.now();
  await vi.advanceTimersByTimeAsync(350);
  expect(ticks).toBe(3);
  timer.cancel();
  expect(vi.getTimerCount()).toBe(0);
});

it('a real timer is not handed to fake timers that are installed later', async () => {
  const slept = sleep(systemClock, 2);
  vi.useFakeTimers();
  await slept;
  expect(vi.getTimerCount()).toBe(0);
});
