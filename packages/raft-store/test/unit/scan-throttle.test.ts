import { expect, it } from 'vitest';
import { ScanThrottle } from '../../src/snapshots/scan-throttle.ts';

/** A throttle on a clock whose timers fire immediately, and are recorded in `rests`. */
function start() {
  const rests: number[] = [];
  let [nowMs, position] = [0, 0];
  const clock = {
    now: () => nowMs,
    monotonic: () => nowMs,
    setTimer(delayMs: number, fire: () => void) {
      rests.push(delayMs);
      nowMs += delayMs;
      queueMicrotask(fire);
      return { cancel() {} };
    },
  };
  const throttle = new ScanThrottle(clock);
  throttle.observe(0, position);
  const { signal: never } = new AbortController();

  /** Reads pages that take `pageMs` each. The caller then works on each for `callerMs`. */
  async function scan(
    pages: number,
    { entries = 1_000, bytes = 1, writes = 1, pageMs = 10, callerMs = 0, signal = never } = {},
  ): Promise<number[]> {
    const entry = { key: Uint8Array.of(1), value: new Uint8Array(bytes), version: '1' };
    for (let page = 0; page < pages; page += 1) {
      await throttle.page(async () => {
        nowMs += pageMs;
        position += writes;
        throttle.observe(0, position);
        return { entries: Array.from({ length: entries }, () => entry) };
      }, signal);
      nowMs += callerMs;
    }
    return rests.splice(0);
  }
  return scan;
}

it('a scan leaves three quarters of the time to writers, with a bound on each rest', async () => {
  expect(await start()(3)).toEqual([30, 30]);
  expect(await start()(3, { entries: 1, bytes: 2 ** 18 })).toEqual([30, 30]);
  expect(await start()(3, { pageMs: 5_000 })).toEqual([250, 250]);
});

it('the time that the caller spends on a page counts as rest', async () => {
  expect(await start()(3, { callerMs: 20 })).toEqual([10, 10]);
});

it('a scan of an idle store only yields, also after the writers have stopped', async () => {
  const scan = start();
  expect(await scan(3, { writes: 0 })).toEqual([0, 0]);
  expect(await scan(2)).toEqual([0, 30]);
  expect((await scan(40, { writes: 0 })).at(-1)).toBe(0);
});

it('a small page, or one that took no time, is followed by no timer', async () => {
  expect(await start()(3, { entries: 10 })).toEqual([]);
  expect(await start()(3, { pageMs: 0 })).toEqual([]);
});

it('an abort ends a rest', async () => {
  const scan = start();
  await scan(1);
  await expect(scan(1, { signal: AbortSignal.abort('stop') })).rejects.toBe('stop');
});
