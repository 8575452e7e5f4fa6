import { KeyIndex } from '@ds/internal';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Cache } from '../../src/index.ts';
import { SamplingHasher } from '../../src/sampling-hasher.ts';

const OBJECTS = [{}, [], () => 1, Symbol('s')];
const key = fc.oneof(
  { weight: 9, arbitrary: fc.integer({ min: -40, max: 40 }).map((i) => `user:${i}:session`) },
  { weight: 3, arbitrary: fc.string({ maxLength: 3 }) },
  { weight: 3, arbitrary: fc.integer({ min: -20, max: 20 }) },
  { weight: 1, arbitrary: fc.constantFrom(0.5, 2 ** 40, 2 ** 53, Infinity) },
);
const other = fc.constantFrom<unknown>(NaN, 1n, true, null, undefined, ...OBJECTS);

describe('the slot of a key', () => {
  it('matches a Map after any sequence of inserts and removals', async () => {
    const keys = fc.oneof({ weight: 500, arbitrary: key }, { weight: 1, arbitrary: other });
    await fc.assert(
      fc.property(fc.array(keys, { minLength: 1, maxLength: 400 }), (sequence) => {
        const [index, map] = [
          new KeyIndex<unknown>(new SamplingHasher()),
          new Map<unknown, number>(),
        ];
        const free: number[] = [];
        for (const each of sequence) {
          const slot = index.findAgain(each);
          expect(slot).toBe(map.get(each) ?? -1);
          expect(index.find(each)).toBe(slot);
          if (slot < 0) {
            const taken = free.pop() ?? index.places;
            index.add(each, taken);
            map.set(each, taken);
          } else if (slot % 3 > 0) {
            index.remove(slot);
            map.delete(each);
            free.push(slot);
          }
        }
        for (const [each, slot] of map) expect(index.find(each)).toBe(slot);
        const slots = Array.from({ length: index.places }, (_, slot) => slot);
        const held = slots.filter((slot) => index.has(slot)).map((slot) => index.keyAt(slot));
        expect(new Set(held)).toEqual(new Set(map.keys()));
      }),
    );
  });

  it.each(['user:', 'tenant:main:user:'])('has its own hash, if an id after %s grows', (prefix) => {
    const hasher = new SamplingHasher<string>();
    const index = new KeyIndex(hasher);
    const keys = Array.from({ length: 5_000 }, (_, id) => `${prefix}${id}`);
    for (const [slot, each] of keys.entries()) {
      index.find(each);
      index.add(each, slot);
    }

    const hashes = keys.map((each) => hasher.hashOf(each));
    expect(new Set(hashes).size).toBeGreaterThan(4_990);
  });

  const count = 30_000;
  it.each([
    ['only at their end', (i: number) => `${'x'.repeat(100)}${i + count}`],
    ['in one more character than is sampled', (i: number) => `${i + count}`.replace(/./g, '$&---')],
    ['at varying positions', (i: number) => 'x'.repeat(i % 90) + i + 'x'.repeat(90 - (i % 90))],
  ])('is found quickly among keys that differ %s', (_, make) => {
    const cache = new Cache<string, number>({ maxEntries: count });
    const start = process.cpuUsage();
    for (let i = 0; i < count; i += 1) cache.set(make(i), i);
    for (let i = 0; i < count; i += 1) if (cache.get(make(i)) !== i) throw new Error(make(i));
    expect(cache.size).toBe(count);
    // A linear scan would take half a minute.
    expect(process.cpuUsage(start).user / 1_000).toBeLessThan(2_000);
  });
});
