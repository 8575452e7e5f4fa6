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
const PUTS = 20_000;
const CONCURRENT_PUTS = 64_000;
const DURABLE_PUTS = 2_000;
const CONCURRENT_DURABLE_PUTS = 16_000;
const PAGES = 10_000;
const PAGE = 20;

const LOAD = 'unsynced batches of 1,000';

export const SETTINGS = { records: '200000', encoding: 'json', keys: 'tuple' } as const;

type Aim = Pick<Measure, 'target' | 'against'>;

export function measures(get: Aim, page: Aim): Measure[] {
  const rate = (name: string): Measure => ({ name, unit: 'thousand/s', better: 'higher' });
  return [
    { ...rate('get'), ...get },
    { ...rate('warm get'), ...get, ...(ENCODING === 'json' && { target: 'ratio >= 2' }) },
    { ...rate('durable put'), target: 'ratio >= 1' },
    { ...rate('durable put, 64 writers'), target: 'ratio >= 2' },
    ...['unsynced put', 'unsynced put, 64 writers', LOAD].map(rate),
    rate('prefix scan'),
    { ...rate('page of 20'), ...page },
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
  batch(rows: readonly Row[]): unknown;
  get(user: number): Customer | undefined;
  /** Returns the sum of the ages of `limit` customers from `start` on. */
  page(start: number, limit: number): number | Promise<number>;
  /** Returns the sum of the ages under the prefix of all users. */
  scan(): number | Promise<number>;
  close(): unknown;
}

export interface Contender extends Omit<RoundReport, 'figures'> {
  /** With `durable`, a put ends once it is synced. Without, no write may wait for a sync. */
  open(path: string, settings: { readonly durable: boolean }): Database | Promise<Database>;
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

export async function runTyped({ open, startup, ...about }: Contender): Promise<void> {
  const directory = mkdtempSync(join(process.env.BENCH_TMP ?? tmpdir(), 'typed-bench-'));
  try {
    const records = Number(values.records);
    const figures: Figures = {};
    for (const durable of [false, true]) {
      const db = await open(join(directory, 'db'), { durable });
      await (durable ? measureDurable : measureUnsynced)(db, records, figures);
      await db.close();
    }
    figures['peak memory'] = (process.resourceUsage().maxRSS * 1024) / 1e6;
    if (startup !== undefined && isSelected(STARTUP_TIME, STARTUP_MEMORY)) {
      Object.assign(figures, measureStartup(startup, join(directory, 'db')));
    }
    console.log(JSON.stringify({ ...about, figures } satisfies RoundReport));
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

type Figures = Record<string, number>;

function timerOf(figures: Figures) {
  return async (name: string, count: number, work: () => unknown): Promise<void> => {
    // The other rows need the load.
    if (!isSelected(name) && name !== LOAD) return;
    const startMs = performance.now();
    await work();
    figures[name] = count / (performance.now() - startMs);
  };
}

/** Shares the calls of `put` with the numbers below `count` among `writers` concurrent loops. */
function putAll(count: number, writers: number, put: (i: number) => unknown): Promise<unknown> {
  const loop = async (_: unknown, writer: number): Promise<void> => {
    for (let i = writer; i < count; i += writers) await put(i);
  };
  return Promise.all(Array.from({ length: writers }, loop));
}

async function measureUnsynced(db: Database, records: number, figures: Figures): Promise<void> {
  const timed = timerOf(figures);
  const put = (id: number): unknown => db.put(userOf(id % records), customerOf(id % records));

  await timed(LOAD, records, async () => {
    for (let first = 0; first < records; first += BATCH) {
      const length = Math.min(BATCH, records - first);
      await db.batch(Array.from({ length }, (_, i) => [userOf(first + i), customerOf(first + i)]));
    }
  });
  await timed('unsynced put', PUTS, () => putAll(PUTS, 1, (i) => put(i * 7)));
  await timed('unsynced put, 64 writers', CONCURRENT_PUTS, () =>
    putAll(CONCURRENT_PUTS, WRITERS, (i) => put(i * 3)),
  );

  const getAll = (): void => {
    for (let i = 0; i < records; i += 1) {
      const id = (i * 7919) % records;
      if (db.get(userOf(id))?.id !== id) throw new Error(`customer ${id} is missing`);
    }
  };
  await timed('get', records, getAll);
  // Two more passes fill the caches, and let the JIT compile the reads.
  if (isSelected('warm get')) for (let pass = 0; pass < 2; pass += 1) getAll();
  await timed('warm get', records, getAll);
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
}

async function measureDurable(db: Database, records: number, figures: Figures): Promise<void> {
  const timed = timerOf(figures);
  // New records, because SQLite does not write a page that stays the same.
  let id = records;
  const put = (): unknown => {
    id += 1;
    return db.put(userOf(id), customerOf(id));
  };

  // The first sync may also cover the load, and so is not timed.
  await put();
  await timed('durable put', DURABLE_PUTS, () => putAll(DURABLE_PUTS, 1, put));
  await timed('durable put, 64 writers', CONCURRENT_DURABLE_PUTS, () =>
    putAll(CONCURRENT_DURABLE_PUTS, WRITERS, put),
  );
}

export function sumOfAges(entries: Iterable<{ readonly value: Customer }>): number {
  let sum = 0;
  for (const { value } of entries) sum += value.age;
  return sum;
}

/** Scatters the ids over the key space. */
export function userOf(id: number): number {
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
export function customerOf(id: number): Customer {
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
