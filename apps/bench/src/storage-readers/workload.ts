/** The first process loads the store and keeps it open. A copy of it then measures as the reader. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { RoundReport } from '../bench.ts';
import { runContender } from '../contender.ts';
import { type Customer, customerOf, textKey, userOf } from '../storage-btree-typed/workload.ts';

const RECORDS = 50_000;
const BATCH = 1_000;
/** Tells the copy the path of the store. */
const PATH_VARIABLE = 'DS_BENCH_READER_OF';

export interface Contender extends Omit<RoundReport, 'figures'> {
  openWriter(path: string): Promise<{
    put(key: string, value: Customer): Promise<unknown>;
    close(): unknown;
  }>;
  openReader(path: string): Promise<{
    get(key: string): Customer | undefined;
    refresh(): void;
    close(): unknown;
  }>;
}

export function runReaders(contender: Contender): Promise<void> {
  const path = process.env[PATH_VARIABLE];
  return path === undefined ? write(contender) : read(contender, path);
}

async function write({ openWriter }: Contender): Promise<void> {
  const directory = mkdtempSync(join(process.env.BENCH_TMP ?? tmpdir(), 'readers-bench-'));
  const path = join(directory, 'db');
  try {
    const loaded = await openWriter(path);
    const put = (id: number) => loaded.put(textKey(userOf(id)), customerOf(id));
    for (let first = 0; first < RECORDS; first += BATCH) {
      await Promise.all(Array.from({ length: BATCH }, (_, i) => put(first + i)));
    }
    await loaded.close();

    const db = await openWriter(path);
    const env = { ...process.env, [PATH_VARIABLE]: path };
    const reader = spawn(process.execPath, process.argv.slice(1), { env, stdio: 'inherit' });
    const [code] = await once(reader, 'exit');
    await db.close();
    if (code !== 0) throw new Error(`the reader has exited with ${code}`);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

async function read(
  { openReader, openWriter: _, ...about }: Contender,
  path: string,
): Promise<void> {
  const db = await openReader(path);
  let gets = 0;
  const get = (): void => {
    gets += 1;
    const id = (gets * 7919) % RECORDS;
    if (db.get(textKey(userOf(id)))?.id !== id) throw new Error(`customer ${id} is missing`);
  };
  const rateOf = (step: () => void) => async (durationMs: number) => {
    const startMs = performance.now();
    let steps = 0;
    for (; performance.now() - startMs < durationMs; steps += BATCH) {
      for (let i = 0; i < BATCH; i += 1) step();
    }
    return steps / (performance.now() - startMs);
  };
  const refreshAndGet = (): void => {
    db.refresh();
    get();
  };
  await runContender(about, { get: rateOf(get), 'refresh and get': rateOf(refreshAndGet) });
  await db.close();
}
