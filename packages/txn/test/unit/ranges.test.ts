import { SortedKeys } from '@ds/internal';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it, vi } from 'vitest';
import { openTransactions } from '../../src/index.ts';
import { inSpan } from '../../src/keys.ts';
import { Versions } from '../../src/local/mvcc.ts';

const keyOf = (n: number): string => String(n).padStart(4, '0');

it('keeps keys in order while chunks split and empty', () => {
  let seed = 1;
  const next = (): string => {
    seed = (seed * 48_271) % 0x7fffffff;
    return keyOf(seed % 3000);
  };
  const model = new Set(Array.from({ length: 700 }, next));
  const keys = new SortedKeys(model);
  const compare = (): void => {
    const sorted = [...model].sort();
    for (const lower of ['', next()]) {
      for (const upper of [undefined, next()]) {
        const span = { lower, upper };
        const within = (reverse: boolean) => [...keys.within({ span, reverse })].join();
        const expected = sorted.filter((key) => inSpan(key, span));
        expect(within(false)).toBe(expected.join());
        expect(within(true)).toBe(expected.reverse().join());
      }
    }
  };
  for (let round = 0; round < 2; round += 1) {
    for (let i = 0; i < 4000; i += 1) {
      const key = next();
      model.add(key);
      keys.add(key);
      if (i % 500 === 0) compare();
    }
    for (const key of round === 0 ? [...model].sort() : [...model]) {
      model.delete(key);
      keys.delete(key);
      if (model.size % 300 === 0) compare();
    }
  }
});

it('reads only the versions that a limited range passes', async () => {
  const db = await openTransactions({ store: new MemoryStore(), encoding: 'json' });
  let finish!: () => void;
  const finished = new Promise<void>((resolve) => {
    finish = resolve;
  });
  const report = db.run(async (tx) => {
    await tx.get('0000');
    await finished;
    return tx.range();
  });
  await db.serial((tx) => {
    for (let i = 0; i < 1000; i += 1) tx.put(keyOf(i), i);
  });
  expect(db.status().versionedKeys).toBe(1000);
  const find = vi.spyOn(Versions.prototype, 'find');
  const rows = await db.serial((tx) => {
    tx.delete('0500');
    return tx.range({ gte: '0500', limit: 2 });
  });
  const lookups = find.mock.calls.length;
  find.mockRestore();
  expect(rows.map(({ value }) => value)).toEqual([501, 502]);
  expect(lookups).toBeGreaterThan(0);
  expect(lookups).toBeLessThan(10);
  finish();
  expect(await report).toEqual([]);
  await db.close();
});
