/** `npm run bench -- index --oracles`: fails unless FTS5, geokdbush and DuckDB give our results. */
import { deepStrictEqual, ok } from 'node:assert/strict';
import { openBitmapIndex } from '@ds/index/bitmap';
import { openParquet, writeParquet } from '@ds/index/parquet';
import { openPlaceIndex } from '@ds/index/places';
import { openSeriesIndex } from '@ds/index/series';
import { tokenize } from '@ds/index/text';
import { nodeFileSystem } from '@ds/storage/node';
import { peer, peerFile } from '../contender.ts';
import { inFolder } from '../folder.ts';
import { cities, definitions, FLIGHTS_FILE, zstd } from './datasets.ts';
import { Fts5Table } from './fts5-table.ts';
import { buildKdTree } from './kd-tree.ts';
import { inBatches, openStore, TextOnDisk } from './on-disk.ts';
import { centers, sample } from './workload.ts';

async function compareText(folder: string): Promise<object> {
  const [ours, theirs] = [new TextOnDisk(`${folder}/text`), new Fts5Table(':memory:')];
  const corpus = [...definitions()];
  for (const subject of [ours, theirs]) {
    await subject.open();
    await inBatches(corpus, async (batch) => subject.add(batch));
  }
  const queries = sample(corpus, 40).flatMap(({ title, body }) => {
    const [c = 'a', b = 'a', a = 'a'] = tokenize(body).reverse();
    const prefix = c.slice(0, 4);
    return [
      c,
      `${a} ${c}`,
      `${a} OR ${c}`,
      `${c} NOT ${b}`,
      `"${a} ${b}"`,
      `${prefix}*`,
      `"${b} ${prefix}"*`,
      `title:${tokenize(title)[0]}`,
    ];
  });
  let [matches, maxRelativeError] = [0, 0];
  for (const query of queries) {
    const expected = new Map(theirs.hits(query, -1).map(({ id, score }) => [id, score]));
    const { hits } = ours.index.search(query, { limit: corpus.length });
    deepStrictEqual(hits.length, expected.size, `the number of matches of ${query}`);
    for (const { id, score } of hits) {
      maxRelativeError = Math.max(maxRelativeError, Math.abs(score / expected.get(id)! - 1));
    }
    ok(maxRelativeError < 1e-9, `the scores of ${query}`);
    matches += hits.length;
  }
  await ours.close();
  return { documents: corpus.length, queries: queries.length, matches, maxRelativeError };
}

async function comparePlaces(folder: string): Promise<object> {
  await using store = await openStore(`${folder}/places`);
  const places = await openPlaceIndex({ store, name: 'cities' });
  const points = cities();
  await inBatches(points.entries(), (batch) =>
    places.write(batch.map(([id, value]) => ({ type: 'put', id: `${id}`, value }))),
  );
  const tree = await buildKdTree(points);
  const extremes = [-90, -85, -17, 0, 66, 85, 90].flatMap((lat) =>
    [-180, -179.9, 0, 179.9, 180].map((lon) => ({ lat, lon })),
  );
  const all = [...extremes, ...centers(points).slice(0, 500)];
  for (const [at, center] of all.entries()) {
    const nearest = places.near(center);
    for (const [rank, id] of tree.around(center, 10).entries()) {
      ok(
        Math.abs(nearest[rank]!.km - tree.distance(center, points[id]!)) < 1e-6,
        JSON.stringify(center),
      );
    }
    const km = at < extremes.length ? 2_000 : 50;
    const inside = places.near(center, { km }).map(({ id }) => Number(id));
    deepStrictEqual(new Set(inside), new Set(tree.around(center, Number.POSITIVE_INFINITY, km)));
  }
  return { points: points.length, centers: all.length };
}

interface DuckDb {
  DuckDBConnection: {
    create(): Promise<{ runAndReadAll(sql: string): Promise<{ getRows(): unknown[][] }> }>;
  };
}

interface Flight {
  readonly date: Date;
  readonly delay: bigint;
  readonly origin: string;
  readonly destination: string;
}

/** On the flights of the first ten days. */
async function compareColumns(folder: string): Promise<object> {
  const connection = await (await peer<DuckDb>('@duckdb/node-api')).DuckDBConnection.create();
  const select = async (sql: string): Promise<unknown[][]> =>
    (await connection.runAndReadAll(sql))
      .getRows()
      .map((row) => row.map((cell) => (typeof cell === 'bigint' ? Number(cell) : cell)));
  const fileSystem = nodeFileSystem();
  await select(
    `CREATE TABLE flights AS FROM '${peerFile(FLIGHTS_FILE)}' WHERE date < '2001-01-11'`,
  );
  await using source = await openParquet(
    { fileSystem, path: peerFile(FLIGHTS_FILE) },
    { compressors: await zstd() },
  );
  let flights: Flight[] = [];
  for await (const rows of source.rows({ where: { date: { lt: new Date('2001-01-11') } } })) {
    flights = flights.concat(rows as unknown as Flight[]);
  }

  const path = `${folder}/flights.parquet`;
  const schema = {
    date: 'timestamp',
    delay: 'int64',
    distance: 'int64',
    origin: 'string',
    destination: 'string',
  } as const;
  await writeParquet({ fileSystem, path }, flights, { schema, rowGroupRows: 10_000 });
  for (const where of ['true', "date >= '2001-01-05' AND origin = 'SFO' AND delay > 60"]) {
    const [ours, theirs] = [`FROM '${path}' WHERE ${where}`, `FROM flights WHERE ${where}`];
    deepStrictEqual(
      await select(
        `((${ours}) EXCEPT ALL (${theirs})) UNION ALL ((${theirs}) EXCEPT ALL (${ours}))`,
      ),
      [],
    );
  }

  await using store = await openStore(`${folder}/flights`);
  const series = await openSeriesIndex({ store, name: 'delays' });
  const counts = await openBitmapIndex({
    store,
    name: 'counts',
    columns: ['origin', 'destination', 'delay'],
  });
  await inBatches(flights.entries(), async (batch) => {
    // The data has whole minutes, so the row number makes each flight's millisecond unique.
    const timeOf = (row: number, { date }: Flight): number => date.getTime() + (row % 60_000);
    await series.write(
      batch.map(([row, each]) => ({
        type: 'put',
        id: { source: each.origin, time: timeOf(row, each) },
        value: Number(each.delay),
      })),
    );
    await counts.write(
      batch.map(([row, each]) => ({
        type: 'put',
        id: `${row}`,
        value: { ...each, delay: Number(each.delay) },
      })),
    );
  });
  let buckets = 0;
  for (const hours of [1, 24]) {
    const ours = series
      .sources()
      .flatMap((origin) =>
        series
          .aggregate(origin, { everyMs: hours * 3_600_000 })
          .map(({ start, count, sum, min, max }) => [origin, start, count, sum, min, max]),
      );
    const bucket = `epoch_ms(time_bucket(INTERVAL ${hours} HOUR, date))`;
    deepStrictEqual(
      ours,
      await select(
        `SELECT origin, ${bucket}, count(*), sum(delay), min(delay), max(delay) FROM flights GROUP BY 1, 2 ORDER BY 1, 2`,
      ),
    );
    buckets += ours.length;
  }
  const groups = counts.countBy('destination', [
    { origin: { in: ['SFO', 'ORD'] }, delay: { gt: 15 } },
    { delay: { lte: -40 } },
  ]);
  deepStrictEqual(
    groups.map(({ value, count }) => [value, count]),
    await select(
      "SELECT destination, count(*) FROM flights WHERE origin IN ('SFO', 'ORD') AND delay > 15 OR delay <= -40 GROUP BY 1 ORDER BY 1",
    ),
  );
  return { flights: flights.length, buckets, groups: groups.length, ...source.status() };
}

await inFolder(async (folder) => {
  const [duckdb, geokdbush, fts5] = [
    await compareColumns(folder),
    await comparePlaces(folder),
    await compareText(folder),
  ];
  console.log(JSON.stringify({ fts5, geokdbush, duckdb }));
});
