import { crc32 } from '@ds/internal';
import { encodeStored as encode, type Stored } from '@ds/kv/internal';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { decode, newId } from '../../src/distributed/format.ts';

const KEY = Uint8Array.of(1);
const MAGIC = [0xf5, 0x74, 0x78, 0x6e];
const marked = fc.uint8Array().map((tail) => Uint8Array.from([...MAGIC, ...tail]));
const value = fc.option(fc.oneof(fc.uint8Array(), marked), { nil: undefined });
const id = fc.nat().map((n) => newId(n, () => 0.5, n));
const envelope = fc.oneof(
  marked.map((bytes): Stored => ({ type: 'value', value: bytes })),
  fc
    .tuple(id, value, value)
    .map(([id, before, after]): Stored => ({ type: 'intent', id, before, after })),
  fc.tuple(id, value, value, fc.uint8Array({ minLength: 1 }), fc.nat(2)).map(
    ([id, before, after, anchor, kind]): Stored => ({
      type: 'intent',
      id,
      before,
      after,
      ...(kind > 0 && { anchor }),
      ...(kind < 2 && { leavesTombstone: true }),
    }),
  ),
  fc.constant<Stored>({ type: 'tombstone' }),
  id.map((rank): Stored => ({ type: 'pending', rank })),
  fc.constant<Stored>({ type: 'committed' }),
  fc
    .tuple(fc.maxSafeNat(), fc.nat())
    .map(([beforeMs, count]): Stored => ({ type: 'horizon', beforeMs, count })),
);
const CORRUPT = expect.objectContaining({ code: 'TXN_CORRUPT' });

it('an envelope round-trips, and any damage after the magic number is reported', async () => {
  await fc.assert(
    fc.property(envelope, fc.nat(), fc.integer({ min: 1, max: 255 }), (stored, n, mask) => {
      const bytes = encode(stored);
      expect(decode(KEY, bytes)).toEqual(stored);
      const at = MAGIC.length + (n % (bytes.length - MAGIC.length));
      expect(() => decode(KEY, bytes.subarray(0, at))).toThrow(CORRUPT);
      bytes[at]! ^= mask;
      expect(() => decode(KEY, bytes)).toThrow(CORRUPT);
    }),
  );
});

it('any body with a valid checksum is canonical or reported as corrupt', async () => {
  await fc.assert(
    fc.property(fc.nat(3), fc.nat(6), fc.uint8Array({ max: 6 }), (format, type, body) => {
      const bytes = Uint8Array.from([...MAGIC, format, type, ...body, 0, 0, 0, 0]);
      const end = bytes.length - 4;
      new DataView(bytes.buffer).setUint32(end, crc32(bytes, 0, end), true);
      let stored: Stored;
      try {
        stored = decode(KEY, bytes);
      } catch (error) {
        expect(error).toEqual(CORRUPT);
        return;
      }
      if (stored.type !== 'value') expect(encode(stored)).toEqual(bytes);
    }),
  );
});
