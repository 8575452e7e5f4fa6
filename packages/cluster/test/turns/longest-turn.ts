/** Measures how long a task holds the event loop, in CPU time, which other processes do not inflate. */
import { existsSync, openSync, readSync } from 'node:fs';
import { constants, type PerformanceEntry, PerformanceObserver } from 'node:perf_hooks';
import { setImmediate as nextTurn } from 'node:timers/promises';

const SCHEDSTAT = '/proc/thread-self/schedstat';
/** Stays open, because it is read every millisecond. */
const schedstat = existsSync(SCHEDSTAT) ? openSync(SCHEDSTAT, 'r') : undefined;
const line = Buffer.alloc(64);

/** Without Linux, it includes the threads that compile and collect garbage in the background. */
function cpuMs(): number {
  if (schedstat !== undefined) {
    const length = readSync(schedstat, line, 0, line.length, 0);
    return Number.parseInt(line.toString('latin1', 0, length), 10) / 1e6;
  }
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e3;
}

export interface Turns {
  /** The most CPU time between two runs of a timer. */
  readonly longestMs: number;
  /** The same, among the turns without a full garbage collection, whose pause grows with the heap. */
  readonly withoutFullGcMs: number;
  readonly totalMs: number;
}

const isFullGc = (entry: PerformanceEntry & { detail?: unknown }): boolean =>
  (entry.detail as { kind: number }).kind === constants.NODE_PERFORMANCE_GC_MAJOR;

export async function measureTurns(task: () => Promise<unknown>): Promise<Turns> {
  const collections: PerformanceEntry[] = [];
  const observer = new PerformanceObserver((list) => collections.push(...list.getEntries()));
  observer.observe({ entryTypes: ['gc'] });
  const turns: { readonly ms: number; readonly from: number; readonly to: number }[] = [];
  const startMs = cpuMs();
  let [lastMs, from] = [startMs, performance.now()];
  const turn = (): void => {
    const [nowMs, to] = [cpuMs(), performance.now()];
    if (nowMs - lastMs >= 2) turns.push({ ms: nowMs - lastMs, from, to });
    [lastMs, from] = [nowMs, to];
  };
  const timer = setInterval(turn, 1);
  try {
    await task();
    turn();
  } finally {
    clearInterval(timer);
    // Node reports a collection in the following turn.
    await nextTurn();
    collections.push(...observer.takeRecords());
    observer.disconnect();
  }
  const full = collections.filter(isFullGc).map(({ startTime }) => startTime);
  const others = turns.filter(({ from, to }) => !full.some((time) => from <= time && time < to));
  const longestOf = (some: typeof turns): number =>
    Math.round(some.reduce((most, { ms }) => Math.max(most, ms), 0));
  return {
    longestMs: longestOf(turns),
    withoutFullGcMs: longestOf(others),
    totalMs: Math.round(lastMs - startMs),
  };
}
