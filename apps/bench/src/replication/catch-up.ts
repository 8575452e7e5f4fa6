/**
 * The catch-up workload: an empty leader receives the changes that another one made offline.
 *
 * Both databases are on disk and in one process, without a network. Each change puts 100 bytes
 * under a new key. Only the transfer is timed.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export const CATCH_UP = 'multi-leader catch-up';
export const CHANGES = 100_000;
const WARM_UP_CHANGES = 2_000;
const CHUNK = 1_000;

export interface Leaders {
  /** Writes to the source while the target is offline. */
  write(entries: readonly [key: string, value: string][]): Promise<unknown>;
  /** Resolves when the target has stored every change. */
  catchUp(): Promise<unknown>;
  /** The keys of the target. */
  count(): Promise<number>;
  close(): Promise<unknown>;
}

type Open = (folder: string) => Promise<Leaders>;

/** Measures the changes per second, after a warm-up on other databases, if the row is selected. */
export async function measureCatchUp(open: Open, changes: number): Promise<Record<string, number>> {
  const rows = (process.env.DS_BENCH_ROWS ?? '').split(',');
  if (!rows.some((prefix) => CATCH_UP.startsWith(prefix))) return {};
  await run(open, WARM_UP_CHANGES);
  return { [CATCH_UP]: await run(open, changes) };
}

async function run(open: Open, changes: number): Promise<number> {
  const folder = mkdtempSync(join(tmpdir(), 'ds-bench-catch-up-'));
  const leaders = await open(folder);
  try {
    for (let start = 0; start < changes; start += CHUNK) {
      const length = Math.min(CHUNK, changes - start);
      await leaders.write(Array.from({ length }, (_, offset) => entry(start + offset)));
    }
    const startedAt = performance.now();
    await leaders.catchUp();
    const seconds = (performance.now() - startedAt) / 1000;
    const count = await leaders.count();
    if (count !== changes) throw new Error(`the target has ${count} of ${changes} keys`);
    return changes / seconds;
  } finally {
    await leaders.close();
    rmSync(folder, { recursive: true, force: true });
  }
}

/** A multiplication by an odd number scatters the keys without repeating one. */
function entry(index: number): [string, string] {
  const id = (Math.imul(index, 0x9e3779b1) >>> 0).toString(16).padStart(8, '0');
  return [`key-${id}`, id.repeat(13).slice(0, 100)];
}
