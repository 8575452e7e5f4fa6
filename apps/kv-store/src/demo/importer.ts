/**
 * Imports a data set in batches of `BATCH_RECORDS`, with `IN_FLIGHT` concurrent batches.
 *
 * Invariant: `acknowledged` counts only records whose batch was acknowledged. Batches are retried
 * within a client session, which deduplicates them.
 *
 * `waitFor` lets the kill plan act at a chosen record. `limit` keeps the import from overtaking a
 * planned kill, so that faults occur mid-import on any hardware.
 */
import { Waiters } from '@ds/internal';
import type { SourceRecord } from './data-set.ts';
import type { Meter } from './meter.ts';

export const BATCH_RECORDS = 100;
const IN_FLIGHT = 8;
const MAX_FAILURES = 5;

/** The part of the store's client that the import needs. */
export interface BatchWriter {
  batch(records: readonly SourceRecord[], signal: AbortSignal): Promise<void>;
}

export class Importer {
  readonly #records: readonly SourceRecord[];
  readonly #meter: Meter;
  readonly #isDisturbed: () => boolean;
  readonly #waiters = new Waiters();
  #next = 0;
  #acknowledged = 0;
  #limit = Number.POSITIVE_INFINITY;
  #lifted: (() => void)[] = [];
  #startedAt: number | undefined;
  #endedAt: number | undefined;

  /** A failed batch is sent again without limit while `isDisturbed` says that nodes are kept down. */
  constructor(records: readonly SourceRecord[], meter: Meter, isDisturbed: () => boolean) {
    this.#isDisturbed = isDisturbed;
    this.#records = records;
    this.#meter = meter;
  }

  get acknowledged(): number {
    return this.#acknowledged;
  }

  /** Mean throughput of the import so far, in acknowledged records per second. */
  get perSecond(): number {
    if (this.#startedAt === undefined) return 0;
    const elapsedMs = (this.#endedAt ?? this.#meter.now()) - this.#startedAt;
    return elapsedMs > 0 ? Math.round((this.#acknowledged * 1_000) / elapsedMs) : 0;
  }

  /** Pauses the import at this position until the limit is raised. */
  limit(records: number): void {
    this.#limit = records;
    for (const resume of this.#lifted.splice(0)) resume();
  }

  /** Resolves when `records` are acknowledged. */
  async waitFor(records: number): Promise<void> {
    await this.#waiters.until(() => this.#acknowledged >= records);
  }

  async run(writers: readonly BatchWriter[], signal: AbortSignal): Promise<void> {
    this.#startedAt = this.#meter.now();
    const lanes = Array.from({ length: IN_FLIGHT }, (_, lane) =>
      this.#lane(writers[lane % writers.length]!, signal),
    );
    await Promise.all(lanes);
    this.#endedAt = this.#meter.now();
  }

  async #lane(writer: BatchWriter, signal: AbortSignal): Promise<void> {
    while (this.#next < this.#records.length) {
      signal.throwIfAborted();
      if (this.#next >= this.#limit) {
        await this.#untilLifted(signal);
        continue;
      }
      const records = this.#records.slice(this.#next, this.#next + BATCH_RECORDS);
      this.#next += records.length;
      const sentAtMs = this.#meter.now();
      await this.#send(writer, records, signal);
      this.#meter.batch(sentAtMs);
      this.#acknowledge(records.length);
    }
  }

  /** The client retries for a minute, but a user may keep a majority down for longer. */
  async #send(
    writer: BatchWriter,
    records: readonly SourceRecord[],
    signal: AbortSignal,
  ): Promise<void> {
    for (let failures = 0; ;) {
      try {
        await writer.batch(records, signal);
        return;
      } catch (error) {
        // Rewriting the same records is idempotent, so an unknown outcome is harmless.
        if (!this.#isDisturbed()) failures += 1;
        if (signal.aborted || failures === MAX_FAILURES) throw error;
      }
    }
  }

  #acknowledge(records: number): void {
    this.#acknowledged += records;
    this.#waiters.check();
  }

  #untilLifted(signal: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      const abort = (): void => reject(signal.reason);
      signal.addEventListener('abort', abort, { once: true });
      this.#lifted.push(() => {
        signal.removeEventListener('abort', abort);
        resolve();
      });
    });
  }
}
