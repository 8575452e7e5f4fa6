/** Appends take a path of their own into the tree. It must agree with a plain list. */
import { drawInteger, seededRandom } from '@ds/sim';
import type { Entry, Operation } from '@ds/storage';
import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openBtreeStore } from '../../src/index.ts';
import { seedsFrom } from '../seeds.ts';
import { text } from '../text.ts';

const flat = ({ key, value }: Entry): string => `${key.join()} ${value.join()}`;

it.each(seedsFrom(1, 60))('appended entries are read back (seed %d)', async (seed) => {
  const random = seededRandom(seed);
  const draw = (min: number, max: number): number => drawInteger(random, min, max);
  const fileSystem = new MemoryFileSystem();
  await using store = await openBtreeStore({ directory: 'd', fileSystem, pageBytes: 512 });
  const expected: Entry[] = [];
  for (let round = 0, next = 0; round < 6; round += 1) {
    // From empty values, which give a page the most cells, to values with overflow pages.
    const maxValueBytes = [0, 20, 140, 300][round % 4]!;
    const prefix = `${round}${'-'.repeat(draw(0, 90))}`;
    const batch = Array.from({ length: draw(1, 400) }, (): Operation => {
      next += draw(1, 30);
      const key = text(prefix + String(next).padStart(6, '0'));
      if (draw(0, 9) === 0) return { type: 'delete', key };
      const value = Uint8Array.from({ length: draw(0, maxValueBytes) }, (_, i) => next + i);
      return { type: 'put', key, value };
    });
    const entries = batch.filter((operation) => operation.type === 'put');
    expected.push(...entries);
    await (draw(0, 2) === 0 ? store.bulkLoad(entries) : store.write(batch));
    await store.checkpoint();
  }
  await store.verify();
  expect([...store.range()].map(flat)).toEqual(expected.map(flat));
  expect(expected.filter(({ key }) => store.get(key) === undefined)).toEqual([]);
});

it('appends fill their pages, also across checkpoints', async () => {
  const fileSystem = new MemoryFileSystem();
  await using store = await openBtreeStore({ directory: 'd', fileSystem, pageBytes: 512 });
  // The prefix takes 40 bytes once. Each cell takes 4 for its key, 1 for its tag, 2 for its slot
  // and 37 for its value, so ten cells fit in a page.
  for (let i = 0; i < 1_000; i += 1) {
    const key = text(`${'-'.repeat(40)}${String(i).padStart(4, '0')}`);
    await store.write([{ type: 'put', key, value: new Uint8Array(37) }]);
    if (i % 77 === 0) await store.checkpoint();
  }
  await store.checkpoint();
  expect((await store.verify()).leaves).toBe(100);
});
