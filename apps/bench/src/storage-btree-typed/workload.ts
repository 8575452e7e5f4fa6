/**
 * The calls of each library's README, with ordinary objects. The reads follow the writes without a
 * restart, as in a running application, so they also search the write buffers.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import type { Measure, RoundReport } from '../bench.ts';
import { isSelected } from '../contender.ts';
import { measureStartup, STARTUP_MEMORY, STARTUP_TIME, type StartupProgram } from './startup.ts';

const BATCH = 1_000;
const WRITERS = 64;
const CONCURRENT_PUTS = 64_000;
const DURABLE_PUTS = 500;
const PAGES = 10_000;
const PAGE = 20;

export const SETTINGS = { records: '200000', encoding: 'json', keys: 'tuple' } as const;

type Aim = Pick<Measure, 'target' | 'against'>;

export function measures(get: Aim, page: Aim, durable: Aim = {}): Measure[] {
  const rate = (name: string): Measure => ({ name, unit: 'thousand/s', better: 'higher' });
  return [
    { ...rate('get'), ...get },
    rate('awaited put'),
    { ...rate('durable put'), ...durable },
    rate('prefix scan'),
    { ...rate('page of 20'), ...page },
    ...['batches of 1,000', '64 writers'].map(rate),
    { name: 'peak memory', unit: 'MB', better: 'lower' },
    { name: STARTUP_TIME, unit: 'ms', better: 'lower' },
    { name: STARTUP_MEMORY, unit: 'MB', better: 'lower' },
  ];
}

export interface Customer {
  readonly id: number;
  readonly age: number;
  readonly [field: string]: unknown;
}

export type Row = readonly [user: number, value: Customer];

/** A user's key is {@link keyOf}, or {@link textKey} in a library without tuples. */
export interface Database {
  put(user: number, value: Customer): unknown;
  /** Returns or resolves once the put is synced. */
  putDurable(user: number, value: Customer): unknown;
  batch(rows: readonly Row[]): unknown;
  get(user: number): Customer | undefined;
  /** Returns the sum of the ages of `limit` customers from `start` on. */
  page(start: number, limit: number): number | Promise<number>;
  /** Returns the sum of the ages under the prefix of all users. */
  scan(): number | Promise<number>;
  close(): unknown;
}

export interface Contender extends Omit<RoundReport, 'figures'> {
  open(path: string): Database | Promise<Database>;
  /** Fewer, for a library that syncs each one. @default 20_000 */
  readonly awaitedPuts?: number;
  readonly startup?: StartupProgram;
}

const { values } = parseArgs({
  options: {
    records: { type: 'string', default: SETTINGS.records },
    encoding: { type: 'string', default: SETTINGS.encoding },
    keys: { type: 'string', default: SETTINGS.keys },
  },
  strict: false,
});
/** That of our engines. The peers keep their own. */
export const ENCODING = values.encoding as 'json' | 'msgpack';
const HAS_STRING_KEYS = values.keys === 'string';
export const USER_PREFIX: string | [string] = HAS_STRING_KEYS ? 'user:' : ['user'];

export async function runTyped({
  open,
  startup,
  awaitedPuts = 20_000,
  ...about
}: Contender): Promise<void> {
  const directory = mkdtempSync(join(process.env.BENCH_TMP ?? tmpdir(), 'typed-bench-'));
  try {
    const db = await open(join(directory, 'db'));
    const figures = await measure(db, Number(values.records), awaitedPuts);
    await db.close();
    if (startup !== undefined && isSelected(STARTUP_TIME, STARTUP_MEMORY)) {
      Object.assign(figures, measureStartup(startup, join(directory, 'db')));
    }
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
    // The other rows need the load.
    if (!isSelected(name) && name !== 'batches of 1,000') return;
    const startMs = performance.now();
    await work();
    figures[name] = count / (performance.now() - startMs);
  };
  const put = (id: number): unknown => db.put(userOf(id % records), customerOf(id % records));

  await timed('batches of 1,000', records, async () => {
    for (let first = 0; first < records; first += BATCH) {
      const length = Math.min(BATCH, records - first);
      await db.batch(Array.from({ length }, (_, i) => [userOf(first + i), customerOf(first + i)]));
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
      if (db.get(userOf(id))?.id !== id) throw new Error(`customer ${id} is missing`);
    }
  });
  await timed('page of 20', PAGES, async () => {
    for (let i = 0; i < PAGES; i += 1) {
      if (!((await db.page(userOf(i % records), PAGE)) > 0)) throw new Error(`page ${i} is empty`);
    }
  });
  let allAges = 0;
  for (let id = 0; id < records; id += 1) allAges += ageOf(id);
  await timed('prefix scan', records, async () => {
    if ((await db.scan()) !== allAges) throw new Error('the scan missed customers');
  });

  // The first sync also covers all earlier writes, and so is not timed.
  await db.putDurable(userOf(0), customerOf(1));
  await timed('durable put', DURABLE_PUTS, async () => {
    for (let id = 0; id < DURABLE_PUTS; id += 1) {
      // New records, because SQLite does not write a page that stays the same.
      await db.putDurable(userOf(records + id), customerOf(records + id));
    }
  });

  figures['peak memory'] = (process.resourceUsage().maxRSS * 1024) / 1e6;
  return figures;
}

export function sumOfAges(entries: Iterable<{ readonly value: Customer }>): number {
  let sum = 0;
  for (const { value } of entries) sum += value.age;
  return sum;
}

/** Scatters the ids over the key space. */
function userOf(id: number): number {
  return (id * 2654435761) % 1000000007;
}

export type UserKey = string | [string, number];

export function keyOf(user: number): UserKey {
  return HAS_STRING_KEYS ? textKey(user) : ['user', user];
}

export function textKey(user: number): string {
  return `user:${String(user).padStart(10, '0')}`;
}

/** Greater than the number of every user. */
export const END_OF_USERS = 2_000_000_000;

function ageOf(id: number): number {
  return 18 + (id % 60);
}

/** About 190 bytes of JSON. */
function customerOf(id: number): Customer {
  return {
    id,
    name: `Customer number ${id}`,
    email: `c${id}@example.org`,
    age: ageOf(id),
    active: id % 3 === 0,
    balance: id * 1.25,
    tags: ['retail', id % 2 ? 'north' : 'south'],
    address: { city: `City ${id % 500}`, zip: String(10000 + (id % 9000)) },
  };
}
