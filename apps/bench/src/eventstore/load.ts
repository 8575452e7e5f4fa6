/** The same commands for each. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Measurements } from '../contender.ts';

const ACCOUNTS = 10_000;
const IN_FLIGHT = 64;

/** Deposits 1 on an account. Resolves when that would survive a power cut. */
export type Deposit = (account: string) => Promise<unknown>;

/** A folder for the data of one round; it is gone when `use` has ended. */
export async function inFolder(use: (folder: string) => Promise<void>): Promise<void> {
  const folder = mkdtempSync(join(process.env.BENCH_TMP ?? tmpdir(), 'eventstore-bench-'));
  try {
    await use(folder);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

export function commands(deposit: Deposit): Measurements {
  let runs = 0;
  /** Each run has accounts of its own: a history that has grown would slow down the next one. */
  const perSecond = (inFlight: number, accounts: number) => async (durationMs: number) => {
    runs += 1;
    const run = runs;
    const startMs = performance.now();
    let ended = 0;
    let begun = 0;
    const follow = async (): Promise<void> => {
      while (performance.now() - startMs < durationMs) {
        begun += 1;
        // A prime step, so that neighbours in time are none in the store.
        await deposit(`${run}-${(begun * 7_919) % accounts}`);
        ended += 1;
      }
    };
    await Promise.all(Array.from({ length: inFlight }, follow));
    return ended / ((performance.now() - startMs) / 1_000);
  };
  return {
    'a. one account, one command after the other': perSecond(1, 1),
    'b. one account, 64 concurrent commands': perSecond(IN_FLIGHT, 1),
    'c. 10,000 accounts, 64 concurrent commands': perSecond(IN_FLIGHT, ACCOUNTS),
  };
}
