import { compareBytes } from '@ds/storage/internal';
import { MemoryStore } from '@ds/storage/memory';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { Bookmark, openKv } from '../../src/index.ts';
import { decodeHeader, encodeHeader } from '../../src/single-node/format.ts';

const runs = { seed: 1, numRuns: 200 };
const count = fc.maxSafeNat();
const bookmark = fc
  .array(fc.tuple(fc.string({ unit: 'binary', maxLength: 4 }), count, count), { maxLength: 8 })
  .map((positions) => {
    const result = new Bookmark();
    for (const [source, epoch, position] of positions)
      result.advance('s', source, { epoch, position });
    return result.toString();
  });

function merged(a: string, b: string): string {
  const result = new Bookmark(a);
  result.merge(new Bookmark(b));
  return result.toString();
}

it('bookmarks are cookie-safe, round-trip and merge in any order', async () => {
  await fc.assert(
    fc.property(bookmark, bookmark, (a, b) => {
      expect(a).toMatch(/^[\w-]*$/);
      expect(merged(a, a)).toBe(a);
      expect(merged(a, b)).toBe(merged(b, a));
    }),
    runs,
  );
});

it('a bookmark of 32 sources with ids of 48 letters fits 4 KiB', () => {
  const result = new Bookmark();
  const at = { epoch: Number.MAX_SAFE_INTEGER, position: Number.MAX_SAFE_INTEGER };
  for (let i = 0; i < 32; i += 1) result.advance('s'.repeat(48), `${i}`.padStart(48, 'n'), at);
  expect(result.toString().length).toBeLessThanOrEqual(4096);
});

it('malformed text is KV_INVALID_BOOKMARK', async () => {
  const json = fc
    .json({ depthSize: 'medium' })
    .map((text) => Buffer.from(text).toString('base64url'));
  const truncated = bookmark.map((text) => text.slice(0, -1));
  await fc.assert(
    fc.property(fc.oneof(fc.string(), json, truncated).filter(Boolean), (text) => {
      expect(() => new Bookmark(text)).toThrow(
        expect.objectContaining({ code: 'KV_INVALID_BOOKMARK' }),
      );
    }),
    runs,
  );
});

it('a header round-trips, and any flipped bit or truncation is detected', async () => {
  const uint48 = fc.integer({ min: 0, max: 2 ** 48 - 1 });
  await fc.assert(
    fc.property(uint48, uint48, fc.nat(21 * 8 - 1), (id, sequence, bit) => {
      const bytes = encodeHeader({ id, sequence });
      expect(decodeHeader(bytes)).toEqual({ id, sequence });
      const detected = expect.objectContaining({ code: bit < 32 ? 'KV_REJECTED' : 'KV_CORRUPT' });
      expect(() => decodeHeader(bytes.subarray(0, bit >> 3))).toThrow(detected);
      bytes[bit >> 3]! ^= 1 << (bit & 7);
      expect(() => decodeHeader(bytes)).toThrow(detected);
    }),
    runs,
  );
});

it('a range holds exactly the keys that satisfy every bound', async () => {
  const key = (minLength: number) =>
    fc
      .array(fc.constantFrom(0, 1, 255), { minLength, maxLength: 3 })
      .map((list) => Uint8Array.from(list));
  const kv = await openKv({ store: new MemoryStore() });
  const sampled = await fc.sample(key(1), runs);
  await Promise.all(sampled.map((each) => kv.put(each, '')));
  const all = (await kv.range()).entries.map((entry) => entry.key);
  const bounds = fc.record(
    { gt: key(0), gte: key(0), lt: key(0), lte: key(0), prefix: key(0) },
    { requiredKeys: [] },
  );
  await fc.assert(
    fc.property(bounds, async (given) => {
      const { gt, gte, lt, lte, prefix = [] } = given;
      const expected = all.filter(
        (each) =>
          (!gt || compareBytes(each, gt) > 0) &&
          (!gte || compareBytes(each, gte) >= 0) &&
          (!lt || compareBytes(each, lt) < 0) &&
          (!lte || compareBytes(each, lte) <= 0) &&
          [...prefix].every((byte, i) => each[i] === byte),
      );
      expect((await kv.range(given)).entries.map((entry) => entry.key)).toEqual(expected);
    }),
    runs,
  );
});
