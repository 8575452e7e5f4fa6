import { expect, it } from 'vitest';
import { InFlightMap } from '../../src/index.ts';

it('an in-flight map keeps its entries and their order when it moves them', () => {
  const [map, model] = [new InFlightMap<number, number>(), new Map<number, number>()];
  for (let key = 0; key < 500; key += 1) {
    for (const each of [map, model]) {
      each.set(key, 2 * key);
      if (key % 100 !== 0) each.delete(key - 3);
    }
    expect(map.values()).toEqual([...model.values()]);
    expect([map.size, map.get(97)]).toEqual([model.size, model.get(97)]);
  }
});

type Either = InFlightMap<number, number> | Map<number, number>;

it.each([
  [
    'deletes',
    (map: Either, key: number) => {
      map.delete(key);
      map.delete(key + 1);
    },
  ],
  [
    'replaces',
    (map: Either, key: number) => {
      map.delete(key);
      if (key < 2_000) map.set(key + 100, key);
    },
  ],
  ['clears', (map: Either) => map.clear()],
])('a loop that %s entries of an in-flight map sees what it would see in a Map', (_, change) => {
  const visit = (map: Either) => {
    for (let key = 0; key < 100; key += 1) map.set(key, key);
    const seen: unknown[] = [];
    for (const [key, value] of map) {
      change(map, key);
      seen.push([key, value, map.has(key + 1)]);
    }
    return seen;
  };
  expect(visit(new InFlightMap())).toEqual(visit(new Map()));
});
