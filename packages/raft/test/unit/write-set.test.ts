/** Range reads in a write set do not scan all changes. */
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { WriteSet } from '../../src/state-machine/write-set.ts';

let looks = 0;

class Watched extends Uint8Array {
  override get length(): number {
    looks += 1;
    return super.length;
  }
}

it('a range read costs only the entries it yields, regardless of the batch size', () => {
  const changes = new WriteSet(new MemoryStore(), { maxKeyBytes: 10, maxValueBytes: 10 });
  // A stored user key is the byte 1 followed by the key.
  const set = (i: number): void => changes.set(Watched.of(1, i >> 8, i & 255), Uint8Array.of(1));
  for (let i = 0; i < 2_000; i += 1) set(i);
  const found = (): number => [...changes.range({ prefix: Uint8Array.of(3, 7) })].length;
  expect(found()).toBe(1);
  looks = 0;
  for (let i = 2_000; i < 2_010; i += 1) {
    set(i);
    expect(found()).toBe(1);
  }
  expect(looks).toBeLessThan(2_000);
});

it('a range that writes ahead of itself yields the same entries however commands are batched', async () => {
  const scan = async (isSameBatch: boolean): Promise<number[]> => {
    const store = new MemoryStore();
    const limits = { maxKeyBytes: 10, maxValueBytes: 10 };
    let changes = new WriteSet(store, limits);
    for (const n of [1, 2, 3]) changes.put(Uint8Array.of(n), Uint8Array.of(n));
    if (!isSameBatch) {
      await store.write(changes.operations());
      changes = new WriteSet(store, limits);
    }
    return Array.from(changes.range(), ({ value }) => {
      changes.put(Uint8Array.of(2), Uint8Array.of(9));
      changes.delete(Uint8Array.of(3));
      return value[0]!;
    });
  };
  expect([await scan(true), await scan(false)]).toEqual([
    [1, 2, 3],
    [1, 2, 3],
  ]);
});
