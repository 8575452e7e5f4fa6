import { sweepValidation } from '@ds/internal/sweep';
import { openJournal } from '@ds/journal';
import { jsonKv, openKv } from '@ds/kv';
import { WriteSet } from '@ds/storage';
import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import * as bitmap from '../../src/bitmap.ts';
import * as graph from '../../src/graph.ts';
import * as main from '../../src/index.ts';
import * as parquet from '../../src/parquet.ts';
import * as places from '../../src/places.ts';
import * as series from '../../src/series.ts';
import * as text from '../../src/text.ts';

const base = () => ({ store: new MemoryStore(), name: 'i' });
const point = () => ({ lat: 1, lon: 2 });
const box = () => ({ south: 0, west: 0, north: 1, east: 1 });
const call = (
  args: () => readonly unknown[] | Promise<readonly unknown[]>,
  ...anyKey: string[]
) => ({ args, anyKey });
const edges = { direction: 'both', label: 'x', maxEdges: 9 };
const analytics = (more = {}) =>
  call(async () => [await graph.openGraphIndex(base()), { ...edges, ...more }]);
const search = { syntax: 'all', limit: 1, offset: 0, weights: { a: 1 }, maxPostings: 9 };
const writing = () => [[{ a: 1 }], { schema: { a: 'int32' }, rowGroupRows: 2 }] as const;
const location = () => ({ fileSystem: new MemoryFileSystem(), path: '/a' });
const follower = async () => ({
  into: await places.openPlaceIndex(base()),
  onInvalid: () => {},
  signal: new AbortController().signal,
});
const shared = base();
const catchingUp =
  (follow: (source: never, options: never) => Promise<void>) => (source: never, options: object) =>
    follow(
      source,
      (options?.constructor === Object ? { ...options, once: true } : options) as never,
    );

sweepValidation(
  { ...main, ...text, ...places, ...series, ...graph, ...bitmap, ...parquet },
  {
    IndexError: 'an error class',
    commit: call(() => [new MemoryStore(), () => {}, { durable: true }]),
    dropIndex: call(() => [base()]),
    followKv: {
      ...call(async () => [
        Object.create(jsonKv(await openKv({ store: new MemoryStore() }))),
        { ...(await follower()), prefix: '', map: point },
      ]),
      call: catchingUp(main.followKv),
    },
    followStore: {
      ...call(async () => [
        Object.create({
          async *changes() {
            yield { type: 'current', position: '0' };
          },
        }),
        { ...(await follower()), prefix: '', map: point },
      ]),
      call: catchingUp(main.followStore),
    },
    followJournal: {
      ...call(async () => [
        await openJournal({ store: new MemoryStore() }),
        {
          ...(await follower()),
          map: () => [],
          category: 'c',
          consumer: 'c',
          acceptsTrimmedHistory: true,
        },
      ]),
      call: catchingUp(main.followJournal),
    },
    tokenize: call(() => ['a']),
    searchShards: call(async () => [
      [await text.openTextIndex({ ...base(), fields: { a: 1 } })],
      'a',
      search,
    ]),
    openTextIndex: {
      ...call(
        () => [
          {
            ...base(),
            fields: { a: 1 },
            stem: String,
            suffixes: true,
            maxDocumentLength: 99,
            filters: ['b'],
            tokenize: Array.of,
            analyzerVersion: '1',
          },
        ],
        '0.fields',
      ),
      methods: {
        put: call(() => ['id', { a: 'x' }, { durable: false }], '1'),
        delete: call(() => ['id']),
        write: call(() => [[{ type: 'put', id: 'a', value: { a: 'x' } }]], '0.0.value'),
        search: call(
          () => [
            'x',
            {
              ...search,
              maxPostings: 1e6,
              statistics: { documents: 1, words: 1, frequencies: [1] },
            },
          ],
          '1.statistics',
        ),
        statistics: call(() => ['x']),
        highlight: call(() => ['x', { a: 'x' }, { syntax: 'all' }], '1'),
      },
    },
    openPlaceIndex: {
      ...call(() => [{ ...shared }]),
      methods: {
        update: call(() => [new WriteSet(shared.store), [{ type: 'delete', id: 'a' }]]),
        put: call(() => ['id', point()], '1'),
        get: call(() => ['id']),
        near: call(() => [point(), { km: 1, limit: 1, maxPoints: 9 }], '0'),
        within: call(() => [box(), { limit: 1, maxPoints: 9 }], '0'),
      },
    },
    distanceKm: call(() => [point(), point()], '0', '1'),
    geohash: call(() => [point(), 3], '0'),
    geohashBox: call(() => ['u4']),
    geohashNeighbors: call(() => ['u4']),
    geohashCover: call(() => [{ ...point(), km: 1 }, 1], '0'),
    placeKey: call(() => [point(), 'a'], '0'),
    quadkey: call(() => [point(), 3], '0'),
    quadkeyBox: call(() => ['012']),
    openSeriesIndex: {
      ...call(() => [{ ...base(), partitionMs: 10 }]),
      methods: {
        put: call(() => [{ source: 'a', time: 1 }, 1], '0'),
        add: call(() => ['a', [{ time: 1, value: 1 }]], '1.0'),
        samples: call(() => ['a', { from: 0, to: 9, reverse: true, limit: 1, maxSamples: 9 }]),
        aggregate: call(() => ['a', { everyMs: 1, origin: 0, maxBuckets: 9 }]),
        dropBefore: call(() => [5]),
      },
    },
    openGraphIndex: {
      ...call(() => [base()]),
      methods: {
        put: call(
          () => ['e', { from: 'a', to: 'b', label: 'x', weight: 1, properties: { a: 1 } }],
          '1.properties',
        ),
        get: call(() => ['a']),
        neighbors: call(() => ['a', edges]),
        traverse: call(() => ['a', { weighted: true, maxDepth: 1 }]),
        shortestPath: call(() => ['a', 'b', { maxDepth: 1 }]),
        vertices: call(() => [{ maxEdges: 9 }]),
      },
    },
    pageRank: analytics({ iterations: 1, damping: 0.5 }),
    components: analytics(),
    communities: analytics({ iterations: 1 }),
    clusteringCoefficients: analytics(),
    openBitmapIndex: {
      ...call(() => [{ ...base(), columns: ['a'] }]),
      methods: {
        put: call(() => ['id', { a: 1 }], '1'),
        count: call(() => [{ a: { in: [1], gt: 0 } }, { maxBitmaps: 9 }]),
        countBy: call(() => ['a', [{ a: 1 }]]),
        where: call(() => [{}, { limit: 1, offset: 0 }]),
      },
    },
    PreciseDate: call(() => [1n]),
    encodeParquet: call(writing, '0.0'),
    writeParquet: call(() => [location(), ...writing()], '1.0'),
    openParquet: {
      ...call(async () => {
        const target = location();
        await parquet.writeParquet(target, ...writing());
        return [
          target,
          {
            compressors: { GZIP: () => {} },
            maxRowGroupValues: 9,
            readAs: { a: 'string' },
          },
        ];
      }),
      methods: { scan: call(() => [{ columns: ['a'], where: { a: 1 } }]), rows: call(() => [{}]) },
    },
  },
);
