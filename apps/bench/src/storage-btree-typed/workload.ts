/**
 * The calls of each library's README, with ordinary objects. The reads follow the writes without a
 * restart, as in a running application, so they also search the write buffers.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import type { Measure, RoundReport } from '../bench.ts';

const BATCH = 1_000;
const WRITERS = 64;
const CONCURRENT_PUTS = 64_000;
const PAGES = 10_000;
const PAGE = 20;

export const SETTINGS = { records: '200000', encoding: 'json' } as const;

type Aim = Pick<Measure, 'target' | 'against'>;

export function measures(get: Aim, page: Aim): Measure[] {
  const rate = (name: string): Measure => ({ name, unit: 'thousand/s', better: 'higher' });
  return [
    ...['batches of 1,000', 'awaited put', '64 writers'].map(rate),
    { ...rate('get'), ...get },
    { ...rate('page of 20'), ...page },
  ];
}

export interface Customer {
  readonly id: number;
  readonly age: number;
  readonly [field: string]: unknown;
}

export type Row = readonly [key: string, value: Customer];

export interface Database {
  put(key: string, value: Customer): unknown;
  batch(rows: readonly Row[]): unknown;
  get(key: string): Customer | undefined;
  /** Returns the sum of the ages of `limit` customers from `start` on. */
  page(start: string, limit: number): number | Promise<number>;
  close(): unknown;
}

export interface Contender extends Omit<RoundReport, 'figures'> {
  open(path: string): Database | Promise<Database>;
  /** Fewer, for a library that syncs each one. @default 20_000 */
  readonly awaitedPuts?: number;
}

const { values } = parseArgs({
  options: {
    records: { type: 'string', default: SETTINGS.records },
    encoding: { type: 'string', default: SETTINGS.encoding },
  },
  strict: false,
});
/** That of our engines. The peers keep their own. */
export const ENCODING = values.encoding as 'json' | 'msgpack';

export async function runTyped({ open, awaitedPuts = 20_000, ...about }: Contender): Promise<void> {
  const directory = mkdtempSync(join(process.env.BENCH_TMP ?? tmpdir(), 'typed-bench-'));
  try {
    const db = await open(join(directory, 'db'));
    const figures = await measure(db, Number(values.records), awaitedPuts);
    await db.close();
    console.log(JSON.stringify({ ...about, figures } satisfies RoundReport));
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

async function measure(
  db: Database,
  records: number,
  awaitedPuts: number,
): Promise<Record<string, number>> {
  const figures: Record<string, number> = {};
  const timed = async (name: string, count: number, work: () => unknown): Promise<void> => {
    const startMs = performance.now();
    await work();
    figures[name] = count / (performance.now() - startMs);
  };
  const put = (id: number): unknown => db.put(keyOf(id % records), customerOf(id % records));

  await timed('batches of 1,000', records, async () => {
    for (let first = 0; first < records; first += BATCH) {
      const length = Math.min(BATCH, records - first);
      await db.batch(Array.from({ length }, (_, i) => [keyOf(first + i), customerOf(first + i)]));
    }
  });
  await timed('awaited put', awaitedPuts, async () => {
    for (let i = 0; i < awaitedPuts; i += 1) await put(i * 7);
  });
  const write = async (_: unknown, writer: number): Promise<void> => {
    for (let i = writer; i < CONCURRENT_PUTS; i += WRITERS) await put(i * 3);
  };
  await timed('64 writers', CONCURRENT_PUTS, () =>
    Promise.all(Array.from({ length: WRITERS }, write)),
  );
  await timed('get', records, () => {
    for (let i = 0; i < records; i += 1) {
      const id = (i * 7919) % records;
      if (db.get(keyOf(id))?.id !== id) throw new Error(`customer ${id} is missing`);
    }
  });
  await timed('page of 20', PAGES, async () => {
    for (let i = 0; i < PAGES; i += 1) {
      if (!((await db.page(keyOf(i % records), PAGE)) > 0)) throw new Error(`page ${i} is empty`);
    }
  });
  return figures;
}

export function sumOfAges(entries: Iterable<{ readonly value: Customer }>): number {
  let sum = 0;
  for (const { value } of entries) sum += value.age;
  return sum;
}

/** Scatters the ids over the key space. */
function keyOf(id: number): string {
  return `user:${String((id * 2654435761) % 1000000007).padStart(10, '0')}`;
}

/** About 190 bytes of JSON. */
function customerOf(id: number): Customer {
  return {
    id,
    name: `Customer number ${id}`,
    email: `c${id}@example.org`,
    age: 18 + (id % 60),
    active: id % 3 === 0,
    balance: id * 1.25,
    tags: ['retail', id % 2 ? 'north' : 'south'],
    address: { city: `City ${id % 500}`, zip: String(10000 + (id % 9000)) },
  };
}
