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
