/** The same load for each: so many sagas in flight, each followed by the next. */
import type { RoundReport } from '../bench.ts';
import { type Measurements, runContender } from '../contender.ts';
import { perSecond } from '../timing.ts';

const IN_FLIGHT = 64;

export const README_ROWS = [
  "h. the README's order, in memory",
  "i. the README's order, both on PostgreSQL",
] as const;

export const POSTGRES_ROWS = [
  'd. 64 in flight, both on PostgreSQL',
  'g. functions, both on PostgreSQL',
] as const;

/** Runs one saga under this id, from its start to its end. */
export type RunSaga = (id: string) => Promise<unknown>;

/** The rows for the order of the README, which waits for two signals. */
export function readmeRows(inMemory: RunSaga, onPostgres: RunSaga | undefined): Measurements {
  let count = 0;
  const rate = (run: RunSaga) => (durationMs: number) =>
    perSecond(IN_FLIGHT, durationMs, async () => {
      const result = await run(`readme-${++count}`);
      if (result !== 'sent') throw new Error(`the order has ended with ${result}`);
    });
  return {
    [README_ROWS[0]]: rate(inMemory),
    ...(onPostgres && { [README_ROWS[1]]: rate(onPostgres) }),
  };
}

/**
 * @param onPostgres the same, with the sagas stored in PostgreSQL
 * @param more measurements that not every contender has
 * @param functions the runs of the rows for functions, if they differ
 */
export async function measure(
  about: Omit<RoundReport, 'figures'>,
  run: RunSaga,
  onPostgres?: RunSaga,
  more: Measurements = {},
  functions: { embedded: RunSaga; onPostgres: RunSaga | undefined } = { embedded: run, onPostgres },
): Promise<void> {
  let count = 0;
  const next = (runOne = run): Promise<unknown> => {
    count += 1;
    return runOne(`saga-${count}`);
  };
  const rate = (runOne: RunSaga) => (durationMs: number) =>
    perSecond(IN_FLIGHT, durationMs, () => next(runOne));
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
  // Rows a and b compare one figure with different peers.
  let measured: number | undefined;
  await runContender(
    about,
    {
      'a. sagas, 64 in flight': async (durationMs) => (measured = await rate(run)(durationMs)),
      'b. the same beside bare rows': async (durationMs) => measured ?? rate(run)(durationMs),
      'c. one saga alone, p50, beside five syncs': alone,
      ...(onPostgres && {
        [POSTGRES_ROWS[0]]: rate(onPostgres),
      }),
      ...more,
      'f. functions, 64 in flight': rate(functions.embedded),
      ...(functions.onPostgres && { [POSTGRES_ROWS[1]]: rate(functions.onPostgres) }),
    },
    { warmUpMs: 1_000, durationMs: 1_500 },
  );
}
