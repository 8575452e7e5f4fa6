import { getEventListeners } from 'node:events';
import { GCProfiler, type HeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { Shutdown } from '../../src/index.ts';

const never = new Promise<never>(() => {});
const reason = new Error('out of time');
const clock = {
  setTimer(delayMs: number, fire: () => void) {
    const timer = setTimeout(fire, delayMs);
    return { cancel: () => clearTimeout(timer) };
  },
};

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A component with three pieces of background work that never end. */
function stuck() {
  const shutdown = new Shutdown({ clock, error: (message, facts) => new Error(message, facts) });
  const release = vi.fn();
  const close = (options?: unknown) =>
    shutdown.close(options, async () => {
      for (const work of [never, never, never]) await shutdown.wait(work);
      release();
    });
  return { shutdown, release, close };
}

it('all background work shares two seconds, which begin after the last write', async () => {
  const { shutdown, release, close } = stuck();
  const { signal } = new AbortController();
  void shutdown.track(new Promise((resolve) => setTimeout(resolve, 60_001)));
  const closed = close({ signal });

  await vi.advanceTimersByTimeAsync(61_999);
  expect(release).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(1);
  await closed;
  expect(vi.getTimerCount()).toBe(0);
  expect(getEventListeners(signal, 'abort')).toEqual([]);
});

it('the signal of a second call rejects all calls and writes, and releases once', async () => {
  const { shutdown, release, close } = stuck();
  const calls = [
    shutdown.track(never),
    shutdown.track(never),
    close(),
    close({ signal: AbortSignal.abort(reason) }),
  ];

  const facts = { unconfirmed: 2, cause: reason };
  expect(await Promise.allSettled(calls)).toMatchObject(calls.map(() => ({ reason: facts })));
  await expect(close()).rejects.toMatchObject(facts);
  expect(release).toHaveBeenCalledOnce();
  expect(vi.getTimerCount()).toBe(0);
});

it('an abort resolves if every write has settled', async () => {
  const { shutdown, release, close } = stuck();
  await expect(shutdown.track(Promise.reject(reason))).rejects.toBe(reason);
  await close({ signal: AbortSignal.abort() });
  expect(release).toHaveBeenCalledOnce();
});

class TestContext {
  readonly signal = AbortSignal.abort();
}

it.each([['SIGTERM'], [0], [null], [reason], [{ signal: 'SIGTERM' }], [new TestContext()]])(
  'as a callback, close ignores %s',
  async (argument) => {
    const { shutdown, close } = stuck();
    const written = shutdown.track(Promise.resolve('stored'));
    const closed = close(argument);
    await vi.runAllTimersAsync();
    expect(await Promise.all([written, closed])).toEqual(['stored', undefined]);
  },
);

it('keeps the results of settled writes out of the old generation', async () => {
  const { shutdown } = stuck();
  setFlagsFromString('--expose-gc');
  // Makes the component as old as that of a running service.
  runInNewContext('gc(); gc()');

  const profiler = new GCProfiler();
  profiler.start();
  // About 160 MB in all.
  const write = async (): Promise<void> => {
    for (let i = 0; i < 1_250; i += 1) await shutdown.track(Promise.resolve(Array(1_000).fill(i)));
  };
  await Promise.all(Array.from({ length: 16 }, write));

  const oldBytes = (heap: { heapSpaceStatistics: HeapSpaceStatistics[] }): number =>
    heap.heapSpaceStatistics.find(({ spaceName }) => spaceName === 'old_space')!.spaceUsedSize;
  const growths = profiler
    .stop()
    .statistics.map((gc) => oldBytes(gc.afterGC) - oldBytes(gc.beforeGC));
  expect(growths.reduce((sum, bytes) => sum + Math.max(0, bytes), 0)).toBeLessThan(16 * 2 ** 20);
});
