import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { ListOptions, ObjectStore } from '../../src/index.ts';
import { listPage, positionOf } from '../../src/listing.ts';
import { type Listing, lastOf, visiblePage } from '../../src/s3/server/visible-page.ts';

/** Lists `keys`, and counts the entries that it returns. */
function storeOf(keys: readonly string[]): ObjectStore & { entries: number } {
  const sorted = [...new Set(keys)]
    .sort((a, b) => (positionOf(a) < positionOf(b) ? -1 : 1))
    .map((key) => ({ key, size: 0, version: '', modifiedMs: 0 }));
  const seek = async (position: string, limit: number) => {
    const rest = sorted.filter(({ key }) => positionOf(key) >= position);
    return { objects: rest.slice(0, limit), more: rest.length > limit };
  };
  const store = {
    entries: 0,
    async list({ prefix = '', delimiter = '', after = '', cursor, limit = 1000 }: ListOptions) {
      const { signal } = new AbortController();
      const page = await listPage(seek, { prefix, delimiter, after, cursor, limit, signal });
      store.entries += page.objects.length + page.prefixes.length;
      return page;
    },
  };
  return store as never;
}

const PARTS = Array.from({ length: 2_000 }, (_, at) => `.multipart/parts/id/${at}`);

it('the pages of a listing are those of a bucket without uploads', async () => {
  const name = fc.constantFrom('', '-', '.', '.m', '.multipart', '.multipart0', 'a', 'a/', 'é');
  const key = fc.tuple(name, fc.constantFrom('b', 'c.d', 's1')).map((parts) => parts.join(''));
  const listing = fc.record({
    prefix: fc.oneof(fc.constant(''), name, fc.constant('.multipart/')),
    after: fc.oneof(fc.constant(''), name, fc.constant('.multipart/parts/id/2')),
    delimiter: fc.constantFrom('', '/', '.', 's', '1', 'part'),
    limit: fc.constantFrom(1, 2, 5, 1000),
  });
  const property = fc.property(
    fc.array(key),
    listing,
    fc.boolean(),
    async (keys, first, usesMarker) => {
      const expected = await storeOf(keys).list({ ...first, limit: 1000 });
      const store = storeOf([...keys, ...PARTS.slice(0, 40), '.multipart/uploads/id']);
      const found = { objects: [] as unknown[], prefixes: [] as string[], cursor: undefined };
      for (let next: Listing | undefined = first; next;) {
        const page = await visiblePage(store, next);
        found.objects.push(...page.objects);
        found.prefixes.push(...page.prefixes);
        if (page.cursor === undefined) break;
        expect(page.objects.length + page.prefixes.length).toBe(first.limit);
        next = usesMarker ? { ...first, after: lastOf(page) } : { ...first, cursor: page.cursor };
      }
      expect(found).toEqual(expected);
    },
  );
  await fc.assert(property, { seed: 1, numRuns: 300 });
});

it.each(['', '/', '.', '1'])(
  'pending parts cost a listing by %j a few entries',
  async (delimiter) => {
    const store = storeOf(['-', ...PARTS, 'a']);
    const page = await visiblePage(store, { prefix: '', after: '', delimiter, limit: 1000 });
    expect([page.objects.length, page.prefixes]).toEqual([2, []]);
    expect(store.entries).toBeLessThan(20);
  },
);
