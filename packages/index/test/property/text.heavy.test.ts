import { drawInteger, drawOne, seededRandom } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { IndexError } from '../../src/index.ts';
import { openTextIndex } from '../../src/text.ts';
import { withSlowMerges } from '../slow-merges.ts';

const open = () =>
  openTextIndex({ store: new MemoryStore(), name: 't', fields: { body: 1 }, suffixes: true });

function editDistance(a: readonly string[], b: readonly string[]): number {
  if (a.length === 0 || b.length === 0) return a.length + b.length;
  if (a[0] === b[0]) return editDistance(a.slice(1), b.slice(1));
  const skips = [[1, 1], [1, 0], [0, 1], ...(a[0] === b[1] && a[1] === b[0] ? [[2, 2]] : [])];
  return 1 + Math.min(...skips.map(([i, j]) => editDistance(a.slice(i), b.slice(j))));
}

it('fuzzy, prefix and suffix queries find exactly the matching words', async () => {
  const word = fc.string({
    unit: fc.constantFrom('a', 'b', 'z', 'ж', '𐐨'),
    minLength: 1,
    maxLength: 4,
  });
  const property = fc.property(
    fc.uniqueArray(word, { maxLength: 60, size: 'max' }),
    word,
    async (words, query) => {
      const index = await open();
      await index.write(words.map((id) => ({ type: 'put', id, value: { body: id } })));
      const check = (text: string, test: (word: string) => boolean): void => {
        const found = index.search(text, { limit: 99 }).hits.map(({ id }) => id);
        expect(found.sort()).toEqual(words.filter(test).sort());
      };
      for (const edits of [1, 2])
        check(`${query}~${edits}`, (each) => editDistance([...each], [...query]) <= edits);
      check(`${query}*`, (each) => each.startsWith(query));
      check(`*${query}`, (each) => each.endsWith(query));
    },
  );
  await fc.assert(property, { numRuns: 40 });
});

it('any query gives a result or a typed error', async () => {
  const index = await open();
  await index.put('a', { body: 'a b' });
  const unit = fc.constantFrom(
    ...'a b ( ) " * ~ - : body: OR AND NOT 1 \ud800 é'.split(' '),
    ' ',
    ' ',
  );
  const property = fc.property(fc.string({ unit }), (query) => {
    try {
      expect(index.search(query).total).toBeLessThan(2);
    } catch (error) {
      expect(error).toBeInstanceOf(IndexError);
    }
  });
  await fc.assert(property, { numRuns: 1_000 });
});

it('an unfinished merge changes no result', async () => {
  const random = seededRandom(Number(process.env.DS_FIRST_SEED ?? 0));
  const vocabulary = [
    'common',
    'common',
    'often',
    ...Array.from({ length: 40 }, (_, at) => `w${at}`),
  ];
  const index = await open();
  const documents = new Map<string, object>();
  let duringMerges = 0;
  for (let step = 0; step < 60; step += 1) {
    const changes = Array.from({ length: 12 }, () => {
      const id = `d${drawInteger(random, 0, 150)}`;
      const value = {
        body: Array.from({ length: 20 }, () => drawOne(random, vocabulary)).join(' '),
      };
      documents.delete(id);
      if (random() < 0.2) return { type: 'delete', id } as const;
      documents.set(id, value);
      return { type: 'put', id, value } as const;
    });
    await withSlowMerges(() => index.write(changes));
    if (index.status().merges === 0 || step % 3 > 0) continue;
    duringMerges += 1;
    const rebuilt = await open();
    await rebuilt.write(Array.from(documents, ([id, value]) => ({ type: 'put', id, value })));
    for (const query of ['common', '"common often"', 'w1* -w2', '*9', 'w33~']) {
      expect(index.search(query, { limit: 30 })).toEqual(rebuilt.search(query, { limit: 30 }));
    }
  }
  expect(duringMerges).toBeGreaterThan(3);
});
