/** The workload of both contenders: restore a backup onto three processes, and back them up under load. */
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs, promisify } from 'node:util';
import { isSelected } from '../contender.ts';
import type { Figures } from '../kv/load.ts';
import type { Servers } from '../kv-store/servers.ts';
import { perSecond } from '../timing.ts';

export const SIZES_MB = [50, 500] as const;
export const UNITS = {
  backup: 'ms',
  'extra memory of a server': 'MB',
  'longest put': 'ms',
  'restore, until the first put': 'ms',
} as const;

const CALLERS = 4;
const WARM_UP_MS = 2_000;
const ROWS_PER_BATCH = 100;
const VALUE_BYTES = 1_000;

export type Row = [key: string, value: string];

export interface Group {
  readonly servers: Servers;
  put(row: Row): Promise<unknown>;
  /** Waits until every member is up to date, and resolves with the highest term. */
  term(): Promise<number>;
  backUp(file: string): Promise<unknown>;
  close(): Promise<void>;
}

export interface Contender {
  readonly name: string;
  /** Writes a backup of these rows. It is not measured, and all rounds share it. */
  create(file: string, batches: Iterable<Row[]>): Promise<void>;
  restore(file: string): Promise<Group>;
}

export const run: (command: string, args: string[]) => Promise<unknown> = promisify(execFile);

export async function measureSizes(contender: Contender): Promise<[string, Figures][]> {
  const { folder } = parseArgs({ options: { folder: { type: 'string' } } }).values;
  const results: [string, Figures][] = [];
  for (const size of SIZES_MB.filter((each) => isSelected(`${each} MB:`))) {
    const file = join(folder!, `${contender.name}-${size}.backup`);
    if (!existsSync(file)) await contender.create(file, batchesOf(size));

    const startMs = performance.now();
    const group = await contender.restore(file);
    try {
      await group.put(rowOf(0));
      const restore = { 'restore, until the first put': performance.now() - startMs };
      results.push([`${size} MB`, { ...restore, ...(await measureBackup(group)) }]);
    } finally {
      await group.close();
    }
  }
  return results;
}

/** @throws if there was an election meanwhile */
async function measureBackup({ servers, put, term, backUp }: Group): Promise<Figures> {
  // The memory that the restore has used would hide that of the backup.
  await term();
  for (const place of [0, 1, 2]) {
    await servers.kill(place);
    servers.restart(place);
  }
  await term();

  let count = 0;
  const putNext = (): Promise<unknown> => put(rowOf(count++ % 10_000));
  await perSecond(CALLERS, WARM_UP_MS, putNext);
  const termBefore = await term();
  const before = servers.residentBytes();

  let extraBytes = 0;
  const sampler = setInterval(() => {
    extraBytes = Math.max(extraBytes, ...servers.residentBytes().map((now, i) => now - before[i]!));
  }, 20).unref();

  let backupMs: number | undefined;
  let longestMs = 0;
  const startMs = performance.now();
  const backup = backUp(join(servers.folder, 'backup')).finally(() => {
    backupMs = performance.now() - startMs;
    clearInterval(sampler);
  });
  const callers = Array.from({ length: CALLERS }, async () => {
    while (backupMs === undefined) {
      const sentMs = performance.now();
      await putNext();
      longestMs = Math.max(longestMs, performance.now() - sentMs);
    }
  });
  await Promise.all([backup, ...callers]);

  if ((await term()) !== termBefore) throw new Error('there was an election during the backup');
  return {
    backup: backupMs!,
    'extra memory of a server': extraBytes / 1e6,
    'longest put': longestMs,
  };
}

function* batchesOf(sizeMb: number): Generator<Row[]> {
  for (let first = 0; first < (sizeMb * 1e6) / VALUE_BYTES; first += ROWS_PER_BATCH) {
    yield Array.from({ length: ROWS_PER_BATCH }, (_, at) => rowOf(first + at));
  }
}

function rowOf(number: number): Row {
  return [String(number).padStart(8, '0'), randomBytes(0.75 * VALUE_BYTES).toString('base64')];
}
