/** The same load for each: so many sagas in flight, each followed by the next. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { RoundReport } from '../bench.ts';
import { type Measurements, runContender } from '../contender.ts';

const IN_FLIGHT = 64;

/** Runs one saga under this id, from its start to its end. */
export type RunSaga = (id: string) => Promise<unknown>;

/** A folder for the data of one round; it is gone when `use` has ended. */
export async function inFolder(use: (folder: string) => Promise<void>): Promise<void> {
  const folder = mkdtempSync(join(process.env.BENCH_TMP ?? tmpdir(), 'saga-bench-'));
  try {
    await use(folder);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/**
 * @param onPostgres the same, with the sagas stored in PostgreSQL
 * @param more measurements that only this contender has
 */
export async function measure(
  about: Omit<RoundReport, 'figures'>,
  run: RunSaga,
  onPostgres?: RunSaga,
  more: Measurements = {},
): Promise<void> {
  let count = 0;
  const next = (runOne = run): Promise<unknown> => {
    count += 1;
    return runOne(`saga-${count}`);
  };
  const perSecond = async (durationMs: number, runOne = run): Promise<number> => {
    const startMs = performance.now();
    let ended = 0;
    const follow = async (): Promise<void> => {
      while (performance.now() - startMs < durationMs) {
        await next(runOne);
        ended += 1;
      }
    };
    await Promise.all(Array.from({ length: IN_FLIGHT }, follow));
    return ended / ((performance.now() - startMs) / 1_000);
  };
  const alone = async (durationMs: number): Promise<number> => {
    const times: number[] = [];
    const endMs = performance.now() + durationMs;
    while (performance.now() < endMs || times.length < 5) {
      const startMs = performance.now();
      await next();
      times.push(performance.now() - startMs);
    }
    return times.sort((a, b) => a - b)[Math.floor(times.length / 2)]!;
  };
  await runContender(
    about,
    {
      'a. sagas, 64 in flight': perSecond,
      'b. the same beside bare rows': perSecond,
      'c. one saga alone, p50, beside five syncs': alone,
      ...(onPostgres && {
        'd. 64 in flight, both on PostgreSQL': (durationMs: number) => {
          return perSecond(durationMs, onPostgres);
        },
      }),
      ...more,
    },
    { warmUpMs: 1_000, durationMs: 3_000 },
  );
}
