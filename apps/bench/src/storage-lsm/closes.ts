/** How long `close()` takes if every process only opens a store of 1 GB, writes one batch and closes. */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openLsm } from '@ds/storage-lsm';
import type { RunContext } from '../bench.ts';

const RECORDS = 1_000_000;
const VALUE_BYTES = 1_000;
const LOAD_BATCH = 1_000;
const LIVES = 32;
const LIFE_BATCH = 12_000;

/** Values that do not compress. */
function putsOf(length: number, keyOf: (index: number) => number) {
  const bytes = randomBytes(length * VALUE_BYTES);
  return Array.from({ length }, (_, index) => ({
    type: 'put' as const,
    key: keyOf(index),
    value: bytes.subarray(index * VALUE_BYTES, (index + 1) * VALUE_BYTES),
  }));
}

export async function closes({ progress }: RunContext): Promise<object> {
  const directory = mkdtempSync(join(process.env.BENCH_TMP ?? tmpdir(), 'closes-'));
  const open = () => openLsm(directory, { encoding: 'bytes', durable: false });
  try {
    progress('loading');
    const loaded = await open();
    for (let first = 0; first < RECORDS; first += LOAD_BATCH) {
      await loaded.write(putsOf(LOAD_BATCH, (index) => first + index));
    }
    await loaded.close();

    const lives = [];
    for (let life = 0; life < LIVES; life += 1) {
      const db = await open();
      await db.write(putsOf(LIFE_BATCH, (index) => ((life * LIFE_BATCH + index) * 7919) % RECORDS));
      const startMs = performance.now();
      await db.close();
      const closeMs = Math.round(performance.now() - startMs);
      const { levels, merges } = db.store.status();
      const megabytes = Math.round(levels.reduce((sum, { bytes }) => sum + bytes, 0) / 1e6);
      lives.push({ closeMs, merges, megabytes, levelZeroTables: levels[0]!.tables });
      progress(JSON.stringify(lives.at(-1)));
    }
    return { longestCloseMs: Math.max(...lives.map(({ closeMs }) => closeMs)), lives };
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
