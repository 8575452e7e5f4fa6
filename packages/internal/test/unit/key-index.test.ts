import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { hashText, type KeyHasher, KeyIndex } from '../../src/index.ts';

const OBJECTS = [{}, [], () => 1, Symbol('s')];
const plain = fc.oneof(
  { weight: 9, arbitrary: fc.integer({ min: -40, max: 40 }).map((i) => `user:${i}:session`) },
  { weight: 3, arbitrary: fc.string({ maxLength: 3 }) },
  { weight: 3, arbitrary: fc.integer({ min: -20, max: 20 }) },
  { weight: 1, arbitrary: fc.constantFrom(0.5, -0, 2 ** 40, 2 ** 53, Infinity) },
);
const other = fc.constantFrom<unknown>(NaN, 1n, true, null, undefined, ...OBJECTS);
const keys = fc.oneof({ weight: 500, arbitrary: plain }, { weight: 1, arbitrary: other });

/** Has only so many different hashes, and others after each `adapt`. */
function hasherWith(hashes: number): KeyHasher<unknown> {
  let salt = 0;
  return {
    hashOf: (key) => hashText(`${salt}${String(key)}`) % hashes,
    adapt: () => void (salt += 1),
  };
}

function fill(index: KeyIndex<string>, count: number): void {
  for (let slot = 0; slot < count; slot += 1) {
    index.find(`key ${slot}`);
    index.add(`key ${slot}`, slot);
  }
}

/** A `Map` needs no hasher, so only an index that has switched to one leaves it alone. */
function usesHasher(index: KeyIndex<string>): boolean {
  index.find('absent');
  return index.missedHash !== undefined;
}

it.each([1, 2, 2 ** 31])(
  'matches a Map after any inserts and removals, with %i hashes',
  async (n) => {
    const property = fc.property(fc.array(keys, { maxLength: 400, size: 'max' }), (sequence) => {
      const index = new KeyIndex(hasherWith(n));
      const map = new Map<unknown, number>();
      const free: number[] = [];
      for (const key of sequence) {
        const slot = index.findAgain(key);
        expect(slot).toBe(map.get(key) ?? -1);
        if (slot < 0) {
          const taken = free.pop() ?? index.places;
          index.add(key, taken);
          map.set(key, taken);
        } else if (slot % 3 > 0) {
          index.remove(slot);
          map.delete(key);
          free.push(slot);
          expect(index.find(key)).toBe(-1);
        }
      }

      expect(index.size).toBe(map.size);
      for (const [key, slot] of map) expect(index.find(key)).toBe(slot);
      const slots = Array.from({ length: index.places }, (_, slot) => slot);
      const held = slots.filter((slot) => index.has(slot)).map((slot) => index.keyAt(slot));
      expect(new Set(held)).toEqual(new Set(map.keys()));
    });
    await fc.assert(property, { seed: 1, numRuns: 40 });
  },
);

it('ordinary keys stay in the hash table', () => {
  const index = new KeyIndex({ hashOf: hashText });
  fill(index, 100_000);
  expect(usesHasher(index)).toBe(true);
});

it('no chain grows beyond 16 keys', () => {
  const index = new KeyIndex<string>({
    hashOf: (key) => (key.startsWith('crafted') ? 7 : hashText(key) << 4),
  });
  fill(index, 70);
  for (let count = 0; count < 17; count += 1) {
    expect(usesHasher(index)).toBe(true);
    index.find(`crafted ${count}`);
    index.add(`crafted ${count}`, index.places);
  }
  expect(usesHasher(index)).toBe(false);
});

it('keys that collide only once the hasher has adapted are not left in one chain', () => {
  let isMisled = false;
  const index = new KeyIndex<string>({
    hashOf: (key) => (isMisled ? 7 : hashText(key)),
    adapt: ({ size }) => void (isMisled = size > 1_000),
  });
  fill(index, 1_025);
  expect(usesHasher(index)).toBe(false);
  expect(index.find('key 0')).toBe(0);
});

it('a hasher that resolves its collisions is kept', () => {
  let isWeak = true;
  const index = new KeyIndex<string>({
    hashOf: (key) => (isWeak ? 7 : hashText(key)),
    adapt: (_, isColliding) => void (isWeak &&= !isColliding),
  });
  fill(index, 1_000);
  expect(usesHasher(index)).toBe(true);
});
