/** A broker's access to its journal: timeouts, retry policy and shutdown of background tasks. */
import { type Clock, sleep } from '@ds/clock';
import {
  backoffMs,
  finalCauseOf,
  jitterMs,
  offAbort,
  onAbort,
  Shutdown,
  setReplyTimer,
} from '@ds/internal';
import type { Appended, Journal, JournalRecord, ReadOptions, StreamWrite } from '@ds/journal';
import { emit } from './diagnostics.ts';
import { BrokerError, closedError } from './errors.ts';

/** The version of the catalog, topic and group records. See docs/format.md. */
export const FORMAT = 1;

export const codeOf = (error: unknown): unknown => (error as { code?: unknown } | null)?.code;

/** True if retrying a journal call cannot help. */
export function isFatal(error: unknown): boolean {
  if (error instanceof BrokerError)
    return !['BROKER_TIMEOUT', 'BROKER_FENCED'].includes(error.code);
  if (error instanceof TypeError || error instanceof RangeError || finalCauseOf(error)) return true;
  return codeOf(error) === 'JOURNAL_CLOSED' || codeOf(error) === 'JOURNAL_CORRUPT';
}

/** Returns the data of a control record, after checking its type and format version. */
export function dataOf<T>(record: JournalRecord, ...types: readonly string[]): T {
  const format = (record.data as { format?: unknown } | null)?.format;
  if (types.includes(record.type) && format === FORMAT) return record.data as T;
  throw new BrokerError(
    'BROKER_CORRUPT',
    `record ${record.version} of '${record.stream}' has type '${record.type}' and format ${format}, expected ${types.join(' or ')} in format ${FORMAT}; upgrade @ds/broker if a newer version wrote it`,
  );
}

/** Aborts `controller` when `signal` aborts. Returns a function that removes the link. */
export function link(signal: AbortSignal | undefined, controller: AbortController): () => void {
  const abort = (): void => controller.abort(signal?.reason);
  if (signal?.aborted) abort();
  else onAbort(signal, abort);
  return () => offAbort(signal, abort);
}

export class Session<Tx = unknown> {
  readonly journal: Journal<Tx>;
  readonly clock: Clock;
  readonly random: () => number;
  readonly timeoutMs: number;
  /** The `close` functions of running consumers and group members. */
  readonly tasks: Set<() => Promise<void>> = new Set();
  /** Aborts when the broker closes. */
  readonly closing: AbortController = new AbortController();
  readonly shutdown: Shutdown;
  /** Counts the writes of the broker's queues and siblings. */
  unconfirmedInParts: () => number = () => 0;

  constructor(journal: Journal<Tx>, clock: Clock, random: () => number, timeoutMs: number) {
    this.journal = journal;
    this.clock = clock;
    this.random = random;
    this.timeoutMs = timeoutMs;
    const untracked = (): number => this.unconfirmedInParts();
    this.shutdown = new Shutdown({ clock, error: closedError, untracked });
  }

  assertOpen(): void {
    this.closing.signal.throwIfAborted();
  }

  /** Runs a journal call, and rejects with `BROKER_TIMEOUT` if it does not settle in time. */
  call<T>(
    work: (signal: AbortSignal) => Promise<T>,
    timeoutMs: number = this.timeoutMs,
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      const { givenUp } = this.shutdown;
      givenUp.throwIfAborted();
      const controller = new AbortController();
      const result = work(controller.signal);

      const release = (): void => {
        timer.cancel();
        offAbort(givenUp, giveUp);
      };
      const fail = (error: unknown): void => {
        release();
        reject(error);
        controller.abort(error);
      };
      const giveUp = (): void => fail(givenUp.reason);

      onAbort(givenUp, giveUp);
      const timer = setReplyTimer(this.clock, timeoutMs, () => {
        const message = `the journal did not respond within ${timeoutMs} ms; a write may still take effect, so retry it with the same ids`;
        fail(new BrokerError('BROKER_TIMEOUT', message));
      });
      result.then(resolve, reject).finally(release);
    });
  }

  append(writes: readonly StreamWrite[], timeoutMs?: number): Promise<Appended> {
    return this.call((signal) => this.journal.append(writes, { signal }), timeoutMs);
  }

  head(stream: string): Promise<number> {
    return this.call(() => this.journal.head(stream));
  }

  records(options: ReadOptions, timeoutMs?: number): Promise<JournalRecord[]> {
    return this.call(async (signal) => {
      const records: JournalRecord[] = [];
      for await (const page of this.journal.read({ ...options, signal })) records.push(...page);
      return records;
    }, timeoutMs);
  }

  async last(stream: string, timeoutMs?: number): Promise<JournalRecord | undefined> {
    return (await this.records({ stream, reverse: true, limit: 1 }, timeoutMs))[0];
  }

  /** Drops superseded records of a stream whose last record holds its whole state. */
  compact(stream: string, version: number): void {
    if (version % 64 !== 0) return;
    // The next compaction makes up for a failed one.
    this.journal
      .retain(stream, { maxRecords: 16 })
      .catch((error: unknown) => emit('error', { stream, error }));
  }

  /** Exponential backoff with jitter. Returns early if `signal` aborts. */
  async backoff(failures: number, maxMs: number, signal?: AbortSignal): Promise<void> {
    const delayMs = jitterMs(backoffMs(failures, 10, maxMs), this.random);
    try {
      await sleep(this.clock, delayMs, signal);
    } catch (error) {
      if (!signal?.aborted) throw error;
    }
  }
}
