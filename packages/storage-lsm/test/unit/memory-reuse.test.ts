/**
 * Reusing block and memtable buffers must never change data that a reader holds. Each property is
 * also checked against a mutant.
 */
import type { Memtable } from '@ds/storage/internal';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { Table, TableLookup } from '../../src/table/table.ts';
import { MemtablePool } from '../../src/write/memtable-pool.ts';
import { text, toText } from '../text.ts';
import { filledStore, keyText, settled } from './filled.ts';

afterEach(() => {
  vi.restoreAllMocks();
});

/** Whether values stay intact after their blocks are evicted. */
async function valuesStay(): Promise<boolean> {
  const { store, contents } = await filledStore({ blockCacheBytes: 2000 });
  await using _ = store;
  const values = store.getMany([...contents.keys()].map(text));
  return [...contents.values()].every((value, i) => toText(values[i]!) === value);
}

/** Whether a scan stays correct while lookups evict its blocks. */
async function rangesStay(): Promise<boolean> {
  const { store, contents } = await filledStore({ blockCacheBytes: 2000 });
  await using _ = store;
  for (const start of contents.keys()) {
    const range = store.range({ gte: text(start), limit: 2 })[Symbol.iterator]();
    range.next();
    for (let i = 0; i < contents.size; i += 9) store.get(text(keyText(i)));
    try {
      const second = range.next();
      if (second.done) continue;
      if (toText(second.value.value) !== contents.get(toText(second.value.key))) return false;
    } catch {
      return false;
    }
  }
  return true;
}

/** Whether a scan still reads its original memtable after that has been flushed. */
async function memtablesStay(): Promise<boolean> {
  const { store } = await filledStore({ memtableBytes: 4096 }, 3);
  await using _ = store;
  const range = store.range()[Symbol.iterator]();
  const seen: string[] = [];
  for (let i = 0; i < 400; i += 1) {
    await store.write([{ type: 'put', key: text(`new ${i}`), value: text('n'.repeat(60)) }]);
  }
  await settled(store);
  for (let step = range.next(); !step.done; step = range.next()) {
    seen.push(`${toText(step.value.key)}=${toText(step.value.value)}`);
  }
  const expected = [0, 1, 2].map((i) => `${keyText(i)}=${`value ${i} `.repeat(8)}`);
  return seen.join() === expected.join();
}

describe('the memtable that was flushed last', () => {
  const key = text(keyText(0));

  it('serves lookups until too many miss it', async () => {
    await using store = (await filledStore({ memtableBytes: 4096 }, 3)).store;
    await store.compactRange();
    const tableLookups = vi.spyOn(TableLookup.prototype, 'find');
    expect(toText(store.get(key)!)).toBe('value 0 '.repeat(8));
    expect(tableLookups).not.toHaveBeenCalled();
    for (let i = 0; i < 2000; i += 1) store.get(text('absent'));
    tableLookups.mockClear();
    expect(toText(store.get(key)!)).toBe('value 0 '.repeat(8));
    expect(tableLookups).toHaveBeenCalled();
  });

  it('never hides a later flush whose memtable a scan holds', async () => {
    await using store = (await filledStore({ memtableBytes: 4096 }, 3)).store;
    const first = store.compactRange();
    const written = store.write([{ type: 'put', key, value: text('new') }]);
    const scan = store.range()[Symbol.iterator]();
    scan.next();
    await Promise.all([first, written, store.compactRange()]);
    expect(toText(store.get(key)!)).toBe('new');
    scan.return?.();
  });
});

describe('buffer reuse', () => {
  it('does not affect values already read', async () => {
    expect(await valuesStay()).toBe(true);
    vi.spyOn(TableLookup.prototype, 'value').mockImplementation(function (this: TableLookup) {
      return this.valueBytes.subarray(this.valueStart, this.valueEnd);
    });
    expect(await valuesStay()).toBe(false);
  });

  it('does not affect the current block of a scan', async () => {
    expect(await rangesStay()).toBe(true);
    vi.spyOn(Table.prototype, 'copyOfBlock').mockImplementation(function (this: Table, index) {
      return this.block(index);
    });
    expect(await rangesStay()).toBe(false);
  });

  it('does not affect a memtable that a scan reads', async () => {
    expect(await memtablesStay()).toBe(true);
    const { retire } = MemtablePool.prototype;
    vi.spyOn(MemtablePool.prototype, 'retire').mockImplementation(function (
      this: MemtablePool,
      { data, nodes }: Memtable,
    ) {
      retire.call(this, { data, nodes, readers: 0 } as Memtable);
    });
    expect(await memtablesStay()).toBe(false);
  });
});
