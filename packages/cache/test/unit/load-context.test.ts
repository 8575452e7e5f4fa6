/** What a loader runs with: its argument `context`, and its async context. */
import { expect, it } from 'vitest';
import { Cache, type LoadContext } from '../../src/index.ts';

function startLoad(signal?: AbortSignal) {
  let context!: LoadContext<number>;
  let finish!: (value: number) => void;
  const cache = new Cache<string, number>({ maxEntries: 9 });
  const load = (_: string, given: LoadContext<number>): Promise<number> => {
    context = given;
    return new Promise((resolve) => (finish = resolve));
  };
  const fetched = cache.fetch('a', load, { signal });
  return { cache, context, finish, fetched };
}

it("a loader's context can be copied, extended and modified like a plain object", async () => {
  const { context, finish, fetched } = startLoad();
  expect({ ...context }.signal).toBeInstanceOf(AbortSignal);
  expect(Object.keys(context).sort()).toEqual(['keep', 'previous', 'signal']);
  for (const view of [Object.create(context), new Proxy(context, {})]) {
    expect(view.signal).toBe(context.signal);
  }
  const { signal } = new AbortController();
  expect(Object.assign(context, { signal }).signal).toBe(signal);
  finish(1);
  await fetched;
});

it('a signal that is first read after the abort has its reason', async () => {
  const caller = new AbortController();
  const { cache, context, finish, fetched } = startLoad(caller.signal);
  caller.abort('gone');
  await expect(fetched).rejects.toBe('gone');
  expect(context.signal.reason).toBe('gone');

  finish(1);
  expect(await cache.fetch('a', () => 2)).toBe(2);
  expect(cache.status()).toMatchObject({ loads: 2, failedLoads: 1, loading: 0 });
});

it('a deadlock is detected after many hits, before the load and during it', async () => {
  const other = new Cache<string, number>({ maxEntries: 9 });
  const hitOften = async (key: string): Promise<void> => {
    for (let i = 0; i < 100; i += 1) await other.fetch(key, () => 1);
  };
  await hitOften('before');

  const cache = new Cache<string, number>({ maxEntries: 9 });
  const fetched = cache.fetch('a', () => hitOften('during').then(() => cache.fetch('a', () => 1)));
  await expect(fetched).rejects.toMatchObject({ code: 'CACHE_REENTRANT' });
});
