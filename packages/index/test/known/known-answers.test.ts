/** Known answers from public sources, under `DS_DATA`. Each folder there names its source. */
import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { isDataRequired } from '@ds/internal/outside-data';
import { MemoryStore } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import { BitmapScope, encodeBitmap, loadRoaring } from '../../src/bitmap/bitmaps.ts';
import {
  clusteringCoefficients,
  communities,
  components,
  openGraphIndex,
  pageRank,
} from '../../src/graph.ts';
import { type Filter, openParquet } from '../../src/parquet.ts';
import { geohash, geohashBox, geohashNeighbors } from '../../src/places.ts';

const DATA =
  process.env.DS_DATA ?? fileURLToPath(new URL('../../../../../shared/data', import.meta.url));
const isAbsent = !existsSync(`${DATA}/parquet`);
if (isAbsent && isDataRequired) throw new Error(`${DATA}/parquet does not exist: set DS_DATA`);
const read = (path: string): Buffer => readFileSync(`${DATA}/${path}`);

describe.skipIf(isAbsent)('known answers', () => {
  it('geohashes, their boxes and their neighbours', () => {
    const points = JSON.parse(read('streams/geohash/points.json').toString());
    expect(points).toHaveLength(62);
    for (const { lat, lon, hashes, neighbours, box } of points) {
      expect([1, 4, 6, 9].map((length) => geohash({ lat, lon }, length))).toEqual(hashes);
      expect(Object.values(geohashBox(hashes[2]))).toEqual(box);
      expect(geohashNeighbors(hashes[2])).toEqual(neighbours);
    }
  });

  it.each([
    ['directed', 'out'],
    ['undirected', 'both'],
  ] as const)('Graphalytics, %s', async (name, direction) => {
    const example = JSON.parse(read('streams/graph/example.json').toString())[name];
    // Padded, so that the order of ids is that of the numbers.
    const idOf = (vertex: unknown): string => `${vertex}`.padStart(2, '0');
    const graph = await openGraphIndex({ store: new MemoryStore(), name });
    for (const [from, to, weight] of example.edges)
      await graph.put(`${from}-${to}`, { from: idOf(from), to: idOf(to), weight });
    const distances = (weighted: boolean) =>
      new Map(
        graph
          .traverse(idOf(example.vertices[0]), { direction, weighted })
          .map(({ id, distance }) => [id, distance]),
      );
    const results: Record<string, ReadonlyMap<string, unknown>> = {
      bfs: distances(false),
      sssp: distances(true),
      pr: pageRank(graph, { direction, iterations: 2 }),
      wcc: components(graph),
      cdlp: communities(graph, { direction, iterations: 2 }),
      lcc: clusteringCoefficients(graph, { direction }),
    };
    for (const [algorithm, result] of Object.entries(results)) {
      for (const vertex of example.vertices) {
        const [actual, expected] = [result.get(idOf(vertex)), example[algorithm][vertex]];
        if (expected === null) expect(actual).toBeUndefined();
        else expect(Number(actual), `${algorithm} of ${vertex}`).toBeCloseTo(expected, 12);
      }
    }
  });

  it('bitmaps are stored in the portable Roaring format, with runs', async () => {
    BitmapScope.run(await loadRoaring(), (scope) => {
      for (const name of ['bitmapwithoutruns', 'bitmapwithruns']) {
        const bitmap = scope.load(read(`streams/roaring/${name}.bin`));
        expect(bitmap.size).toBe(200_100);
        expect(read('streams/roaring/bitmapwithruns.bin').equals(encodeBitmap(bitmap))).toBe(true);
      }
    });
  });

  async function rowsOf(name: string, where: Filter = {}) {
    const rows: Record<string, unknown>[] = [];
    for await (const batch of (await openParquet(read(`parquet/${name}.parquet`))).rows({ where }))
      rows.push(...batch);
    return rows;
  }

  it.each([
    ['nan_in_stats', 2],
    ['binary_truncated_min_max', 12],
    ['int32_with_null_pages', 1_000],
    ['rle_boolean_encoding', 68],
    ['alltypes_dictionary', 2],
  ])('no filter on %s.parquet loses a row', async (name, count) => {
    const rows = await rowsOf(name);
    expect(rows).toHaveLength(count);
    for (const column of Object.keys(rows[0]!)) {
      const values = rows.map((row) => row[column] as string | null);
      if (values.some((value: unknown) => value instanceof Uint8Array)) continue;
      for (const value of [...new Set(values)].filter((each) => !Number.isNaN(each)).slice(0, 12)) {
        const equal = values.filter((each) => each?.valueOf() === value?.valueOf()).length;
        expect(await rowsOf(name, { [column]: value })).toHaveLength(equal);
        if (value !== null)
          expect(await rowsOf(name, { [column]: { gte: value, lte: value } })).toHaveLength(equal);
      }
    }
  });
});
