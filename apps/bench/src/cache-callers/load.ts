/** The shared workload: 64 closed-loop callers, each of whose calls misses. */
import { setTimeout } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { RoundReport } from '../bench.ts';
import { cpuUsSince } from '../timing.ts';

export const TIME = 'fetch: miss, 64 callers';
export const MEMORY = 'peak memory';

const CALLERS = 64;
const WARM_UP_CALLS = 25_000;
const CALLS = 100_000;

export interface User {
  readonly id: string;
}

/** The loader of both libraries. Like a database's client, it waits and then parses a reply. */
export async function loadUser(id: string): Promise<User> {
  await setTimeout(1);
  return JSON.parse(`{"id":"${id}","name":"Ada Lovelace","roles":["admin","author"]}`) as User;
}

/** Measures `fetch`, and prints the report. */
export async function run(
  about: Omit<RoundReport, 'figures'>,
  fetch: (key: string) => Promise<User>,
): Promise<void> {
  let serial = 0;
  const miss = async (count: number): Promise<void> => {
    const end = serial + count;
    const loop = async (): Promise<void> => {
      while (serial < end) await fetch(`user:${serial++}`);
    };
    await Promise.all(Array.from({ length: CALLERS }, loop));
  };

  await miss(WARM_UP_CALLS);
  // Every long-lived process has had a full collection; see promoted-bytes/measure.ts.
  setFlagsFromString('--expose-gc');
  runInNewContext('gc()');
  await miss(WARM_UP_CALLS);

  const start = process.cpuUsage();
  await miss(CALLS);
  const figures = {
    [TIME]: (cpuUsSince(start) * 1_000) / CALLS,
    [MEMORY]: (process.resourceUsage().maxRSS * 1_024) / 1e6,
  };
  console.log(JSON.stringify({ ...about, figures } satisfies RoundReport));
}
