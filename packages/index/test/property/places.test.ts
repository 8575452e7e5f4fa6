import { MemoryStore } from '@ds/storage/memory';
import * as fc from 'fast-check';
import { around, distance } from 'geokdbush';
import KDBush from 'kdbush';
import { expect, it } from 'vitest';
import {
  distanceKm,
  geohash,
  geohashBox,
  geohashCover,
  geohashNeighbors,
  openPlaceIndex,
  type Point,
  placeKey,
  quadkey,
  quadkeyBox,
} from '../../src/places.ts';
import { codeOf } from '../failure.ts';

/** Mostly at or near zero and the limits. */
const degrees = (limit: number) =>
  fc.oneof(
    fc.integer({ min: -1e6, max: 1e6 }).map((step) => (step * limit) / 1e6),
    fc
      .tuple(fc.constantFrom(-1, 1), fc.constantFrom(0, 1e-7, 0.01, 1, limit))
      .map(([sign, gap]) => sign * (limit - gap)),
  );
const point = fc.record({ lat: degrees(90), lon: degrees(180) });
const points = fc.array(point, { minLength: 1, maxLength: 300, size: 'max' });
const radius = fc.constantFrom(0, 1, 200, 3_000, 15_000, 21_000);

async function open(all: readonly Point[]) {
  const index = await openPlaceIndex({ store: new MemoryStore(), name: 'p' });
  await index.write(all.map((value, at) => ({ type: 'put', id: `${at}`, value })));
  return index;
}

it('nearest and radius queries agree with geokdbush and with a scan', async () => {
  const property = fc.property(points, point, radius, async (all, center, km) => {
    const index = await open(all);
    const tree = new KDBush(all.length);
    for (const { lat, lon } of all) tree.add(lon, lat);
    const expected = around(tree.finish(), center.lon, center.lat, 10) as number[];
    const nearest = index.near(center);
    expect(nearest).toHaveLength(expected.length);
    for (const [rank, at] of expected.entries()) {
      expect(nearest[rank]!.km).toBeCloseTo(
        distance(center.lon, center.lat, all[at]!.lon, all[at]!.lat),
        3,
      );
    }
    const inside = all.flatMap((each, at) => (distanceKm(center, each) <= km ? `${at}` : []));
    expect(
      index
        .near(center, { km })
        .map(({ id }) => id)
        .sort(),
    ).toEqual(inside.sort());
    const cover = geohashCover({ ...center, km }, 1);
    expect(inside.filter((id) => !cover.includes(geohash(all[Number(id)]!, 1)))).toEqual([]);
  });
  await fc.assert(property, { numRuns: 40 });
});

it('a box may cross the antimeridian and include a pole', async () => {
  const property = fc.property(points, point, point, async (all, a, b) => {
    const box = {
      south: Math.min(a.lat, b.lat),
      north: Math.max(a.lat, b.lat),
      west: a.lon,
      east: b.lon,
    };
    const hasLon = (lon: number) =>
      a.lon <= b.lon ? lon >= a.lon && lon <= b.lon : lon >= a.lon || lon <= b.lon;
    const inside = all.flatMap(({ lat, lon }, at) => {
      const isInLon =
        hasLon(lon) || Math.abs(lat) === 90 || (Math.abs(lon) === 180 && hasLon(-lon));
      return isInLon && lat >= box.south && lat <= box.north ? `${at}` : [];
    });
    expect(
      (await open(all))
        .within(box)
        .map(({ id }) => id)
        .sort(),
    ).toEqual(inside.sort());
  });
  await fc.assert(property, { numRuns: 40 });
});

it('a point is in its cells, and five quadtree levels are two geohash characters', async () => {
  const property = fc.property(point, (each) => {
    const box = geohashBox(geohash(each, 10));
    expect(quadkeyBox(quadkey(each, 25))).toEqual(box);
    expect([
      box.south <= each.lat,
      each.lat <= box.north,
      box.west <= each.lon,
      each.lon <= box.east,
    ]).not.toContain(false);
  });
  await fc.assert(property);
  expect(geohashNeighbors('zzz')).toEqual(['bpb', 'bp8', 'zzx', 'zzw', 'zzy']);
  expect(placeKey({ lat: 57.64911, lon: 10.40744 }, 'x')).toBe('u4pruydqq/x');
});

it('any number of points may coincide, within the limit of a query', async () => {
  const center = { lat: 0, lon: 0 };
  const index = await open(new Array(200).fill(center));
  expect(index.near(center, { km: 0 })).toHaveLength(200);
  expect(await codeOf(() => index.near(center, { maxPoints: 100 }))).toBe('INDEX_QUERY_LIMIT');
  expect(await codeOf(() => geohashCover({ ...center, km: 5_000 }, 9))).toBe('INDEX_QUERY_LIMIT');
});

it('malformed coordinates get a typed error', async () => {
  const index = await open([]);
  const calls = [
    () => index.put('a', { lat: 91, lon: 0 }),
    () => index.near({ lat: 0, lon: Number.NaN }),
    () => index.near({ lat: 0, lng: 0 } as never),
    () => index.within({ south: 2, west: 0, north: 1, east: 1 }),
    () => geohashBox('a'),
    () => quadkeyBox('4'),
  ];
  for (const call of calls) expect(await codeOf(call)).toBe('INDEX_INVALID_COORDINATE');
});

it('a point at exactly the radius is found, in every direction and at every latitude', async () => {
  const offset = fc
    .tuple(fc.integer({ min: -1_000, max: 1_000 }), fc.constantFrom(1e-12, 1e-6, 1e-3, 0.1))
    .map(([steps, size]) => steps * size);
  const property = fc.property(point, offset, offset, async (center, north, east) => {
    const lat = Math.max(-90, Math.min(center.lat + north, 90));
    const place = { lat, lon: ((center.lon + east + 540) % 360) - 180 };
    const index = await open([place]);
    expect(index.near(center, { km: distanceKm(center, place) })).toHaveLength(1);
  });
  await fc.assert(property, { numRuns: 500 });
});
