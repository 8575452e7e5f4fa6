import { expect, it } from 'vitest';
import { compareKeys, hashKey, type Key, KeyTable } from '../../src/batch/keys.ts';
import { decodePage, encodePage } from '../../src/batch/pages.ts';
import { LEFT, RIGHT } from '../../src/batch/plan.ts';
import { type Group, ShuffleBuffer } from '../../src/batch/shuffle.ts';

/** The pages of the one run that `rows` make, each as JSON. */
function pagesOf(rows: readonly (readonly [Key, unknown])[]): string[] {
  const texts: string[] = [];
  const shuffle = { side: LEFT, order: 'hashed', isPartitioned: false } as const;
  const buffer = new ShuffleBuffer(shuffle, 1, 2 ** 30, (_, pages) => {
    for (const page of pages)
      texts.push(Array.isArray(page) ? JSON.stringify(page) : `[${page.json}]`);
  });
  for (const [key, value] of rows) buffer.add(key, value);
  buffer.flush();
  return texts;
}

function rowsOf(pages: readonly string[]): unknown[] {
  const groups = pages.flatMap((page) => JSON.parse(page) as Group[]);
  return groups.flatMap(([key, , values]) => values.map((value) => [key, value]));
}

it('the values of frequent keys keep their order, in pages of a bounded size', () => {
  const rows = Array.from({ length: 3_000 }, (_, at): [Key, unknown] => {
    const key = at % 100 === 0 ? at : at % 2 === 0 ? 'small' : ['grows', '"'];
    return [key, { at, text: 'x'.repeat(Array.isArray(key) && at > 2_600 ? 2_000 : 30) }];
  });
  const pages = pagesOf(rows);
  expect(rowsOf(pages)).toEqual(rows.toSorted(([a], [b]) => hashKey(a) - hashKey(b)));
  expect(Math.max(...pages.map(({ length }) => length))).toBeLessThan(64 * 1024);
});

it('keys with the same hash stay apart, and are ordered by value', () => {
  const seen = new Map<number, string>();
  let key = '';
  for (let at = 0; !seen.has(hashKey((key = `key ${at}`))); at += 1) seen.set(hashKey(key), key);
  const [low, high] = [seen.get(hashKey(key))!, key].sort(compareKeys) as [string, string];
  const rows = [high, low, high].map((each, at) => [each, at] as const);
  expect(rowsOf(pagesOf(rows))).toEqual([rows[1], rows[0], rows[2]]);
});

it('a table finds every key after it has grown', () => {
  const table = new KeyTable<number>();
  const keys = Array.from({ length: 2_000 }, (_, at) => [at]);
  for (const key of keys) table.insert(key, hashKey(key), key[0]!);
  expect(keys.map(([at]) => [table.find([at!], hashKey([at]))?.value])).toEqual(keys);
  expect(table.find([-1], hashKey([-1]))).toBeUndefined();
});

it('a page decodes to its groups, whatever their keys, sides and values', () => {
  const keys: Key[] = [0, 3, 'a\n', null, [], [[]], [1], ['a', [2, null], true]];
  const page = keys.flatMap((key) =>
    [[0], [[1, 1, [1]]], [null], [1, {}]].flatMap((values): Group[] => [
      [key, LEFT, values],
      [key, RIGHT, values],
    ]),
  );
  expect(decodePage(encodePage(page))).toEqual(page);
});
