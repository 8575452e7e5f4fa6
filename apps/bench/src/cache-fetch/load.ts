/** The shared workload, on one cache. Each key is built for its call, as a request's key is. */
import type { Measurements, Pace } from '../contender.ts';
import { meanCpuMs } from '../timing.ts';

export const MAX_ENTRIES = 10_000;
export const TTL_MS = 60_000;
export const PACE: Pace = { warmUpMs: 900, durationMs: 500 };
const HOT_KEYS = 5_000;
/** Calls between readings of the CPU time. */
const BATCH = 5_000;

export interface User {
  readonly id: string;
}

export interface Store {
  get(key: string): User | undefined;
  set(key: string, value: User): unknown;
}

let readsSignal = false;

/** The loader of both libraries. */
export async function loadUser(id: string, context: { signal: AbortSignal }): Promise<User> {
  if (readsSignal) context.signal.throwIfAborted();
  return { id };
}

export async function measurements(
  cache: Store,
  fetch: (key: string) => Promise<User>,
): Promise<Measurements> {
  const user: User = { id: 'any' };
  const hotKey = (i: number): string => `user:${(i * 7919) % HOT_KEYS}`;
  let written = 0;
  let missed = 0;
  const misses = cpuNsPerCall(async () => {
    for (let i = 0; i < BATCH; i += 1) await fetch(`new:${missed++}`);
  });
  for (let i = 0; i < HOT_KEYS; i += 1) await fetch(hotKey(i));

  // The rows that need the hot keys come before those that evict them.
  return {
    'fetch: hit': cpuNsPerCall(async () => {
      for (let i = 0; i < BATCH; i += 1) await fetch(hotKey(i));
    }),
    'get: hit': cpuNsPerCall(() => {
      for (let i = 0; i < BATCH; i += 1) {
        if (cache.get(hotKey(i)) === undefined) throw new Error('a hot key is missing');
      }
    }),
    'set: update': cpuNsPerCall(() => {
      for (let i = 0; i < BATCH; i += 1) cache.set(hotKey(i), user);
    }),
    'fetch: 9 hits to 1 miss': cpuNsPerCall(async () => {
      for (let i = 0; i < BATCH; i += 1) await fetch(i % 10 === 0 ? `new:${missed++}` : hotKey(i));
    }),
    'set: evict': cpuNsPerCall(() => {
      for (let i = 0; i < BATCH; i += 1) cache.set(`user:${written++ % 200_000}`, user);
    }),
    'fetch: miss': misses,
    'fetch: miss, reading the signal': (durationMs) => {
      readsSignal = true;
      return misses(durationMs);
    },
  };
}

/** Repeats a batch of calls for about `durationMs` of CPU time. */
function cpuNsPerCall(batch: () => unknown): Measurements[string] {
  return async (durationMs) => ((await meanCpuMs(durationMs, batch)) * 1e6) / BATCH;
}
