import { orAborted } from '@ds/internal';
import { type Kv, openKv, scan } from '@ds/kv';
import { MemoryStore } from '@ds/storage/memory';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { toText } from '../../src/format/keys.ts';
import { openSharded, type ShardedOptions, SpreadCounter } from '../../src/index.ts';
import { coalescing } from '../../src/routing/read-coalescing.ts';

/** A router by hash over two shards whose reads are counted, and can be held back once served. */
async function setUp(options: Partial<ShardedOptions> = {}) {
  const seen = { gets: 0, entries: 0, gate: Promise.resolve() };
  const counted = async (): Promise<Kv> => {
    const kv = await openKv({ store: new MemoryStore() });
    const get: Kv['get'] = async (...args) => {
      seen.gets += 1;
      const [entry] = await Promise.all([kv.get(...args), seen.gate]);
      return entry;
    };
    const range: Kv['range'] = async (...args) => {
      const page = await kv.range(...args);
      seen.entries += page.entries.length;
      return page;
    };
    return { ...kv, get, range };
  };
  const [a, b] = [await counted(), await counted()];
  const kv = await openSharded({ name: 's', map: a, shards: { a, b }, by: 'hash', ...options });
  return { kv, seen };
}

describe('a scan by hash', () => {
  it.each([
    [1_500, 10],
    [400, 20_000],
  ])('of %i values of %i bytes reads at most three times what it returns', async (count, bytes) => {
    const { kv, seen } = await setUp();
    const value = new Uint8Array(bytes);
    await Promise.all(Array.from({ length: count }, (_, i) => kv.put(`key/${i}`, value)));
    seen.entries = 0;
    let returned = 0;
    for await (const _ of scan(kv)) returned += 1;
    expect(returned).toBe(count);
    expect(seen.entries).toBeLessThanOrEqual(3 * count);
  });

  it('returns exact pages, however unevenly the keys fill the slots', async () => {
    const keys = fc.uniqueArray(fc.stringMatching(/^[a-f][a-z]{1,3}$/), {
      maxLength: 80,
      size: 'max',
    });
    const settings = [
      fc.constantFrom(2, 16, 70),
      fc.integer({ min: 1, max: 90 }),
      fc.boolean(),
    ] as const;
    const isExact = fc.property(keys, ...settings, async (all, slots, limit, reverse) => {
      const { kv } = await setUp({ slots, partitionKey: (key) => key.subarray(0, 1) });
      await Promise.all(all.map((key) => kv.put(key, '')));
      const sorted = reverse ? all.toSorted().reverse() : all.toSorted();
      const { entries, more } = await kv.range({ limit, reverse });
      expect(entries.map(({ key }) => toText(key))).toEqual(sorted.slice(0, limit));
      expect(more).toBe(all.length > limit);
      await kv.close();
    });
    await fc.assert(isExact, { seed: 1, numRuns: 25 });
  });
});

it('concurrent reads of a key share a few, and none misses an earlier write', async () => {
  const { kv, seen } = await setUp();
  await kv.put('hot', 'old');
  let open = (): void => {};
  [seen.gets, seen.gate] = [0, new Promise((resolve) => (open = resolve))];
  const early = Array.from({ length: 100 }, () => kv.get('hot'));
  await kv.put('hot', 'new');
  const cancelled = new AbortController();
  const gone = kv.get('hot', { signal: cancelled.signal });
  const late = [kv.get('hot'), kv.get('hot')];
  cancelled.abort('no longer needed');
  await expect(gone).rejects.toBe('no longer needed');
  open();
  const [one, other] = await Promise.all([...late, ...early]);
  expect([toText(one!.value), seen.gets]).toEqual(['new', 5]);
  expect(one!.value).not.toBe(other!.value);
});

describe('a spread counter', () => {
  it('counts the increments of many writers on several shards, whatever the reader expects', async () => {
    const { kv } = await setUp();
    const write = async (counter: SpreadCounter): Promise<void> => {
      for (let round = 0; round < 20; round += 1)
        await Promise.all([counter.add(), counter.add(-3)]);
    };
    await Promise.all([4, 16, 64].map((parts) => write(new SpreadCounter(kv, 'likes', { parts }))));
    expect(await new SpreadCounter(kv, 'likes', { parts: 1 }).get()).toBe(-120);
    expect(await new SpreadCounter(kv, 'other').get()).toBe(0);
    const { entries } = await kv.range();
    expect(new Set(entries.map(({ key }) => kv.shardOf(key))).size).toBe(2);
  });

  it('rejects a foreign value and an overflow, and changes nothing', async () => {
    const { kv } = await setUp();
    await kv.put('counter-0/taken', 'text');
    await expect(new SpreadCounter(kv, 'taken').add()).rejects.toThrow('choose another name');
    const counter = new SpreadCounter(kv, 'big', { parts: 1 });
    await counter.add(Number.MAX_SAFE_INTEGER);
    await expect(counter.add()).rejects.toThrow('safe integer');
    expect(await counter.get()).toBe(Number.MAX_SAFE_INTEGER);
  });
});

it('a shared read that nobody waits for any more does not hold up later ones', async () => {
  let isDown = true;
  const get = coalescing((_, { signal }) =>
    isDown ? orAborted(new Promise<never>(() => {}), signal) : Promise.resolve(undefined),
  );
  const read = (signal?: AbortSignal) =>
    get(Uint8Array.of(1), { consistency: 'linearizable', fence: [], bookmark: undefined, signal });
  for (let round = 0; round < 5; round += 1) {
    const callers = Array.from({ length: 6 }, () => new AbortController());
    const reads = callers.map(({ signal }) => read(signal).catch(() => {}));
    for (const [index, caller] of callers.entries()) {
      caller.abort();
      await reads[index];
    }
  }
  isDown = false;
  expect(await read()).toBeUndefined();
});
