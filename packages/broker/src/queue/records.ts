/**
 * The stored format of a queue; see docs/format.md.
 *
 * Producers append to the inbox without an expected version. Every decision is an append to the log
 * with one. A log record states resulting values, never increments, so a replay may start at any
 * record that precedes the latest copy of each live job.
 *
 * Format 2 marks records that a reader of format 1 would misread, so that it stops instead. A log
 * stays in format 1 until it needs format 2, and never returns.
 */

import type { JournalRecord } from '@ds/journal';
import { BrokerError } from '../errors.ts';
import { QUEUE_STREAMS } from '../stream-names.ts';
import type { QueueBackoff } from './api.ts';

export type Format = 1 | 2;
export const MAX_RESULT_BYTES: number = 32 * 1024;
export const MAX_PROGRESS_BYTES = 1024;
export const MAX_JOB_BYTES: number = 256 * 1024;

export const logStream = (name: string): string => `${QUEUE_STREAMS.log}/${name}`;
export const inboxStream = (name: string): string => `${QUEUE_STREAMS.inbox}/${name}`;
export const archiveStream = (name: string): string => `${QUEUE_STREAMS.archive}/${name}`;
export const indexStream = (name: string): string => `${QUEUE_STREAMS.index}/${name}`;

/** A job as its producer submits it. */
export interface Submission {
  readonly id: string;
  /** The data as JSON text, so that each delivery gets its own copy. */
  readonly json: string;
  /**
   * When the job was added, by the wall clock. Absent in the job templates of schedules, and in
   * the oldest stored jobs.
   */
  readonly addedAt?: number | undefined;
  readonly priority?: number | undefined;
  /** Wall-clock time before which the job is not delivered. */
  readonly dueAt?: number | undefined;
  readonly deduplicationId?: string | undefined;
  readonly key?: string | undefined;
  /** The producer's trace context. It is validated when it is used. */
  readonly trace?: unknown;
  readonly maxAttempts?: number | undefined;
  readonly backoff?: QueueBackoff | undefined;
  /** The occurrence for which a schedule added this job. */
  readonly scheduledAt?: number | undefined;
  /** Makes this the template of a schedule. Its state's `dueAt` is the next occurrence. */
  readonly schedule?: Recurrence | undefined;
}

/** Has either `cron` and `timeZone`, or `everyMs`. */
export interface Recurrence {
  readonly name: string;
  readonly cron?: string | undefined;
  readonly timeZone?: string | undefined;
  readonly everyMs?: number | undefined;
  readonly whenMissed: 'latest' | 'all';
}

export interface Lease {
  readonly token: number;
  /** Wall-clock time of the decision. */
  readonly at: number;
  readonly ms: number;
}

export interface JobState {
  readonly attempts: number;
  readonly dueAt?: number | undefined;
  readonly lease?: Lease | undefined;
  /** Present only in a dead letter. */
  readonly error?: string | undefined;
  /** The message of the last failure of a job that waits for another attempt. */
  readonly lastError?: string | undefined;
  /** Of `error` or `lastError`. */
  readonly stack?: string | undefined;
  /** Wall-clock times of the last delivery, and of the end of a finished job. */
  readonly startedAt?: number | undefined;
  readonly finishedAt?: number | undefined;
  /** How many leases ended without a report from their holder, which may have crashed. */
  readonly crashes?: number | undefined;
  /**
   * Set if this job may be the cause of its workers' crashes. It then does not run beside another
   * suspect job, so that a further crash shows which one is at fault.
   */
  readonly isSuspect?: true | undefined;
  /** The job is removed when its lease ends. */
  readonly isCancelled?: true | undefined;
  /** A transaction has completed the job, so it counts as completed however its lease ends. */
  readonly isCommitted?: true | undefined;
  /** With `isCommitted`: how long the worker keeps completed jobs. */
  readonly retentionMs?: number | undefined;
  /** JSON text, from the current lease. */
  readonly progress?: string | undefined;
  /** Present only in a completed job: the wall-clock time of its removal. */
  readonly keepUntil?: number | undefined;
  /** JSON text. */
  readonly result?: string | undefined;
}

/** Whether the job is a dead letter or a retained completed job. */
export function isFinished({ error, keepUntil }: JobState): boolean {
  return error !== undefined || keepUntil !== undefined;
}

/** Whether a new job with this one's deduplication id would be dropped. */
export function holdsDeduplicationId(state: JobState): boolean {
  return !isFinished(state) && !state.isCommitted;
}

/** Whether the job has both a key and a delay. */
export function isKeyedAndDelayed({ key, dueAt }: Submission): boolean {
  return key !== undefined && dueAt !== undefined;
}

/** The wall-clock time before which the job is not delivered. */
export function dueAtOf(job: Submission, state: JobState): number | undefined {
  return state.dueAt ?? (state.attempts === 0 ? job.dueAt : undefined);
}

/** Sorts jobs with a higher priority first. */
export function priorityRank({ priority = 0 }: Pick<Submission, 'priority'>): number {
  return 0 - priority;
}

/** The wall-clock time of the last delivery. A lease has it until its first extension. */
export function startedAtOf({ startedAt, lease }: JobState): number | undefined {
  return startedAt ?? lease?.at;
}

/** `count` leases, the last with `token`, were granted by the wall-clock time `at`. */
export type LeaseBucket = readonly [token: number, count: number, at: number];

export interface StoredJob {
  /** The job's place in the order of admission. */
  readonly sequence: number;
  readonly job: Submission;
  readonly state: JobState;
}

/** The process that keeps the log busy on its own; see ownership.ts. */
export interface Owner {
  readonly instance: string;
  readonly slots: number;
  readonly commitMs: number;
  /** Increases with each of its commits. */
  readonly commits: number;
}

export interface Counters {
  /** The last sequence number and the last fencing token issued. */
  sequence: number;
  token: number;
  /** The journal position that `token` has followed; see fencing-tokens.ts. @default 0 */
  position?: number | undefined;
  /** The inbox version up to which jobs have been admitted. */
  admitted: number;
  completed: number;
  /** Stored jobs and schedules after the append. A replay that finds fewer has missed records. */
  live: number;
  isPaused?: true | undefined;
  /**
   * Describes the completed jobs that have been archived since the queue was created or last
   * deleted: their lowest sequence number, and how many there are.
   */
  archive?: { readonly from: number; readonly count: number } | undefined;
  owner?: Owner | undefined;
  /** The recent leases of workers with a rate limit, oldest first. */
  recent?: readonly LeaseBucket[] | undefined;
}

/** The stored jobs in each state; see job-counts.ts. */
export interface Tally {
  waiting: number;
  delayed: number;
  leased: number;
  dead: number;
  /** Only those in the log. */
  completed: number;
  /** No delay ends before this wall-clock time. */
  nextDueAt?: number | undefined;
  /** Set if it is known that no job waits behind another of its key. */
  isNoneBlocked?: true | undefined;
}

/**
 * A change of a job's state. The last two items, the log version of the job's copy and its
 * priority, let the stored index list the job without reading that copy. A stored record may
 * lack both. For a schedule, the version is 0.
 */
export type Update = readonly [
  sequence: number,
  state: JobState,
  copyVersion?: number,
  priority?: number,
];

/** A log record. Its lists apply in this order. */
export interface Changes {
  readonly format: number;
  readonly counters: Counters;
  readonly remove: readonly number[];
  readonly update: readonly Update[];
  readonly put: readonly StoredJob[];
  /** A replay may start at this version: no live job has its latest copy in an earlier record. */
  readonly replayFrom?: number | undefined;
  /** The counts after the append. Only a large backlog has them. */
  readonly tally?: Tally | undefined;
  /** The queue was deleted: nothing before this record counts. */
  readonly isDeletion?: true | undefined;
}

export interface InboxJobs {
  readonly format: number;
  readonly jobs: readonly Submission[];
  /** The jobs that a transaction has completed. */
  readonly completed?: readonly Completion[] | undefined;
}

export interface Completion {
  readonly id: string;
  readonly sequence: number;
  /** That of the worker. Stored records may lack it. */
  readonly retentionMs?: number | undefined;
  /** JSON text. */
  readonly result?: string | undefined;
}

/** The receipt of a transaction's job that was dropped. It is kept in the archive. */
export interface Duplicate {
  readonly id: string;
  /** The id of the unfinished job that had its deduplication id. */
  readonly of: string;
  /** The queue's last sequence number at the time. */
  readonly sequence: number;
  readonly keepUntil: number;
}

/** The hash of the store's name, if a cluster's transaction has added the job. */
export function storeOfJob(id: string): string | undefined {
  return /-\d+\.([0-9a-z]{1,7})$/.exec(id)?.[1];
}

/**
 * The approximate stored size of a job, in UTF-16 code units. Each unit takes at most 3 bytes when
 * stored, escapes included.
 */
export function sizeOf(job: Submission): number {
  const { json, key = '', deduplicationId = '', trace, backoff, schedule } = job;
  const options = (backoff ? 100 : 0) + (schedule ? 600 : 0);
  return (
    100 + json.length + 2 * (key.length + deduplicationId.length) + options + contextBytes(trace)
  );
}

/** The size of the texts in a state, in the same unit. */
export function stateSizeOf(state: JobState): number {
  const { error = '', lastError = '', stack = '', progress = '', result = '' } = state;
  return error.length + lastError.length + stack.length + progress.length + result.length;
}

export function formatOf({ maxAttempts, backoff, schedule }: Submission): Format {
  return (maxAttempts ?? backoff ?? schedule) === undefined ? 1 : 2;
}

function contextBytes(trace: unknown): number {
  return trace === undefined ? 0 : ',"trace":'.length + JSON.stringify(trace).length;
}

/** An upper bound of the stored bytes of a job. Escaping at most doubles its JSON text. */
export function maxBytesOf(job: Submission): number {
  return Math.min(3 * sizeOf(job), 2 * MAX_JOB_BYTES + 8192 + contextBytes(job.trace));
}

const RECORD_SIZE = 32 * 1024;

/** Splits items into at least one list, each small enough for a record. */
export function chunk<T>(items: readonly T[], size: (item: T) => number): T[][] {
  let last: T[] = [];
  let used = 0;
  const chunks = [last];
  for (const item of items) {
    if (used > 0 && used + size(item) > RECORD_SIZE) {
      last = [];
      used = 0;
      chunks.push(last);
    }
    last.push(item);
    used += size(item);
  }
  return chunks;
}

function corrupt({ stream, version, type }: JournalRecord): BrokerError {
  return new BrokerError(
    'BROKER_CORRUPT',
    `record ${version} of '${stream}' (type '${type}') is not a queue record of format 1 or 2; upgrade @ds/broker, or use another queue name if the stream belongs to another program`,
  );
}

const isKnown = (format: unknown): boolean => format === 1 || format === 2;

export function readChanges(record: JournalRecord): Changes {
  const data = record.data as Changes | null;
  if (record.type !== 'changes' || !data || !isKnown(data.format)) throw corrupt(record);
  if (![data.remove, data.put, data.update].every(Array.isArray)) throw corrupt(record);
  if (![data.counters?.sequence, data.counters?.live].every(Number.isSafeInteger)) {
    throw corrupt(record);
  }
  return data;
}

/** Returns undefined for the record that ends an archive without jobs. */
export function readArchived(record: JournalRecord): StoredJob | undefined {
  const data = record.data as (StoredJob & { readonly format: number }) | null;
  if (record.type === 'end') return undefined;
  const isValid =
    record.type === 'job' &&
    isKnown(data?.format) &&
    typeof data?.job?.json === 'string' &&
    typeof data.state?.keepUntil === 'number';
  if (!isValid) throw corrupt(record);
  return data;
}

/** Its record has the type `end`, which a reader of jobs skips. */
export function readDuplicate({ type, data }: JournalRecord): Duplicate | undefined {
  return type === 'end' && typeof Object(data).of === 'string' ? (data as Duplicate) : undefined;
}

/** For a record that `readSubmissions` has accepted. */
export function readCompletions(record: JournalRecord): readonly Completion[] {
  const { completed = [] } = Object(record.data) as InboxJobs;
  const isValid =
    Array.isArray(completed) &&
    completed.every((each) => {
      const { id, sequence, retentionMs = 0, result = '' } = Object(each);
      const isNamed = typeof id === 'string' && Number.isSafeInteger(sequence);
      return (
        isNamed && typeof retentionMs === 'number' && retentionMs >= 0 && typeof result === 'string'
      );
    });
  if (!isValid) throw corrupt(record);
  return completed;
}

export function readSubmissions(record: JournalRecord): readonly Submission[] {
  const data = record.data as InboxJobs | null;
  if (record.type === 'yield') return [];
  const isValid =
    record.type === 'jobs' &&
    data !== null &&
    isKnown(data.format) &&
    Array.isArray(data.jobs) &&
    data.jobs.every((job) => typeof job?.id === 'string' && typeof job.json === 'string');
  if (!isValid) throw corrupt(record);
  return data.jobs;
}
