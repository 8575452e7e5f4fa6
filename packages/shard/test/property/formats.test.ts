import { readFileSync } from 'node:fs';
import { type Kv, openKv } from '@ds/kv';
import { MemoryStore } from '@ds/storage/memory';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { decodeEnvelope, encodeEnvelope } from '../../src/format/envelope.ts';
import { compare, startsWith, toText } from '../../src/format/keys.ts';
import { DATA_START, Layout } from '../../src/format/layout.ts';
import { decodeMap, encodeMap, mapKey } from '../../src/format/map.ts';
import {
  decodeIdentity,
  decodeOwnership,
  encodeIdentity,
  encodeOwnership,
  IDENTITY_KEY,
  ownershipKey,
} from '../../src/format/ownership.ts';
import { openSharded } from '../../src/index.ts';

const node = (): Promise<Kv> => openKv({ store: new MemoryStore() });
const bytes = fc.uint8Array({ maxLength: 20 });
const key = fc
  .array(fc.constantFrom(0, 1, 97, 255), { minLength: 1, maxLength: 4 })
  .map((each) => Uint8Array.from(each));
const envelope = fc.record({
  value: fc.option(bytes, { nil: undefined }),
  version: fc.string({ minLength: 1 }),
  attachments: fc.array(fc.record({ key: bytes, value: bytes }), { maxLength: 3 }),
});

/** By `range` or `hash`: each entry as the hex of its key and of its value. */
type Golden = Record<string, Record<'a' | 'b', [string, string][]>>;
const golden: Golden = JSON.parse(
  readFileSync(new URL('../golden/shard-v1.json', import.meta.url), 'utf8'),
);

describe('stored formats', () => {
  it('an envelope decodes to its fields, also as the value of another', async () => {
    await fc.assert(
      fc.property(envelope, (fields) => {
        const value = encodeEnvelope(fields);
        expect(decodeEnvelope(value)).toEqual(fields);
        expect(decodeEnvelope(encodeEnvelope({ value, attachments: [] })).value).toEqual(value);
      }),
    );
  });

  it('a truncated envelope or a changed header is reported as corruption', async () => {
    await fc.assert(
      fc.property(envelope, fc.nat(), fc.integer({ min: 1, max: 255 }), (fields, at, flip) => {
        const stored = encodeEnvelope(fields);
        const cut = stored.slice(0, 8 + (at % (stored.length - 8)));
        stored[8 + (at % (stored.length - 8 - (fields.value?.length ?? 0)))]! ^= flip;
        for (const damaged of [cut, stored])
          expect(() => decodeEnvelope(damaged)).toThrow(/corrupt/);
      }),
    );
  });

  const stored = (key: Uint8Array) =>
    Uint8Array.fromHex(golden.range!.a.find(([hex]) => hex === key.toHex())![1]);
  for (const [name, value, recode] of [
    ['map', stored(mapKey('golden')), (each: Uint8Array) => encodeMap(decodeMap(each))],
    ['identity', stored(IDENTITY_KEY), (each: Uint8Array) => encodeIdentity(decodeIdentity(each))],
    [
      'ownership',
      stored(ownershipKey(3)),
      (each: Uint8Array) => encodeOwnership(decodeOwnership(each)),
    ],
  ] as const) {
    it(`the golden ${name} keeps its bytes, and any damage is reported as corruption`, async () => {
      expect(recode(value)).toEqual(value);
      await fc.assert(
        fc.property(fc.nat(value.length - 1), fc.integer({ min: 1, max: 255 }), (at, flip) => {
          for (const damaged of [value.slice(0, at), value.with(at, value[at]! ^ flip)]) {
            expect(() => recode(damaged)).toThrow(/corrupt/);
          }
        }),
      );
    });
  }

  for (const [by, shards] of Object.entries(golden)) {
    it(`a store by ${by} of format 1 opens whole`, async () => {
      const [a, b] = [await node(), await node()];
      for (const [kv, entries] of [
        [a, shards.a],
        [b, shards.b],
      ] as const) {
        for (const [key, value] of entries)
          await kv.put(Uint8Array.fromHex(key), Uint8Array.fromHex(value));
      }
      const kv = await openSharded({ name: 'golden', map: a, shards: { a, b } });
      const keys = ['\0zero', 'apple', 'moved', 'pear'];
      expect((await kv.range()).entries.map(({ key }) => toText(key))).toEqual(keys);
      for (const key of keys) expect(toText((await kv.get(key))!.value)).toBe(`value of ${key}`);
      expect((await kv.get('moved'))!.version).toBe('9:original');
    });
  }
});

describe('the layout', () => {
  it('by range keeps the order of keys, above the system keys', async () => {
    const layout = new Layout({ by: 'range', slots: 1 });
    await fc.assert(
      fc.property(key, key, (x, y) => {
        expect(Math.sign(compare(layout.place(x), layout.place(y)))).toBe(Math.sign(compare(x, y)));
        expect(compare(layout.place(x), DATA_START)).toBeGreaterThan(0);
        expect(layout.userKey(layout.place(x))).toEqual(x);
      }),
    );
  });

  it('has no boundary within a partition', async () => {
    await fc.assert(
      fc.property(fc.constantFrom('range', 'hash'), key, key, key, (by, x, y, at) => {
        const layout = new Layout({ by, slots: 2, partitionKey: (each) => each.subarray(0, 1) });
        const isBelow = (each: Uint8Array) =>
          compare(layout.place(each), layout.boundary(layout.place(at))) < 0;
        expect(isBelow(y.with(0, x[0]!))).toBe(isBelow(x));
      }),
    );
  });

  it('gives the same pages as one store, in both directions', async () => {
    const bound = fc.option(key, { nil: undefined, freq: 2 });
    const bounds = fc.record({
      gt: bound,
      lte: bound,
      limit: fc.integer({ min: 1, max: 40 }),
      reverse: fc.boolean(),
    });
    const layouts = [
      { splitAt: [Uint8Array.of(0, 1), Uint8Array.of(1), 'a', 'aa'] },
      { by: 'hash', slots: 5 },
      // Nearly all keys share a slot, so its share of the limit is too small.
      {
        by: 'hash',
        slots: 70,
        partitionKey: (each: Uint8Array) => (startsWith(each, Uint8Array.of(1)) ? each : 'x'),
      },
    ] as const;
    const keys = fc.array(key, { maxLength: 60, size: 'max' });
    await fc.assert(
      fc.property(
        fc.constantFrom(...layouts),
        keys,
        fc.array(bounds, { minLength: 4, maxLength: 4 }),
        async (layout, keys, queries) => {
          const [model, a, b] = [await node(), await node(), await node()];
          const kv = await openSharded({ name: 'pages', map: a, shards: { a, b }, ...layout });
          await Promise.all(keys.flatMap((each) => [model.put(each, each), kv.put(each, each)]));
          const page = async (store: Kv, query: (typeof queries)[number]) => {
            const { entries, more } = await store.range(query);
            return [more, ...entries.map((entry) => `${entry.key.toHex()} ${entry.value.toHex()}`)];
          };
          for (const query of queries)
            expect(await page(kv, query)).toEqual(await page(model, query));
        },
      ),
      { numRuns: 30 },
    );
  });
});
