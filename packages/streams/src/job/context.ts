/** What the tasks of one worker share. */
import { type Clock, deadline, sleep } from '@ds/clock';
import { backoffMs as exponentialMs, orAborted } from '@ds/internal';
import type { Journal, JournalRecord } from '@ds/journal';
import type { Dropped } from './dead-letters.ts';
import { publish } from './diagnostics.ts';
import { isPermanent } from './format.ts';
import type { Manifest } from './manifest.ts';
import type { Stage } from './plan.ts';
import type { Sink, Source } from './ports.ts';

export interface JobContext {
  readonly name: string;
  readonly manifest: Manifest;
  readonly stages: readonly Stage[];
  readonly journal: Journal<unknown>;
  readonly sources: ReadonlyMap<string, Source>;
  /** The names of the sources that must be read from the first message that they ever had. */
  readonly wholeSources: readonly string[];
  /** The names of the sources in which compaction must have left no gap. */
  readonly gaplessSources: readonly string[];
  readonly sinks: ReadonlyMap<string, Sink>;
  readonly deadLetters: Sink | undefined;
  readonly onDropped: (dropped: Dropped) => void;
  readonly clock: Clock;
  readonly batchSize: number;
  readonly maxAppendBytes: number;
  readonly compactAfterBytes: number;
  /** The share of one keyed task. */
  readonly memoryBytes: number;
  readonly timeoutMs: number;
}

export const POLL_MS = 20;

/** Applies the job's timeout to a journal call. */
export async function timed<T>(
  { clock, timeoutMs }: Pick<JobContext, 'clock' | 'timeoutMs'>,
  signal: AbortSignal | undefined,
  call: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  signal?.throwIfAborted();
  const limit = deadline(clock, timeoutMs, signal);
  try {
    return await orAborted(call(limit.signal), limit.signal);
  } finally {
    limit[Symbol.dispose]();
  }
}

/** Repeats an idempotent call until it succeeds, fails permanently or is aborted. */
export async function retried<T>(
  job: JobContext,
  signal: AbortSignal,
  call: () => Promise<T>,
): Promise<T> {
  for (let failures = 1; ; failures += 1) {
    try {
      return await orAborted(call(), signal);
    } catch (error) {
      if (isPermanent(error) || signal.aborted) throw error;
      publish('retry', { job: job.name, error });
      await sleep(job.clock, backoffMs(failures), signal);
    }
  }
}

export const backoffMs = (failures: number): number => exponentialMs(failures, 5, 2_000);

export async function lastRecord(
  journal: Journal<unknown>,
  stream: string,
  signal: AbortSignal,
): Promise<JournalRecord | undefined> {
  for await (const page of journal.read({ stream, reverse: true, limit: 1, signal }))
    return page[0];
  return undefined;
}

const YIELD_MS = 8;

/**
 * Returns a function that yields to the event loop every few milliseconds. A journal in memory
 * resolves in microtasks, which would starve timers and I/O.
 */
export function yielder(clock: Clock, signal: AbortSignal): () => Promise<void> {
  let yieldedAtMs = clock.monotonic();
  return async () => {
    if (clock.monotonic() - yieldedAtMs < YIELD_MS) return;
    await sleep(clock, 0, signal);
    yieldedAtMs = clock.monotonic();
  };
}
