/** Measures how long a task holds the event loop, in CPU time, which other processes do not inflate. */
import { existsSync, readFileSync } from 'node:fs';

const SCHEDSTAT = '/proc/thread-self/schedstat';
const hasThreadTime = existsSync(SCHEDSTAT);

/** Without Linux, it includes the threads that compile and collect garbage in the background. */
function cpuMs(): number {
  if (hasThreadTime) return Number.parseInt(readFileSync(SCHEDSTAT, 'latin1'), 10) / 1e6;
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e3;
}

export interface Turns {
  /** The most CPU time between two runs of a timer. */
  readonly longestMs: number;
  readonly totalMs: number;
}

export async function measureTurns(task: () => Promise<unknown>): Promise<Turns> {
  const startMs = cpuMs();
  let [lastMs, longestMs] = [startMs, 0];
  const turn = (): void => {
    const nowMs = cpuMs();
    longestMs = Math.max(longestMs, nowMs - lastMs);
    lastMs = nowMs;
  };
  const timer = setInterval(turn, 1);
  try {
    await task();
  } finally {
    clearInterval(timer);
  }
  turn();
  return { longestMs: Math.round(longestMs), totalMs: Math.round(lastMs - startMs) };
}
