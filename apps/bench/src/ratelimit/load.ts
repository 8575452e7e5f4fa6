/**
 * The shared workload: allowed decisions over many keys, and memory per key. It measures CPU time,
 * which is more stable than wall time on a shared machine.
 */
import { setTimeout } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { type Measurements, runContender } from '../contender.ts';
import { meanCpuMs } from '../timing.ts';

const MANY_KEYS = 1_000_000;

/** As many callers as a busy server has in a minute; the same for all. */
export const KEYS: readonly string[] = Array.from({ length: 10_000 }, (_, i) => `user:${i}`);

/** More than the programs ask for: a refusal is an exception in some libraries. */
export const LIMIT = 10_000;
export const WINDOW_MS = 60_000;
/** For measuring memory: until the last key has come, none may be as good as new again. */
export const LONG_WINDOW_MS = 86_400_000;

/** CPU nanoseconds per synchronous decision. */
export function decisions(decide: (key: string) => boolean): Measurements[string] {
  return async (durationMs) => {
    let allowed = 0;
    const ms = await meanCpuMs(durationMs, async () => {
      for (const key of KEYS) if (decide(key)) allowed += 1;
    });
    return perKey(ms, allowed);
  };
}

/** The same for one that the caller awaits before the next. */
export function awaited(decide: (key: string) => unknown): Measurements[string] {
  return async (durationMs) => {
    let answers = 0;
    const ms = await meanCpuMs(durationMs, async () => {
      for (const key of KEYS) if (await decide(key)) answers += 1;
    });
    return perKey(ms, answers);
  };
}

/**
 * CPU nanoseconds per decision under the README's limit of 100 a minute. Each key makes 50 requests
 * of a new limiter, so all are allowed. Only a promise is awaited.
 */
export function readmeDecisions(make: () => (key: string) => unknown): Measurements {
  return {
    'README: a decision, of 100 a minute': underReadmeLimit(make, (user) => KEYS[user]!),
    // A request's key is a new string. In a reused one, V8 has already stored the hash for a `Map`.
    'README: a decision whose key is built for the call': underReadmeLimit(
      make,
      (user) => `user:${user}`,
    ),
  };
}

function underReadmeLimit(
  make: () => (key: string) => unknown,
  keyOf: (user: number) => string,
): Measurements[string] {
  const REQUESTS = 50;
  return async (durationMs) => {
    let allowed = 0;
    const ms = await meanCpuMs(durationMs, async () => {
      const decide = make();
      for (let request = 0; request < REQUESTS; request += 1) {
        for (let user = 0; user < KEYS.length; user += 1) {
          const answer = decide(keyOf(user));
          if (answer instanceof Promise ? await answer : answer) allowed += 1;
        }
      }
    });
    return perKey(ms, allowed) / REQUESTS;
  };
}

function perKey(ms: number, answers: number): number {
  if (answers === 0 || answers % KEYS.length !== 0) throw new Error('a request was denied');
  return (ms * 1e6) / KEYS.length;
}

/** Bytes for each of a million keys that are all in use, without the text of the key. */
export function bytes(make: () => (key: string) => unknown): Measurements[string] {
  const keys = Array.from({ length: MANY_KEYS }, (_, i) => `user:${i}`);
  const measure = async (): Promise<number> => {
    const before = await held();
    const decide = make();
    for (const key of keys) await decide(key);
    const after = await held();
    // Still in use here, or it would be gone by now.
    await decide(keys[0]!);
    return (after - before) / MANY_KEYS;
  };
  // Measured once, because a second run would include the first one's leftovers.
  let figure: Promise<number> | undefined;
  return () => (figure ??= measure());
}

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

/** Bytes in use. Some garbage is only freed in later event-loop ticks. */
async function held(): Promise<number> {
  for (let turn = 0; turn < 4; turn += 1) {
    collectGarbage();
    await setTimeout(20);
  }
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

/** A short pace, as there is neither a disk nor a network to wait for. */
export function run(
  about: Parameters<typeof runContender>[0],
  measurements: Measurements,
): Promise<void> {
  return runContender(about, measurements, { warmUpMs: 300, durationMs: 400 });
}
