import { drawInteger, seededRandom } from '@ds/sim';
import { expect, it } from 'vitest';
import { KeyTable, type Location } from '../../src/key-table.ts';
import { seedsFrom } from '../seeds.ts';
import { text, toText } from '../text.ts';

it.each(seedsFrom(1, 3))('the table equals a Map as it grows and shrinks (seed %i)', (seed) => {
  const random = seededRandom(seed);
  const table = new KeyTable(seed);
  const model = new Map<string, Location>();
  let mismatches = 0;
  let peakBytes = 0;
  for (const putShare of [0.9, 0.5, 0, 0]) {
    for (let step = 0; step < 25_000; step += 1) {
      const number = drawInteger(random, 0, 12_000);
      const name = `${number}`.padEnd(number % 23, '\xff');
      const location = {
        file: step,
        offset: 2 ** 31 + step,
        length: number,
        checksum: 2 ** 32 - 1,
      };
      const isPut = random() < putShare;
      const former = isPut ? table.set(text(name), location) : table.delete(text(name));
      if (former?.offset !== model.get(name)?.offset) mismatches += 1;
      if (isPut) model.set(name, location);
      else model.delete(name);
    }
    const sorted = table.sorted();
    const found = Array.from({ length: sorted.length }, (_, index) => [
      toText(sorted.keyAt(index)),
      sorted.valueAt(index),
    ]);
    const expected = [...model].sort(([a], [b]) => (a < b ? -1 : 1));
    expect(JSON.stringify(found)).toBe(JSON.stringify(expected));
    expect([mismatches, table.size]).toEqual([0, model.size]);
    peakBytes = Math.max(peakBytes, table.memoryBytes);
  }
  expect(table.memoryBytes).toBeLessThan(peakBytes / 8);
});
