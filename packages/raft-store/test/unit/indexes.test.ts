/** What an index holds, and the rules that must not change for stored indexes and logs. */
import { MemoryStore } from '@ds/storage/memory';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  asBackfilled,
  asDefined,
  initialConfig,
  lacksNullElements,
  withNewIndexes,
  withNullElements,
  withRetiredIndexes,
} from '../../src/alter/configuration.ts';
import type { Definition } from '../../src/definition.ts';
import { utf8 } from '../../src/format/codec.ts';
import type { Config } from '../../src/format/config.ts';
import { spanOf } from '../../src/format/keys.ts';
import { type Commit, put } from '../../src/format/operations.ts';
import { SpanSet } from '../../src/format/span-set.ts';
import {
  entriesOf,
  entryPrefix,
  indexKeyOf,
  matchingEntriesOf,
} from '../../src/indexes/entries.ts';
import { indexKeysIn, parsePaths } from '../../src/indexes/index-keys.ts';
import { ShardState } from '../../src/replica/shard-state.ts';
import { failedRead, refusedWrite } from '../../src/replica/validation.ts';

const LINES = ['items.sku', 'items.n'];
const ORDER = {
  items: [
    { sku: 'a', n: 1 },
    { sku: 'b', n: 2 },
  ],
};

function definitionOf(fields: readonly string[]): Definition {
  return { shards: 1, indexes: { by: { fields, prefix: '', unique: false, scope: 'global' } } };
}

function stateOf(config: Config): ShardState {
  const { indexes: globalIndexes } = config;
  return Object.assign(new ShardState(0), { config, globalIndexes });
}

const COMMIT: Commit = {
  type: 'commit',
  claim: 0,
  isLegacy: false,
  useReserve: false,
  layoutEpoch: 1,
  indexEpoch: 0,
  checks: [],
  spans: [],
  writes: [],
  transaction: undefined,
};

it('fields below one array come from one element, and those of different arrays combine', () => {
  const keysOf = (document: unknown, fields: string[]) =>
    indexKeysIn(document, parsePaths(fields, true), 10)?.map(String);
  expect(keysOf(ORDER, LINES)).toEqual(['a,1', 'b,2']);
  expect(keysOf({ items: [{ sku: 'a' }, { n: 2 }, 7] }, LINES)).toEqual(['a,']);
  expect(keysOf({ ...ORDER, tags: ['x', 'y'] }, ['items.sku', 'tags', 'items.n'])).toEqual([
    'a,x,1',
    'a,y,1',
    'b,x,2',
    'b,y,2',
  ]);
  expect(keysOf({ a: [1, 2, 3, 4], b: [1, 2, 3] }, ['a', 'b'])).toBeUndefined();
});

it('an index without pairing has an entry for every combination of its fields, as in 0.5.0', async () => {
  const { document } = fc.letrec((tie) => ({
    document: fc.oneof(
      { maxDepth: 3 },
      fc.constantFrom(1, '1', 'x', true, null),
      // Without `size: 'max'`, fast-check leaves most nested collections empty.
      fc.array(tie('document'), { maxLength: 3, size: 'max' }),
      fc.dictionary(fc.constantFrom('a', 'b', '0'), tie('document'), { maxKeys: 10, size: 'max' }),
    ),
  }));
  const fields = fc.array(fc.constantFrom('a', 'b', 'a.a', 'a.b', 'a.0', '0.a'), {
    minLength: 1,
    maxLength: 3,
  });
  const valuesAt = (root: unknown, path: string): unknown[] => {
    const step = (values: unknown[], name: string): unknown[] =>
      values.flatMap((value) =>
        Object(value) === value ? Reflect.get(value as object, name) : [],
      );
    const values = path.split('.').reduce(step, [root]);
    return [...new Set(values)].filter((value) => /string|number|boolean/.test(typeof value));
  };
  const property = fc.property(document, fields, (root, paths) => {
    let expected: unknown[][] = [[]];
    for (const [position, path] of paths.entries()) {
      const values = valuesAt(root, path);
      if (values.length === 0 && position > 0) values.push(null);
      expected = expected.flatMap((leading) => values.map((value) => [...leading, value]));
    }
    expect(indexKeysIn(root, parsePaths(paths, false), 6)).toEqual(
      expected.length > 6 ? undefined : expected,
    );
  });
  await fc.assert(property, { seed: 1, numRuns: 1_500 });
});

const SHIPPED = ['customer', 'items.on'];
const PARTLY_SHIPPED = { customer: 'ada', items: [{ on: 12 }, { on: null }, {}] };

it('an element without a later field has an entry with null, once the index says so', () => {
  const keysOf = (fields: string[], hasNullElements: boolean) =>
    indexKeysIn(PARTLY_SHIPPED, parsePaths(fields, true, hasNullElements), 10)?.map(String);
  expect(keysOf(SHIPPED, true)).toEqual(['ada,12', 'ada,']);
  expect(keysOf(SHIPPED, false)).toEqual(['ada,12']);
  expect(keysOf(['items.on', 'customer'], true)).toEqual(['12,ada']);
});

it('null elements are switched on once, and only for indexes of several fields', () => {
  expect(lacksNullElements(initialConfig(definitionOf(['tags']), 8))).toBe(false);
  const before = initialConfig(definitionOf(SHIPPED), 8);
  const switched = withNullElements(before);
  expect([before, switched, asBackfilled(switched)].map(lacksNullElements)).toEqual([
    true,
    true,
    false,
  ]);
  expect(switched.indexEpoch).toBe(before.indexEpoch + 1);
  expect(withNullElements(switched)).toBe(switched);
});

it('a null element does not take a record over the limit of entries', () => {
  const { indexes } = withNullElements(initialConfig(definitionOf(SHIPPED), 8));
  const entriesWith = (length: number) => {
    const items = [...Array.from({ length }, (_, on) => ({ on })), {}];
    return entriesOf(indexes, 'dk', utf8(JSON.stringify({ customer: 'ada', items })));
  };
  expect(entriesWith(1_000)).toHaveLength(1_001);
  expect(() => entriesWith(1_001)).toThrow(/more than 1000 entries/);
});

it('a coordinator that skips null elements is refused only where its entries would be wrong', () => {
  const config = withNullElements(initialConfig(definitionOf(SHIPPED), 8));
  const refusalOf = (value: object, hasNullElements: boolean) => {
    const writes = [put('dk', utf8(JSON.stringify(value)))];
    const rules = { pairsElements: true, hasNullElements };
    const commit = { ...COMMIT, indexEpoch: config.indexEpoch, ...rules, writes };
    return refusedWrite(stateOf(config), new MemoryStore(), commit, 1)?.status;
  };
  expect(refusalOf(PARTLY_SHIPPED, false)).toBe('invalid');
  expect(refusalOf(PARTLY_SHIPPED, true)).toBeUndefined();
  expect(refusalOf({ customer: 'ada', items: [{ on: 12 }] }, false)).toBeUndefined();
});

it('a query of an index without pairing leaves out the entries that mix elements', () => {
  const [index] = initialConfig(definitionOf(LINES)).indexes;
  expect(index).not.toHaveProperty('pairsElements');
  const entries = matchingEntriesOf(index!, 'dk', utf8(JSON.stringify(ORDER)));
  expect([...entries.keys()].map(indexKeyOf).map(String)).toEqual(['a,1', 'b,2']);
});

it('a coordinator that mixes elements is refused only where its entries would be wrong', () => {
  const config = initialConfig(definitionOf(LINES), 6);
  const refusalOf = (value: object, pairsElements: boolean) => {
    const writes = [put('dk', utf8(JSON.stringify(value)))];
    const commit = { ...COMMIT, indexEpoch: config.indexEpoch, pairsElements, writes };
    return refusedWrite(stateOf(config), new MemoryStore(), commit, 1)?.status;
  };
  expect(refusalOf(ORDER, false)).toBe('invalid');
  expect(refusalOf(ORDER, true)).toBeUndefined();
  expect(refusalOf({ items: ORDER.items.slice(1) }, false)).toBeUndefined();
});

it.each([
  [6, 'conflict'],
  [undefined, undefined],
])('under release %s, a read of a replaced index gives %s', (release, status) => {
  const before = initialConfig(definitionOf(['a']), release);
  const target = definitionOf(['b']);
  const retired = withRetiredIndexes(withNewIndexes(before, target), target);
  expect(retired.indexes.map(({ isReady }) => isReady)).toEqual([false, true]);
  const spans = [{ ...spanOf(entryPrefix(before.indexes[0]!)), count: 0, sequence: 0 }];
  const verdictUnder = (config: Config) =>
    failedRead(stateOf(config), new MemoryStore(), { ...COMMIT, spans }, 1)?.status;
  expect([before, retired, asDefined(retired, target)].map(verdictUnder)).toEqual([
    undefined,
    status,
    status,
  ]);
});

it('a set of spans has exactly the keys of its spans', async () => {
  const letter = fc.constantFrom(...'abcdefg');
  const span = fc
    .tuple(letter, letter)
    .map((ends) => ends.toSorted())
    .map(([lower, last]) => ({ lower: lower!, upper: `${last}\0` }));
  const property = fc.property(fc.array(span, { maxLength: 4 }), letter, (spans, key) => {
    const isInside = spans.some(({ lower, upper }) => lower <= key && key < upper);
    expect(SpanSet.of(spans).has(key)).toBe(isInside);
    expect(SpanSet.of(spans).covers({ lower: key, upper: `${key}\0` })).toBe(isInside);
  });
  await fc.assert(property, { seed: 1 });
});
