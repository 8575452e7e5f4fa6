import { drawInteger, drawOne, seededRandom } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { type Filter, parseFilter, predicateOf } from '../../src/filter.ts';
import { openTextIndex, searchShards, type TextIndexOptions } from '../../src/text.ts';
import { codeOf } from '../failure.ts';
import { withSlowMerges } from '../slow-merges.ts';

type Row = Record<string, unknown> & { tags: string[] };

const FILTERS = ['tenant', 'value', 'tags'];
const VALUES = [null, true, false, -1.5, -1, 0, 2, 1e300, '', 'a', 'a\x01', 'ab', 'é', '𐐨'];
const WORDS = ['common', 'common', 'often', 'w1', 'w2', 'w12', '東京都'];

async function open(entries: Iterable<[string, object]>, options: Partial<TextIndexOptions> = {}) {
  const base = { store: new MemoryStore(), name: 't', fields: { body: 1 }, filters: FILTERS };
  const index = await openTextIndex({ ...base, ...options });
  await index.write(Array.from(entries, ([id, value]) => ({ type: 'put', id, value })));
  return index;
}

function passes(row: Row, where: Filter): boolean {
  return parseFilter(where, FILTERS).some((tests) =>
    tests.every((test) => [row[test.column]].flat().some(predicateOf(test))),
  );
}

it.each([undefined, 'tenant'])(
  'a filtered search equals one in an index of the matching documents, partitioned by %s',
  async (partitionBy) => {
    const random = seededRandom(Number(process.env.DS_FIRST_SEED ?? 0));
    const some = <T>(items: T[], count: number): T[] =>
      Array.from({ length: count }, () => drawOne(random, items));
    const index = await open([], { partitionBy });
    const rows = new Map<string, Row>();
    for (let step = 0; step < 24; step += 1) {
      const changes = Array.from({ length: 8 }, () => {
        const id = `d${drawInteger(random, 0, 60)}`;
        const tenant = drawOne(random, ['x', 'xy', 3, null]);
        const body = some(WORDS, 8).join(' ');
        const value = {
          body,
          tenant,
          value: drawOne(random, VALUES),
          tags: some(['p', 'q', 'r'], 2),
        };
        rows.set(id, value);
        return { type: 'put', id, value } as const;
      });
      await withSlowMerges(() => index.write(changes));
      const operator = drawOne(random, ['eq', 'ne', 'gt', 'gte', 'lt', 'lte']);
      const comparison = { value: { [operator]: drawOne(random, VALUES.slice(1)) } };
      const where = drawOne<Filter>(random, [
        comparison,
        { ...comparison, tenant: { in: ['x', null] } },
        { tenant: 'x', tags: 'p' },
        [{ tenant: 3 }, { tenant: 'xy', value: { ne: null } }],
        [{ tenant: 'x' }, { value: { gte: -1, lt: 2 } }],
      ]);
      const passing = [...rows].filter(([, row]) => passes(row, where));
      const expected = await open(passing);
      const options = { limit: 99, facets: ['tags', 'value'] };
      for (const query of ['common w1* -w2', '"often common" OR 京都', 'w13~']) {
        const found = index.search(query, { ...options, where });
        expect(found, JSON.stringify(where)).toEqual(expected.search(query, options));
      }
      const { total, facets } = index.search('', { ...options, where });
      expect(total).toBe(passing.length);
      for (const value of VALUES) {
        const count = facets!.value!.find((each) => each.value === value)?.count ?? 0;
        expect(count).toBe(passing.filter(([, row]) => row.value === value).length);
      }
    }
  },
);

it('a search within a partition reads a small part of the postings', async () => {
  const entries = Array.from({ length: 3_000 }, (_, at): [string, object] => [
    `${at}`,
    { body: 'common word', tenant: at % 500 },
  ]);
  const index = await open(entries, { filters: ['tenant'], partitionBy: 'tenant' });
  const options = { where: { tenant: 7 }, facets: ['tenant'], maxPostings: 400 };
  expect(index.search('common word', options).facets).toEqual({ tenant: [{ value: 7, count: 6 }] });
  expect(await codeOf(() => index.search('common word', { maxPostings: 5_000 }))).toBe(
    'INDEX_QUERY_LIMIT',
  );
});

it('partitions store each posting once', async () => {
  const entries = Array.from({ length: 1_000 }, (_, at): [string, object] => [
    `${at}`,
    { body: 'a b c d e f g h i j k l', tenant: at },
  ]);
  const bytesOf = async (partitionBy: string | undefined): Promise<number> => {
    const { store } = await open(entries, { filters: ['tenant'], partitionBy });
    return [...store.range()].reduce((sum, { key, value }) => sum + key.length + value.length, 0);
  };
  expect(await bytesOf('tenant')).toBeLessThan(1.25 * (await bytesOf(undefined)));
});

it.each([undefined, 'tenant'])(
  'the facets of a blank query count all documents, partitioned by %s',
  async (partitionBy) => {
    const entries = ['a', 'b', 'b'].map((tenant, at): [string, object] => [`${at}`, { tenant }]);
    const index = await open(entries, { partitionBy });
    const result = index.search(' ', { facets: ['tenant'] });
    expect(result.facets!.tenant).toEqual([
      { value: 'b', count: 2 },
      { value: 'a', count: 1 },
    ]);
    expect(await searchShards([index], '', { facets: ['tenant'] })).toEqual(result);
    expect(index.search('').total).toBe(0);
  },
);

it('a filter skips the pages that hold none of its documents', async () => {
  const body = 'common '.repeat(100);
  const entries = Array.from({ length: 600 }, (_, value): [string, object] => [
    `${value}`,
    { body, value },
  ]);
  const index = await open(entries);
  const where = { value: { in: [3, 400] } };
  const { hits } = index.search('common', { where, maxPostings: 150 });
  expect(hits.map(({ id }) => id)).toEqual(['3', '400']);
});

it('shards sum their facets, and dates compare as milliseconds', async () => {
  const entries = [1, 2, 3, 4].map((at): [string, object] => [
    `${at}`,
    { body: 'a '.repeat(at), value: new Date(at), tags: at < 4 ? ['p', 'p'] : [] },
  ]);
  const options = { where: { value: { gt: new Date(1) } }, facets: ['tags'] };
  const whole = (await open(entries)).search('a', options);
  expect(whole.facets!.tags).toEqual([
    { value: 'p', count: 2 },
    { value: null, count: 1 },
  ]);
  const shards = [await open(entries.slice(0, 2)), await open(entries.slice(2))];
  expect(await searchShards(shards, 'a', options)).toEqual(whole);
});

it('invalid filter values and names get a typed error', async () => {
  const index = await open([], { partitionBy: 'tenant' });
  for (const row of [{ value: {} }, { value: Number.NaN }, { value: 'a\0' }, { tenant: ['a'] }]) {
    expect(await codeOf(() => index.put('a', row))).toBe('INDEX_INVALID_VALUE');
  }
  for (const options of [
    { where: { body: 1 } },
    { facets: ['body'] },
    { where: { tenant: undefined } },
  ]) {
    expect(await codeOf(() => index.search('a', options as never))).toBe('INDEX_INVALID_QUERY');
  }
  expect(await codeOf(() => open([], { store: index.store }))).toBe('INDEX_MISMATCH');
  await expect(open([], { partitionBy: 'body' })).rejects.toThrow(/one of filters/);
});
