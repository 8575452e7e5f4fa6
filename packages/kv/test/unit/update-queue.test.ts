import { type Clock, sleep } from '@ds/clock';
import { World } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it, vi } from 'vitest';
import { jsonKv, type Kv, KvError, openKv, type UpdateOptions, update } from '../../src/index.ts';
import { UpdateQueue } from '../../src/update-queue.ts';

interface Scene {
  readonly clock: Clock;
  readonly faults: { isDown: boolean };
  attempts(): number;
  increment(options?: UpdateOptions, before?: () => Promise<unknown>): Promise<number>;
}

/** Runs `test` in simulated time, on a store whose calls take `latencyMs`. */
async function simulated<T>(latencyMs: number, test: (scene: Scene) => Promise<T>): Promise<T> {
  await using world = new World({ seed: 1 });
  const node = world.addNode('a', async ({ clock, random }) => {
    const store = await openKv({ store: new MemoryStore(), clock, random });
    const faults = { isDown: false };
    const travel = async (): Promise<void> => {
      await sleep(clock, latencyMs);
      if (faults.isDown) throw new KvError('KV_UNAVAILABLE', 'the store is down');
    };
    const kv: Kv = {
      ...store,
      get: (...args) => travel().then(() => store.get(...args)),
      put: (...args) => travel().then(() => store.put(...args)),
    };
    let attempts = 0;
    const increment: Scene['increment'] = (options, before) => {
      const change = async (count = 0): Promise<number> => {
        attempts += 1;
        await before?.();
        return count + 1;
      };
      // Each call has a view of its own.
      return update(jsonKv<number>(kv), 'n', change, { clock, random, ...options });
    };
    return { result: await test({ clock, faults, attempts: () => attempts, increment }) };
  });
  await world.runUntil(() => node.state === 'running', { withinMs: 600_000 });
  return node.handle.result;
}

const times = <T>(length: number, call: () => T): T[] => Array.from({ length }, call);

const burst = (callers: number, latencyMs = 1): Promise<number> =>
  simulated(latencyMs, async ({ increment, attempts }) => {
    const counts = await Promise.all(times(callers, increment.bind(null, {}, undefined)));
    expect(new Set(counts).size).toBe(callers);
    return attempts() / callers;
  });

it.each([10, 200])('%i concurrent updates need at most two attempts each', async (callers) => {
  expect(await burst(callers)).toBeLessThanOrEqual(2);
});

it('without the queue, attempts grow with the callers', async () => {
  const planted = vi.spyOn(UpdateQueue, 'find').mockReturnValue(undefined);
  expect(await burst(40).finally(() => planted.mockRestore())).toBeGreaterThan(4);
});

it('a slow store neither dissolves the queue nor times its calls out', async () => {
  expect(await burst(20, 2000)).toBeLessThanOrEqual(2);
});

it('steady callers need one attempt per update', () =>
  simulated(1, async ({ increment, attempts }) => {
    const caller = async (): Promise<void> => {
      for (let round = 0; round < 20; round += 1) await increment();
    };
    await Promise.all(times(10, caller));
    expect(attempts()).toBeLessThan(200 + 20);
  }));

it('a change that waits for another update of its key does not deadlock', () =>
  simulated(1, async ({ increment }) => {
    let runs = 0;
    const nestInRetry = async () => ++runs === 2 && increment();
    expect(await Promise.all([increment(), increment({}, nestInRetry)])).toEqual([1, 3]);
  }));

it('a waiting call obeys its signal and its timeoutMs', () =>
  simulated(10, async ({ clock, increment }) => {
    const ahead = Promise.all(times(50, () => increment()));
    await sleep(clock, 50);
    const controller = new AbortController();
    const cancelled = increment({ signal: controller.signal });
    controller.abort(new Error('cancelled'));
    await expect(cancelled).rejects.toThrow('cancelled');
    const startMs = clock.monotonic();
    const [limited] = await Promise.allSettled([increment({ timeoutMs: 100 })]);
    expect(clock.monotonic() - startMs).toBeLessThan(150);
    expect(Math.max(...(await ahead))).toBe(limited.status === 'fulfilled' ? 51 : 50);
  }));

it('waiting calls learn of an outage together', () =>
  simulated(100, async ({ clock, faults, increment }) => {
    const calls = Promise.allSettled(times(50, () => increment()));
    await sleep(clock, 250);
    faults.isDown = true;
    const startMs = clock.monotonic();
    const failed = (await calls).filter(({ status }) => status === 'rejected');
    expect(failed).toHaveLength(49);
    expect(clock.monotonic() - startMs).toBeLessThan(300);
  }));
