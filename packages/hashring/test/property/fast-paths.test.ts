/** The shortcuts of a ring's lookups give the results of the general code. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { HashRing, preferenceList } from '../../src/index.ts';
import { murmur3 } from '../../src/internal.ts';

const keys = fc.string({ unit: fc.constantFrom(...'abcdefgh:0\x7f\x80éя語😀', '\ud800') });

it('a string has the position of its UTF-8 bytes', async () => {
  await fc.assert(
    fc.property(keys, fc.nat(2 ** 32 - 1), (key, seed) => {
      const ring = new HashRing({ epoch: 1, nodes: ['a'], points: 1, seed });
      expect(ring.positionOf(key)).toBe(murmur3(new TextEncoder().encode(key), seed));
    }),
    { seed: 1, numRuns: 500 },
  );
});

it('every code unit is hashed as UTF-8, wherever in a word its bytes begin', () => {
  const ring = new HashRing({ epoch: 1, nodes: ['a'], points: 1 });
  const encoder = new TextEncoder();
  const wrong: string[] = [];
  for (let unit = 0; unit <= 0xffff; unit += 1) {
    for (const before of ['', 'a', 'я', '語', 'user']) {
      const key = `${before}${String.fromCharCode(unit)}:7`;
      if (ring.positionOf(key) !== murmur3(encoder.encode(key))) wrong.push(key);
    }
  }
  expect(wrong).toEqual([]);
});

it('a short preference list is the start of the longest one', async () => {
  const weights = fc.array(fc.nat(2), { maxLength: 11 });
  await fc.assert(
    fc.property(keys, weights, fc.integer({ min: 1, max: 9 }), (key, others, count) => {
      const nodes = [1, ...others].map((weight, id) => ({ id: `${id}`, weight }));
      const ring = new HashRing({ epoch: 1, nodes, points: 3 });
      expect(preferenceList(ring, key, count)).toEqual(
        preferenceList(ring, key, 12).slice(0, count),
      );
    }),
    { seed: 1, numRuns: 300 },
  );
});

it('a preference list follows the `locate` of a subclass', () => {
  class WithoutFirstNode extends HashRing {
    override locate(position: number, isOut?: (node: number) => boolean): number {
      return super.locate(position, (node) => node === 0 || isOut?.(node) === true);
    }
  }
  const ring = new WithoutFirstNode({ epoch: 1, nodes: ['a', 'b', 'c'] });
  for (const key of 'abcdefgh') expect(preferenceList(ring, key, 2).sort()).toEqual(['b', 'c']);
});

it('the walk ends although a node has no point', () => {
  const ring = new HashRing({ epoch: 1, nodes: ['a', { id: 'b', weight: 1e-60 }] });
  expect(preferenceList(ring, 'key', 2)).toEqual(['a']);
});
