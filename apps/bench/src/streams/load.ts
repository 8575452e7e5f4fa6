/** The workload: a million events over 230 skewed keys, 700 per hour, up to four hours out of order. */
import { Pipeline, runBatch, type Window } from '@ds/streams';

export const HOUR_MS = 3_600_000;
export const ROWS = {
  hourly: 'a. hourly count by key',
  overlap4: 'b. 4 h windows every hour',
  overlap24: 'c. 24 h windows every hour',
} as const;

interface Flight {
  readonly origin: string;
  readonly time: number;
}

const origins = Array.from({ length: 230 }, (_, index) => `A${index}`);
let seed = 1;
function random(): number {
  seed = (seed * 48_271) % 2_147_483_647;
  return seed / 2_147_483_647;
}

export const records: readonly { readonly value: Flight }[] = Array.from(
  { length: 1_000_000 },
  (_, index) => ({
    value: {
      origin: origins[Math.floor(origins.length * random() ** 3)]!,
      time: Date.UTC(2001, 0) + Math.floor((index / 700 - 4 * random() ** 4) * HOUR_MS),
    },
  }),
);

/** CPU nanoseconds per event of `run`, which returns the sum of its counts. */
export function costOf(
  overlap: number,
  run: () => number | Promise<number>,
): (durationMs: number) => Promise<number> {
  return async (durationMs) => {
    const [before, deadline] = [process.cpuUsage(), performance.now() + durationMs];
    let events = 0;
    do {
      const total = await run();
      if (total !== records.length * overlap) throw new Error(`wrong total: ${total}`);
      events += records.length;
    } while (performance.now() < deadline);
    const { user, system } = process.cpuUsage(before);
    return ((user + system) * 1_000) / events;
  };
}

export function costOfWindows(window: Window): (durationMs: number) => Promise<number> {
  return costOf(window.sizeMs / window.stepMs, async () => {
    let total = 0;
    const pipeline = new Pipeline();
    pipeline
      .stream<Flight>('flights', {
        timestamp: (flight) => flight.time,
        maxOutOfOrderMs: 4 * HOUR_MS,
      })
      .keyBy((flight) => flight.origin)
      .window(window)
      .count()
      // Like the plain loop, this sums the counts and retains no output records.
      .filter(({ value }) => {
        total += value;
        return false;
      })
      .to('counts');
    await runBatch(pipeline, { flights: records });
    return total;
  });
}
