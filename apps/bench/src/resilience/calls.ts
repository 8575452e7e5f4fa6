/** The shared workload: the CPU time of sequential protected calls. */
import { type Measurements, runContender } from '../contender.ts';
import { cpuUsSince } from '../timing.ts';

const CALLS = 1_000;

/** Resolves immediately, so that only the overhead of the policies is measured. */
export const answer = async (): Promise<string> => 'fine';

/** Nanoseconds of CPU time a call. */
export function calls(call: () => Promise<unknown>): Measurements[string] {
  return async (durationMs) => {
    const start = process.cpuUsage();
    for (let count = CALLS; ; count += CALLS) {
      for (let i = 0; i < CALLS; i += 1) await call();
      const ms = cpuUsSince(start) / 1_000;
      if (ms >= durationMs) return (ms * 1e6) / count;
      // Timers of calls that have ended are only cleared away between two turns of the event loop.
      await new Promise((resolve) => setImmediate(resolve));
    }
  };
}

export function run(
  about: Parameters<typeof runContender>[0],
  measurements: Measurements,
): Promise<void> {
  return runContender(about, measurements, { warmUpMs: 300, durationMs: 500 });
}
