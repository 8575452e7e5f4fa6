import { ManualClock } from '@ds/clock/memory';
import { sweepValidation } from '@ds/internal/sweep';
import { MemoryStore } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import { Cache } from '../../src/index.ts';
import * as entry from '../../src/write-behind.ts';
import {
  openWriteBehind,
  type WriteBehind,
  type WriteBehindOptions,
} from '../../src/write-behind.ts';
import { byHand, settled } from './by-hand.ts';

type Options = Partial<WriteBehindOptions<string, unknown>>;

async function create(options: Options = {}): Promise<{
  writes: WriteBehind<string, unknown>;
  cache: Cache<string, unknown>;
  clock: ManualClock;
  /** The batches that the database received, in order. */
  batches: Record<string, unknown>[];
}> {
  const clock = new ManualClock();
  const cache = new Cache<string, unknown>({ maxEntries: 3, clock, policy: 'lru' });
  const batches: Record<string, unknown>[] = [];
  const write: WriteBehindOptions<string, unknown>['write'] = async (changes) => {
    batches.push(Object.fromEntries(changes.map(({ key, value }) => [key, value])));
  };
  const ports = { store: new MemoryStore(), clock, random: () => 0.5 };
  const writes = await openWriteBehind({ cache, write, ...ports, ...options });
  return { writes, cache, clock, batches };
}

describe('a change', () => {
  it('is written later in a batch, coalesced by key', async () => {
    const { writes, cache, clock, batches } = await create();
    await writes.set('a', 1);
    await writes.set('a', 2);
    await writes.set('b', 3);
    await writes.delete('c');
    expect([cache.get('a'), writes.get('a'), batches.length]).toEqual([2, 2, 0]);
    await clock.run(99);
    expect(batches).toEqual([]);
    await clock.run(1);
    expect(batches).toEqual([{ a: 2, b: 3, c: undefined }]);
    expect(writes.status()).toMatchObject({ unwritten: 0, written: 3 });
    expect(clock.pendingTimers).toBe(0);
  });

  it('keeps a field that is named __proto__', async () => {
    const { writes, clock, batches } = await create();
    const text = '{"name":"ada","__proto__":{"isAdmin":true}}';
    await writes.set('a', JSON.parse(text));
    await clock.run(100);
    const written = batches[0]!.a as object;
    expect(JSON.stringify(written)).toBe(text);
    expect('isAdmin' in written).toBe(false);
  });

  it('is written as it was at set, even if the caller mutates it', async () => {
    const { writes, clock, batches } = await create();
    const cart: { items: unknown[] } = { items: [{ id: 7 }] };
    const set = writes.set('a', cart);
    cart.items.push('later');
    await set;
    cart.items.push('later still');
    await clock.run(100);
    expect(batches).toEqual([{ a: { items: [{ id: 7 }] } }]);
  });

  it('is readable after eviction while it is still unwritten', async () => {
    const { writes, cache } = await create();
    for (const key of 'abcdef') await writes.set(key, key.toUpperCase());
    await writes.delete('b');
    const load = (): never => expect.unreachable('the database would give an old value');
    expect([cache.get('a'), writes.get('a'), writes.get('b')]).toEqual([undefined, 'A', undefined]);
    expect([await writes.fetch('a', load), await writes.fetch('b', load)]).toEqual([
      'A',
      undefined,
    ]);
    expect(await writes.fetch('z', () => 'from the database')).toBe('from the database');
  });

  it('is visible immediately, so concurrent increments lose no update', async () => {
    const { writes } = await create();
    const count = (): Promise<void> => writes.set('a', ((writes.get('a') as number) ?? 0) + 1);
    const counted = Promise.all([count(), count(), count()]);
    expect(await writes.fetch('a', () => 'from the database')).toBe(3);
    await counted;
    const gone = writes.delete('a');
    expect(writes.get('a')).toBeUndefined();
    await gone;
  });

  it('is cached with its tags', async () => {
    const { writes, cache } = await create();
    await writes.set('a', 1, { tags: ['team'], ttlMs: 50 });
    await writes.flush();
    expect([cache.remainingMs('a'), cache.deleteTag('team'), writes.get('a')]).toEqual([
      50,
      1,
      undefined,
    ]);
    const wrong = { tag: 'team' } as object;
    await expect(writes.set('a', 2, wrong)).rejects.toThrow("no option 'tag'");
    expect(writes.get('a')).toBeUndefined();
  });

  it('waits while an earlier change to its key is in flight', async () => {
    const { work, answer } = byHand<void>();
    const told: unknown[] = [];
    const { writes, clock } = await create({
      write: (changes) => {
        told.push(changes.map(({ value }) => value));
        return work();
      },
    });
    await writes.set('a', 1);
    await clock.run(100);
    await writes.set('a', 2);
    await writes.set('a', 3);
    await clock.run(1_000);
    expect(told).toEqual([[1]]);
    answer();
    await clock.run(100);
    expect(told).toEqual([[1], [3]]);
    answer();
    await settled();
    expect(writes.status().unwritten).toBe(0);
  });

  it('that the database rejects is retried without blocking others', async () => {
    const errors: unknown[] = [];
    const database = new Map<string, unknown>();
    let isRepaired = false;
    const { writes, clock } = await create({
      write: async (changes) => {
        if (!isRepaired && changes.some(({ key }) => key === 'bad')) throw new Error('refused');
        for (const { key, value } of changes) database.set(key, value);
      },
      onError: (error) => errors.push(error),
    });
    await writes.set('bad', 0);
    for (let i = 0; i < 1_000; i += 1) await writes.set(`good ${i}`, i);
    await clock.run(600_000);
    expect([database.size, writes.status().unwritten]).toEqual([1_000, 1]);
    expect(errors.length).toBeGreaterThan(10);
    isRepaired = true;
    await clock.run(60_000);
    expect(database.get('bad')).toBe(0);
  });

  it('is rejected if the queue is full or the value is undefined', async () => {
    const { writes } = await create({ maxWaiting: 2 });
    await Promise.all([writes.set('a', 1), writes.set('b', 1)]);
    await expect(writes.set('c', 1)).rejects.toMatchObject({ code: 'CACHE_QUEUE_FULL' });
    await expect(writes.set('a', undefined)).rejects.toThrow(TypeError);
  });
});

describe('a queue', () => {
  it('writes immediately on flush, and drains on close', async () => {
    const { writes, batches, clock } = await create();
    await writes.set('a', 1);
    await writes.flush();
    void writes.set('b', 2);
    await Promise.all([writes.close(), writes.close()]);
    expect(batches).toEqual([{ a: 1 }, { b: 2 }]);
    expect(clock.pendingTimers).toBe(0);
    await expect(writes.set('c', 3)).rejects.toMatchObject({ code: 'CACHE_CLOSED' });
  });

  it('reports unwritten changes if close times out', async () => {
    const { writes, clock } = await create({ write: () => new Promise(() => {}) });
    await writes.set('a', 1);
    const flushed = writes.flush();
    const closed = writes.close({ timeoutMs: 50 });
    const outcomes = Promise.allSettled([flushed, closed]);
    await clock.run(50);
    const left = { code: 'CACHE_UNWRITTEN', unwritten: [{ key: 'a', value: 1 }] };
    expect(await outcomes).toMatchObject([{ reason: left }, { reason: left }]);
    expect(clock.pendingTimers).toBe(0);
  });

  it('writes nothing more once it is closed', async () => {
    let calls = 0;
    const { writes, clock } = await create({
      write: () => {
        calls += 1;
        return Promise.reject(new Error('away'));
      },
    });
    await writes.set('a', 1);
    const closed = writes.close({ timeoutMs: 1_000 });
    closed.catch(() => {});
    await clock.run(1_000);
    await expect(closed).rejects.toMatchObject({ cause: { message: 'away' } });
    const before = calls;
    await clock.run(100_000);
    expect([before > 2, calls]).toEqual([true, before]);
  });

  it('resumes after a restart', async () => {
    const store = new MemoryStore();
    const first = await create({ store, write: () => Promise.reject(new Error('away')) });
    await first.writes.set('a', 1);
    await first.writes.set('a', { deep: ['2'] });
    await first.writes.delete('b');
    await expect(create({ store })).rejects.toThrow('is open already');
    const closed = first.writes.close({ timeoutMs: 10 });
    closed.catch(() => {});
    await first.clock.run(10);
    await expect(closed).rejects.toThrow('2 changes are not written, and stay in the store');
    const cache = new Cache<string, unknown>({ maxEntries: 3 });
    cache.set('a', 'older');
    const second = await create({ store, cache });
    expect(second.writes.get('a')).toEqual({ deep: ['2'] });
    await second.writes.close();
    // The change's tags were not persisted.
    expect(second.writes.get('a')).toBeUndefined();
    expect(second.batches).toEqual([{ a: { deep: ['2'] }, b: undefined }]);
    expect([...store.range()]).toEqual([]);
  });

  it('accepts only values that round-trip through JSON', async () => {
    const { writes } = await create({ store: new MemoryStore() });
    for (const value of [new Date(), { a: new Map() }, [undefined], Number.NaN, 5n, () => 1]) {
      await expect(writes.set('a', value)).rejects.toThrow('plain data');
    }
    await expect(writes.set({} as string, 1)).rejects.toThrow('a string or a finite number');
    expect(writes.status().unwritten).toBe(0);
  });

  it('writes the records of docs/format.md, and rejects others', async () => {
    const store = new MemoryStore();
    const { writes } = await create({ store, name: 'q' });
    await writes.set('a', { n: 1 });
    await writes.delete('b');
    const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
    expect([...store.range()].map(({ key, value }) => [hex(key), hex(value)])).toEqual([
      ['01710000000000000001', `776201${Buffer.from('["a",{"n":1}]').toString('hex')}`],
      ['01710000000000000002', `776201${Buffer.from('["b"]').toString('hex')}`],
    ]);
    const key = Uint8Array.of(1, 0x72, 0, 0, 0, 0, 0, 0, 0, 7);
    await store.write([{ type: 'put', key, value: Uint8Array.of(0x77, 0x62, 2) }]);
    await expect(create({ store, name: 'r' })).rejects.toMatchObject({ code: 'CACHE_FORMAT' });
  });

  it('does not acknowledge a change that its store rejected', async () => {
    const store = new MemoryStore();
    const { writes, cache } = await create({ store });
    await writes.set('a', 1);
    await store.close();
    const setting = Promise.allSettled([2, 3, 4].map((value) => writes.set('a', value)));
    expect(writes.get('a')).toBe(4);
    const refused = await setting;
    const closed = { status: 'rejected', reason: { code: 'STORAGE_CLOSED' } };
    expect(refused).toMatchObject([closed, closed, closed]);
    expect([cache.get('a'), writes.get('a')]).toEqual([1, 1]);
  });
});

const cache = new Cache({ maxEntries: 3 });
sweepValidation(entry, {
  openWriteBehind: {
    args: () => [
      {
        cache,
        store: new MemoryStore(),
        write: async () => {},
        name: 'n',
        delayMs: 1,
        maxBatch: 2,
        maxWaiting: 9,
      },
    ],
  },
  CacheError: 'made by this package alone',
});
