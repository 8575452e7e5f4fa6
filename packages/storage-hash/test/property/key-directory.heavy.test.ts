import { drawInteger, seededRandom } from '@ds/sim';
import { type TreeNode, walk } from '@ds/storage/internal';
import { expect, it } from 'vitest';
import { KeyDirectory } from '../../src/key-directory.ts';
import type { Location } from '../../src/key-table.ts';
import { seedsFrom } from '../seeds.ts';
import { text, toText } from '../text.ts';

const at = (offset: number): Location => ({ file: 1, offset, length: 0, checksum: 0 });
const listed = (root: TreeNode<Location>): string =>
  JSON.stringify(Array.from(walk(root, {}), ({ key, value }) => [toText(key), value.offset]));

it.each(seedsFrom(1, 3))(
  'a snapshot that is first read after changes is unchanged (seed %i)',
  (seed) => {
    const random = seededRandom(seed);
    // Many keys are prefixes of others, or differ only in trailing zeros.
    const byte = (): string => '\0\0a\xff'[drawInteger(random, 0, 3)]!;
    const drawName = (): string =>
      Array.from({ length: drawInteger(random, 1, 14) }, byte).join('');
    for (const count of [0, 1, 60, 8000]) {
      const keys = new KeyDirectory(seed);
      const model = new Map<string, number>();
      const expected = (): string =>
        JSON.stringify([...model].sort(([a], [b]) => (a < b ? -1 : 1)));
      const change = (steps: number, putShare: number): void => {
        for (let step = 0; step < steps; step += 1) {
          const name = drawName();
          if (random() < putShare) {
            keys.put(text(name), at(step));
            model.set(name, step);
          } else {
            keys.delete(text(name));
            model.delete(name);
          }
        }
      };
      change(count, 1);
      const [frozen, before] = [keys.freeze(), expected()];
      change(100, 0.5);
      keys.deleteRange(text('\0a'), text('a\xff'));
      for (const name of model.keys()) if (name >= '\0a' && name < 'a\xff') model.delete(name);
      expect(listed(keys.freeze())).toBe(expected());
      expect(listed(frozen)).toBe(before);
    }
  },
);

it('recovery keeps the keys sorted only while range deletions are frequent', () => {
  const keys = new KeyDirectory(1);
  const replayer = keys.replayer();
  const put = (from: number, to: number): void => {
    for (let number = from; number < to; number += 1) replayer.put(text(`${number}`), at(number));
  };
  put(1000, 2000);
  replayer.deleteRange(text('1000'), text('1100'));
  put(2000, 2010);
  expect(keys.isSorted).toBe(true);
  put(2010, 3000);
  expect(keys.isSorted).toBe(false);
  replayer.deleteRange(text('1900'), text('2900'));
  expect(keys.size).toBe(900);
});
