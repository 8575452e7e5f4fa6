/**
 * The retained completed jobs of a queue: a stream with one record per job, under the job's id.
 *
 * They are kept out of the log, so that no replay reads them. The append that removes a job from
 * the log also adds it here, so a reader that looks in the log first and here second misses none.
 *
 * A transaction's job that is dropped as a duplicate gets a record too, as its receipt.
 *
 * A record counts until its `keepUntil`, and only if `counters.archive` covers its sequence number.
 * Deleting the queue resets the counters, which voids all records atomically.
 */
import { word } from '@ds/internal';
import type { JournalRecord } from '@ds/journal';
import { codeOf } from '../session.ts';
import { DUPLICATE_KEPT_MS } from './job-transitions.ts';
import type { QueueLog } from './log.ts';
import { readArchived, readDuplicate, type StoredJob } from './records.ts';
import { MAX_SKEW_MS, type Scheduler } from './scheduler.ts';

const NEVER = Number.POSITIVE_INFINITY;
const recordId = /* @__PURE__ */ word(128);

/** A job, and the version of its record. */
export type Archived = readonly [version: number, job: StoredJob];

/** When the retention of a record began, and how long it lasts. */
function retentionOf(record: JournalRecord): { fromMs: number; forMs: number } {
  const duplicate = readDuplicate(record);
  if (duplicate)
    return { fromMs: duplicate.keepUntil - DUPLICATE_KEPT_MS, forMs: DUPLICATE_KEPT_MS };
  const { keepUntil = 0, finishedAt = 0 } = readArchived(record)?.state ?? {};
  return { fromMs: finishedAt, forMs: keepUntil - finishedAt };
}

export class Archive {
  readonly #log: QueueLog;
  readonly #scheduler: Scheduler;
  /**
   * What the last removal of expired jobs from the archive found: how many jobs had been archived
   * in total, and the earliest time at which a job's retention ends.
   */
  #trimmed = { count: 0, keepUntil: NEVER, atMs: Number.NEGATIVE_INFINITY };
  /** A lower bound of the journal's time minus the monotonic time, from the records read so far. */
  #journalOffsetMs = Number.NEGATIVE_INFINITY;

  constructor(log: QueueLog, scheduler: Scheduler) {
    this.#log = log;
    this.#scheduler = scheduler;
  }

  /** Whether the queue had archived a job when the backlog was last updated. */
  get isUsed(): boolean {
    return this.#log.backlog.counters.archive !== undefined;
  }

  /** Costs two indexed reads, however many jobs are retained. */
  async find(id: string): Promise<StoredJob | undefined> {
    const record = await this.#recordOf(id);
    return record && this.#retained(record);
  }

  /** The id of the job of which the one with `id` was a duplicate. */
  async originalOf(id: string): Promise<string | undefined> {
    const record = await this.#recordOf(id);
    const duplicate = record && readDuplicate(record);
    return duplicate && this.#counts(duplicate.sequence, duplicate.keepUntil)
      ? duplicate.of
      : undefined;
  }

  async #recordOf(id: string): Promise<JournalRecord | undefined> {
    const log = this.#log;
    if (!recordId.accepts(id)) return undefined;
    const version = await log.findVersion(log.archive, id);
    if (version === 0) return undefined;
    try {
      return await log.record({ stream: log.archive, after: version - 1 });
    } catch (error) {
      if (codeOf(error) === 'JOURNAL_REMOVED') return undefined;
      throw error;
    }
  }

  /** Yields the jobs after a version, oldest first. Reads `pageSize` records at a time. */
  async *list(after: number | undefined, pageSize: number): AsyncIterable<Archived> {
    for await (const record of this.#records(after, pageSize)) {
      const job = this.#retained(record);
      if (job) yield [record.version, job];
    }
  }

  /**
   * The time until `trim` should next remove expired jobs. Trims are at least `intervalMs` apart,
   * so that each removes many jobs.
   */
  dueInMs(intervalMs: number): number {
    const { wallMs, monotonicMs } = this.#log.now();
    const { count, keepUntil, atMs } = this.#trimmed;
    const hasGrown = (this.#log.backlog.counters.archive?.count ?? count) !== count;
    const dueInMs = keepUntil === NEVER && hasGrown ? 0 : keepUntil - wallMs;
    return Math.max(dueInMs, atMs + intervalMs - monotonicMs);
  }

  /**
   * Removes the records before the first job whose retention has not ended.
   *
   * A record that a wrong clock has dated in the future would keep all later ones until its date.
   * It is at least as old as the next record, so that one's age decides on both.
   */
  async trim(signal: AbortSignal): Promise<void> {
    const log = this.#log;
    const { wallMs, monotonicMs: atMs } = log.now();
    const count = log.backlog.counters.archive?.count ?? 0;
    // Stands if the trim fails, so that it is repeated after the interval.
    this.#trimmed = { count, keepUntil: wallMs, atMs };
    await this.#observeJournalTime();
    let expired: JournalRecord | undefined;
    /** The first version to keep, if any record is to be removed. */
    let fromVersion: number | undefined;
    /** The longest retention among the misdated records after `expired`. */
    let misdatedMs: number | undefined;
    let nextMs = NEVER;
    try {
      for await (const record of this.#records(undefined, 2)) {
        if (expired) fromVersion = expired.version + 1;
        const { fromMs, forMs } = retentionOf(record);
        if (fromMs > wallMs + MAX_SKEW_MS && !signal.aborted) {
          misdatedMs = Math.max(misdatedMs ?? 0, forMs);
          continue;
        }
        const keepUntil = fromMs + Math.max(misdatedMs ?? 0, forMs);
        if (keepUntil > wallMs || signal.aborted || !(await this.#hasPassed(keepUntil, record))) {
          nextMs = keepUntil;
          break;
        }
        [expired, misdatedMs, fromVersion] = [record, undefined, record.version];
      }
      if (expired?.type === 'job' && fromVersion === expired.version) {
        await log.endArchive();
        fromVersion += 1;
      }
    } finally {
      // Also if an append has failed, because that is when a full disk needs the space.
      if (fromVersion !== undefined) await log.retain(log.archive, fromVersion);
    }
    this.#trimmed = { count, keepUntil: nextMs, atMs };
  }

  /**
   * Whether the journal's clock agrees that `wallMs` has passed. This process's may be ahead.
   * A calibration needs an append, which a full disk rejects, so it is the last resort.
   */
  async #hasPassed(wallMs: number, { recordedAt }: JournalRecord): Promise<boolean> {
    const provenMs = this.#log.now().monotonicMs + this.#journalOffsetMs;
    if (wallMs <= Math.max(recordedAt + MAX_SKEW_MS, provenMs)) return true;
    await this.#scheduler.calibrate();
    return wallMs <= this.#scheduler.timeAt(this.#log.now());
  }

  async #observeJournalTime(): Promise<void> {
    const log = this.#log;
    const newest = await log.record({ stream: log.archive, reverse: true });
    if (newest === undefined) return;
    const offsetMs = newest.recordedAt - log.now().monotonicMs;
    this.#journalOffsetMs = Math.max(this.#journalOffsetMs, offsetMs);
  }

  #retained(record: JournalRecord): StoredJob | undefined {
    const job = readArchived(record);
    return job && this.#counts(job.sequence, job.state.keepUntil!) ? job : undefined;
  }

  #counts(sequence: number, keepUntil: number): boolean {
    const { archive } = this.#log.backlog.counters;
    return archive !== undefined && sequence >= archive.from && keepUntil > this.#log.now().wallMs;
  }

  /**
   * Yields the archive's records after a version. Each read asks for twice as many as the last,
   * starting with `limit`. Records that a concurrent trim has removed are skipped.
   */
  async *#records(after: number | undefined, limit: number): AsyncIterable<JournalRecord> {
    const log = this.#log;
    let isRestarted = false;
    for (let [last, size] = [after, limit]; ; size *= 2) {
      let count = 0;
      try {
        const options = { stream: log.archive, after: isRestarted ? undefined : last, limit: size };
        for await (const page of log.pages(options)) {
          isRestarted = false;
          count += page.length;
          last = page.at(-1)?.version;
          yield* page;
        }
        if (count < size) return;
      } catch (error) {
        if (codeOf(error) !== 'JOURNAL_REMOVED' || isRestarted) throw error;
        isRestarted = true;
      }
    }
  }
}
