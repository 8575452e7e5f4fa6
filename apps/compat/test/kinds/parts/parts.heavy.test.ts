/** What is derived from a history, an index or an input has all of it, or says that it has not. */
import { describe, expect, it } from 'vitest';
import { HISTORIES, KEYS } from './histories.ts';
import { LISTINGS } from './listings.ts';
import { sourcesMatching } from './sources.ts';

/** Requires a row or a reason for each source file that matches, and a match for each of those. */
function expectListed(
  pattern: RegExp,
  rows: Readonly<Record<string, { readonly declaredIn?: string }>>,
  reasons: Readonly<Record<string, string>>,
): void {
  const declaring = Object.values(rows).flatMap(({ declaredIn }) => declaredIn ?? []);
  expect(sourcesMatching(pattern)).toEqual(new Set([...declaring, ...Object.keys(reasons)]));
}

describe.each(Object.entries(HISTORIES))('%s', (_, { declaredIn, code, prepare }) => {
  it('has every record of a complete log', async () => {
    const derive = await prepare(false);
    expect(await derive({})).toBe(KEYS.length);
  });

  it('refuses a trimmed log, unless the caller accepts that', async () => {
    const derive = await prepare(true);
    await expect(derive({})).rejects.toMatchObject({ code });
    if (declaredIn) expect(await derive({ acceptsTrimmedHistory: true })).toBe(KEYS.length - 1);
  });
});

it('the table has a row for each reader that can accept a trimmed history', () => {
  expectListed(/readonly acceptsTrimmedHistory\?/, HISTORIES, {
    'eventstore/src/postgres-projection.ts': 'it needs a server, and shares history.ts',
  });
});

it.each(Object.entries(LISTINGS))('%s says that it has more', async (_, listing) => {
  const { defaultLimit, list } = listing;
  const keys = Array.from({ length: defaultLimit + 1 }, (_, at) => String(at));
  expect(await list(keys)).toEqual({ first: defaultLimit, total: keys.length });
});

it('the table has a row for each default limit of a result', () => {
  expectListed(/@default \d(?:(?!\*\/)[\s\S])*\*\/\s+readonly limit\?/, LISTINGS, {
    'cluster/src/stores/collections/collection-interfaces.ts': 'a page has `more`, as in Kv.range',
    'cluster/src/stores/collections/index-types.ts': 'a page has a `cursor`',
    'index/src/bitmap/bitmap-index.ts': 'the result has a `total`',
    'objects/src/object-store.ts': 'the conformance suite checks the `cursor` of every store',
    'saga/src/api/options.ts': 'a page is an array, which is full if another may follow',
    'shard/src/index-entries/query.ts': 'a page has a `cursor`',
  });
});
