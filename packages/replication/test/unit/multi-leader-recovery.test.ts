import { type Batch, StorageError, type WriteOptions } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { MultiLeader } from '../../src/index.ts';
import { DATA, STAGED } from '../../src/multi-leader/format.ts';
import { Leaders } from './leaders.ts';

let c: Leaders;
beforeEach(() => {
  c = new Leaders();
});
afterEach(() => c.close());

const kinds = (kv: MultiLeader): string[] => kv.status().problems.map(({ kind }) => kind);
const read = async (kv: MultiLeader, key: string): Promise<string | undefined> => {
  const entry = await kv.get(key);
  return entry && new TextDecoder().decode(entry.value);
};

async function until(holds: () => boolean): Promise<void> {
  const endMs = c.clock.monotonic() + 10_000;
  while (!holds() && c.clock.monotonic() < endMs) await new Promise(setImmediate);
  expect(holds()).toBe(true);
}

async function copyOf(id: string): Promise<MemoryStore> {
  const copy = new MemoryStore();
  await copy.write(Array.from(c.stores.get(id)!.range(), (entry) => ({ type: 'put', ...entry })));
  return copy;
}

it.each([1e11, -1e11])('a clock that is off by %d ms stops no leader', async (skewMs) => {
  c.skewMs.set('a', skewMs);
  const options = { conflicts: 'last-wins' } as const;
  const [a, b] = [await c.start('a', '', options), await c.start('b', '', options)];
  await Promise.all([a.put('k', 'skewed'), b.put('k', 'present')]);
  a.setNeighbors(['b']);
  await a.sync();
  expect(b.status().problems).toMatchObject([{ kind: 'clock-skew', node: 'a' }]);
  await b.put('k', 'later');
  c.skewMs.delete('a');
  await c.settle();
  expect([await read(a, 'k'), kinds(a), kinds(b)]).toEqual(['later', [], []]);

  // Neither leader has kept the wrong time: the later of two concurrent writes wins.
  for (const [first, second] of [
    [a, b],
    [b, a],
  ] as const) {
    c.network.cut('a', 'b');
    await first.put('race', 'first');
    c.clock.advance(50);
    await second.put('race', 'second');
    c.network.heal('a', 'b');
    await c.settle();
    expect(await read(first, 'race')).toBe('second');
  }
});

it('leaders of different installations exchange no data, and both say so', async () => {
  const a = await c.start('a', '', { installationId: 'production' });
  await (await c.start('b', '', { installationId: 'staging' })).put('k', 'staging');
  const b = await c.start('b', 'a');
  await expect(b.sync()).rejects.toThrow(/installation production/);
  expect([await read(a, 'k'), kinds(a), kinds(b)]).toEqual([
    undefined,
    ['foreign-peer'],
    ['foreign-peer'],
  ]);
  await expect(c.start('b', 'a', { installationId: 'production' })).rejects.toMatchObject({
    code: 'KV_REJECTED',
  });
  c.stores.delete('b');
  await (await c.start('b', 'a')).sync();
  expect(kinds(a)).toEqual([]);
});

it('deletes empty a disk that the log has filled, and puts resume', async () => {
  c.stores.set('a', new MemoryStore({ maxBytes: 200_000 }));
  const a = await c.start('a', '', { conflicts: 'last-wins' });
  await a.put('kept', 'v');
  while (await a.put('k', new Uint8Array(1000)).catch(() => false));
  expect([kinds(a), await read(a, 'kept')]).toEqual([['disk-full'], 'v']);
  const mixed = await Promise.allSettled([a.put('big', new Uint8Array(5000)), a.delete('k')]);
  expect(mixed).toMatchObject([{ reason: { code: 'KV_UNAVAILABLE' } }, { status: 'fulfilled' }]);
  await a.put('next', new Uint8Array(5000));
  expect([kinds(a), await read(a, 'big')]).toEqual([[], undefined]);
});

it('a snapshot that a full disk interrupts is never visible, and completes later', async () => {
  let state: 'roomy' | 'full' | 'freed' = 'roomy';
  class Filling extends MemoryStore {
    override async write(batch: Batch, options?: WriteOptions): Promise<void> {
      // The reserve has room for metadata only.
      const hasData = batch.some((each) => each.type === 'put' && each.key[0] === DATA);
      const fits = options?.useReserve && !hasData;
      if (state === 'full' && !fits) throw new StorageError('STORAGE_FULL', 'full');
      const isStaged = [...this.range({ prefix: Uint8Array.of(STAGED) })].length > 0;
      if (state === 'roomy' && isStaged) state = 'full';
      return super.write(batch, options);
    }
  }
  c.stores.set('b', new Filling());
  await (await c.start('a', '', { maxLogBytes: 1 })).put('k', 'v');
  let b = await c.start('b', 'a');
  await until(() => kinds(b).includes('disk-full'));
  b = await c.start('b', '');
  await expect(b.get('k')).rejects.toThrow(/free disk space/);
  await c.stop('a');
  state = 'freed';
  await until(() => b.status().keys === 1);
  expect([await read(b, 'k'), kinds(b)]).toEqual(['v', []]);
});

it('a snapshot whose source fails to read is never installed in part', async () => {
  let failures = 0;
  const store = new MemoryStore();
  c.stores.set('a', store);
  const a = await c.start('a', '', { maxLogBytes: 1 });
  for (let n = 0; n < 40; n += 1) await a.put(`k${n}`, new Uint8Array(20_000));
  const range = store.range.bind(store);
  const damage = vi.spyOn(store, 'range').mockImplementation((bounds) => ({
    ...range(bounds),
    *[Symbol.iterator]() {
      for (const [at, entry] of [...range(bounds)].entries()) {
        if (at === 30) {
          failures += 1;
          throw new StorageError('STORAGE_CORRUPT', 'a block is corrupt');
        }
        yield entry;
      }
    },
  }));
  const b = await c.start('b', 'a');
  await until(() => failures > 1 || b.status().keys > 0);
  expect(b.status().keys).toBe(0);

  damage.mockRestore();
  await until(() => b.status().keys === 40);
});

it('reports the changes that a restore has lost, until they return', async () => {
  const a = await c.start('a', '');
  const backup = await copyOf('a');
  // b hears of the write, but cannot store it.
  c.stores.set('b', new MemoryStore({ maxBytes: 2000 }));
  const b = await c.start('b', 'a');
  await a.put('k', new Uint8Array(5000));
  await until(() => kinds(b).includes('disk-full'));
  const original = c.stores.get('a')!;
  c.stores.set('a', backup);
  await c.start('a', 'b');
  await until(() => kinds(b).includes('lost-writes'));
  c.stores.set('a', original);
  await c.start('a', 'b');
  await until(() => !kinds(b).includes('lost-writes'));
});

it('a restored leader says so until it has caught up', async () => {
  const a = await c.start('a', '');
  const { bytes } = c.stores.get('a')!.status();
  const backup = new MemoryStore({ maxBytes: bytes + 500 });
  await backup.write(
    Array.from((await copyOf('a')).range(), (entry) => ({ type: 'put', ...entry })),
  );
  await a.put('k', new Uint8Array(5000));
  await (await c.start('b', 'a')).sync();
  const original = c.stores.get('a')!;
  c.stores.set('a', backup);
  const restored = await c.start('a', 'b');
  await until(() => kinds(restored).includes('stale-data'));
  c.stores.set('a', original);
  const current = await c.start('a', 'b');
  await current.sync();
  expect(kinds(current)).toEqual([]);
});
