import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type Decoder, decode, encode, utf8 } from '../../src/format/codec.ts';
import { decodeItem, encodeItem, readChange } from '../../src/format/items.ts';
import { readChangePage, readReadRequest } from '../../src/format/messages.ts';
import {
  bytesOfOperation,
  type Commit,
  readCommand,
  readOperation,
  writeOperation,
} from '../../src/format/operations.ts';
import { readOutcome } from '../../src/format/outcomes.ts';
import { shardOf } from '../../src/format/placement.ts';
import { Claims } from '../../src/replica/claims.ts';

const SEEDED = { seed: 65, numRuns: 300 };
const key = fc.string({ minLength: 1, maxLength: 9 }).map((text) => `d${text}`);
const number = fc.integer({ min: 1, max: 2 ** 40 });
const commit: fc.Arbitrary<Commit> = fc.record({
  type: fc.constant('commit'),
  claim: number,
  isLegacy: fc.boolean(),
  useReserve: fc.boolean(),
  layoutEpoch: fc.nat(),
  indexEpoch: fc.nat(),
  checks: fc.array(fc.record({ key, type: fc.constantFrom('absent', 'version'), version: number })),
  spans: fc.array(
    fc.record({ lower: key, upper: fc.constant('e'), count: fc.nat(), sequence: number }),
  ),
  writes: fc.array(
    fc.record({
      type: fc.constantFrom('put', 'increment'),
      key,
      value: fc.uint8Array(),
      ttlMs: number,
      expiresAtMs: fc.constant(0),
    }),
  ),
  transaction: fc.option(
    fc.record({
      id: key,
      part: fc.constant(0),
      participants: fc.array(fc.nat(63), { minLength: 1 }),
    }),
    { nil: undefined },
  ),
});

it('a commit decodes to itself, within its estimated size', async () => {
  await fc.assert(
    fc.property(commit, (given) => {
      const bytes = encode(writeOperation, given);
      expect(decode((input) => readOperation(input, false), bytes)).toEqual(given);
      expect(bytes.length).toBeLessThanOrEqual(bytesOfOperation(given));
    }),
    SEEDED,
  );
});

it('every decoder reads damaged input or rejects it as malformed', async () => {
  const readers = [
    readCommand,
    (input: Decoder) => readOutcome(input, 'commit'),
    readReadRequest,
    readChangePage,
    readChange,
  ];
  const damaged = fc.tuple(commit, fc.nat(), fc.nat(255)).map(([given, at, byte]) => {
    const bytes = Uint8Array.of(1, 1, 1, 0, 1, ...encode(writeOperation, given));
    bytes[at % bytes.length] = byte;
    return bytes;
  });
  await fc.assert(
    fc.property(fc.oneof(damaged, fc.uint8Array()), fc.constantFrom(...readers), (bytes, read) => {
      try {
        decode<unknown>(read, bytes);
      } catch (error) {
        expect(['RangeError', 'TypeError', 'SyntaxError']).toContain((error as Error).name);
      }
    }),
    SEEDED,
  );
});

it('a client can neither reconfigure a shard nor write its own records', async () => {
  const read = (operation: object) =>
    decode((input) => readOperation(input, false), encode(writeOperation, operation as Commit));
  expect(() => read({ type: 'import', epoch: 1, items: [] })).toThrow('only a member');
  const writes = [{ type: 'put', key: 'f', value: utf8('{}'), ttlMs: 0, expiresAtMs: 0 }];
  const [sampled] = await fc.sample(commit, { seed: 1, numRuns: 1 });
  expect(() => read({ ...sampled, writes })).toThrow('malformed key');
});

it('the stored form of an item and the placement of keys never change', () => {
  const item = { version: 300, expiresAtMs: 1, isLegacyIntent: false, value: utf8('v') };
  expect([...encodeItem(item)]).toEqual([0xac, 0x02, 2, 0x76]);
  expect(decodeItem(encodeItem(item))).toEqual(item);
  const layout = { epoch: 1, shards: 8, logOffsets: [] };
  expect(
    [...'abcdefghij'].map((letter) => shardOf(layout, `d${letter}`)).join(''),
  ).toMatchInlineSnapshot(`"5105376233"`);
});

it('hashing spreads keys evenly, and a further shard takes keys only for itself', () => {
  const counts = Array(8).fill(0);
  for (let n = 0; n < 16_000; n += 1) {
    const [before, after] = [7, 8].map((shards) =>
      shardOf({ epoch: 1, shards, logOffsets: [] }, `duser/${n}`),
    );
    if (before !== after) expect(after).toBe(7);
    counts[after!] += 1;
  }
  expect(Math.max(...counts) / Math.min(...counts)).toBeLessThan(1.15);
});

it('granted claims never conflict, and every claim is granted once the earlier ones are released', async () => {
  const few = fc.uniqueArray(fc.constantFrom('da', 'db', 'dc'), { maxLength: 2 });
  const spans = fc.array(fc.constant({ lower: 'da', upper: 'dc' }), { maxLength: 1 });
  const footprint = fc.record({ reads: few, writes: few, spans });
  type Footprint = typeof footprint extends fc.Arbitrary<infer T> ? T : never;
  const readsOf = ({ reads, spans }: Footprint) => [
    ...reads,
    ...(spans.length > 0 ? ['da', 'db'] : []),
  ];
  const disturbs = (writer: Footprint, reader: Footprint) =>
    writer.writes.some((each) => readsOf(reader).includes(each));
  await fc.assert(
    fc.property(fc.array(fc.oneof(footprint, fc.nat()), { maxLength: 30 }), (steps) => {
      const claims = new Claims();
      let live: ReturnType<Claims['add']>[] = [];
      for (const [id, step] of steps.entries()) {
        if (typeof step === 'object') live.push(claims.add(id, step));
        else if (live.length > 0) claims.release(live[step % live.length]!.id);
        live = live.filter(({ isReleased }) => !isReleased);
        const granted = live.filter(({ isGranted }) => isGranted);
        for (const a of granted)
          for (const b of granted)
            if (a !== b)
              expect(disturbs(a.footprint as Footprint, b.footprint as Footprint)).toBe(false);
      }
      for (const claim of live) {
        expect(claim.isGranted).toBe(true);
        claims.release(claim.id);
      }
      expect(claims.isEmpty).toBe(true);
    }),
    SEEDED,
  );
});
