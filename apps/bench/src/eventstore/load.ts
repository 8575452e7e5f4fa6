/** The same commands for each. */
import type { Measurements } from '../contender.ts';
import { perSecond } from '../timing.ts';

const ACCOUNTS = 10_000;
const IN_FLIGHT = 64;

/** Deposits 1 on an account. Resolves when that would survive a power cut. */
export type Deposit = (account: string) => Promise<unknown>;

export function commands(deposit: Deposit): Measurements {
  let runs = 0;
  /** Each run has accounts of its own: a history that has grown would slow down the next one. */
  const rate = (inFlight: number, accounts: number) => async (durationMs: number) => {
    runs += 1;
    const run = runs;
    let begun = 0;
    return perSecond(inFlight, durationMs, () => {
      begun += 1;
      // A prime step, so that neighbours in time are none in the store.
      return deposit(`${run}-${(begun * 7_919) % accounts}`);
    });
  };
  return {
    'a. one account, one command after the other': rate(1, 1),
    'b. one account, 64 concurrent commands': rate(IN_FLIGHT, 1),
    'c. 10,000 accounts, 64 concurrent commands': rate(IN_FLIGHT, ACCOUNTS),
  };
}
