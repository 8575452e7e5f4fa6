import { ManualClock } from '@ds/clock/memory';
import { type Entry, type Kv, KvError } from '@ds/kv';
import { expect, it, vi } from 'vitest';
import { YieldRequests } from '../../src/stores/layered/yield-requests.ts';

const [HOT, OTHER] = [Uint8Array.of(1), Uint8Array.of(2)];
const STEP_MS = 25;

/** Two processes. All slots of their store share one value, as if every key collided. */
function competing() {
  const clock = new ManualClock();
  const { signal } = new AbortController();
  let stored: Partial<Entry> | undefined;
  const get = vi.fn(async () => stored);
  const put = vi.fn(async (_: string, value: string) => {
    stored = { value: Buffer.from(value), version: `${clock.monotonic()}` };
  });
  const open = () => new YieldRequests({ get, put } as unknown as Kv, clock, signal);
  const [winner, loser] = [open(), open()];
  const step = async (isStarving: boolean): Promise<void> => {
    if (isStarving) loser.request(HOT, 50);
    clock.advance(STEP_MS);
    await new Promise(setImmediate);
  };
  return {
    get,
    put,
    step,
    async write(times: number, isStarving: boolean): Promise<void> {
      for (let i = 0; i < times; i += 1) {
        winner.noteAttempt(HOT, false);
        await step(isStarving);
      }
    },
    async delayMs(key: Uint8Array, isStarving: boolean): Promise<number> {
      const startMs = clock.monotonic();
      let isDone = false;
      void winner.wait([{ key }], signal).then(() => (isDone = true));
      await new Promise(setImmediate);
      while (!isDone) await step(isStarving);
      return clock.monotonic() - startMs;
    },
  };
}

it('only a hot key is polled, and an old request delays nothing', async () => {
  const { get, step, write, delayMs } = competing();
  await step(true);
  await write(3, false);
  expect(get).not.toHaveBeenCalled();
  await write(2, false);
  expect(await delayMs(HOT, false)).toBe(0);
  await write(38, false);
  expect(get).toHaveBeenCalledTimes(5);
});

it('a request delays only its key, for a bounded time, and expires unless repeated', async () => {
  const { write, delayMs } = competing();
  await write(16, true);
  expect(await delayMs(OTHER, true)).toBe(0);
  expect(await delayMs(HOT, true)).toBe(10_000);
  expect(await delayMs(HOT, false)).toBeLessThan(600);
});

it('failed polls and requests are repeated', async () => {
  const { get, put, write, delayMs } = competing();
  for (const call of [get, put]) call.mockRejectedValueOnce(new KvError('KV_UNAVAILABLE', 'down'));
  await write(16, true);
  expect(await delayMs(HOT, false)).toBeGreaterThan(0);
});
