import { compareBytes } from '@ds/storage/internal';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { fromStoredKey, toStoredKey } from '../../src/stored-key.ts';

/** Biased towards zeros, to generate the keys that need escaping. */
const key: fc.Arbitrary<Uint8Array> = fc
  .array(fc.oneof({ weight: 3, arbitrary: fc.constant(0) }, fc.nat(255)), { maxLength: 6 })
  .map((bytes) => Uint8Array.from(bytes));

it('a stored key is never empty, and round-trips', async () => {
  await fc.assert(
    fc.property(key, (original) => {
      const stored = toStoredKey(original);
      expect(stored.length).toBeGreaterThan(0);
      expect(fromStoredKey(stored)).toEqual(original);
    }),
  );
});

it('encoding preserves key order', async () => {
  await fc.assert(
    fc.property(key, key, (a, b) => {
      const stored = compareBytes(toStoredKey(a), toStoredKey(b));
      expect(Math.sign(stored)).toBe(Math.sign(compareBytes(a, b)));
    }),
  );
});

it('only all-zero keys are changed', () => {
  const text = new TextEncoder().encode('!users!ada');
  expect(toStoredKey(text)).toBe(text);
  expect(toStoredKey(Uint8Array.of(0, 1))).toEqual(Uint8Array.of(0, 1));
  expect(toStoredKey(Uint8Array.of())).toEqual(Uint8Array.of(0));
});
