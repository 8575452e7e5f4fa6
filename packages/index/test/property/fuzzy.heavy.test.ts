import { MemoryStore } from '@ds/storage/memory';
import * as fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import { openTextIndex } from '../../src/text.ts';

/** Whether `edits` suffice, by trying each kind of edit at the first letter. */
function isWithin(a: readonly string[], b: readonly string[], edits: number): boolean {
  if (edits < 0) return false;
  if (a.length === 0 || b.length === 0) return a.length + b.length <= edits;
  if (a[0] === b[0]) return isWithin(a.slice(1), b.slice(1), edits);
  const after = (i: number, j: number): boolean => isWithin(a.slice(i), b.slice(j), edits - 1);
  const isSwap = a[0] === b[1] && a[1] === b[0];
  return after(1, 1) || after(0, 1) || after(1, 0) || (isSwap && after(2, 2));
}

/** Its letters have one to four bytes. */
const word = fc.array(fc.constantFrom('a', 'b', 'z', 'я', 'ა', '𐌰'), {
  minLength: 1,
  maxLength: 7,
});

it.each([undefined, 'tenant'])(
  'a fuzzy word finds what a scan does, in few ranges (partitionBy: %s)',
  async (partitionBy) => {
    const store = new MemoryStore();
    const index = await openTextIndex({
      store,
      name: 't',
      fields: { body: 1 },
      filters: ['tenant'],
      partitionBy,
    });
    const words = await fc.sample(word, { numRuns: 2_000 });
    await index.write(
      words.map((letters, at) => ({
        type: 'put',
        id: `${at}`,
        value: { body: letters.join(''), tenant: at % 2 },
      })),
    );
    const range = vi.spyOn(store, 'range');
    const agrees = (query: string[], edits: number): void => {
      range.mockClear();
      const { total } = index.search(`${query.join('')}~${edits}`);
      expect(total).toBe(words.filter((each) => isWithin(each, query, edits)).length);
      // About one for each of the 32 partitions.
      expect(range.mock.calls.length).toBeLessThan(40);
    };
    await fc.assert(fc.property(word, fc.constantFrom(1, 2), agrees), { numRuns: 25 });
  },
);
