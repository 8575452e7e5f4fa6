/**
 * The stored format of a queue; see docs/queues.md.
 *
 * Producers append to the inbox without an expected version. Every decision is an append to the log
 * with one. A log record states resulting values, never increments, so a replay may start at any
 * record that precedes the latest copy of each live job.
 */
import type { JournalRecord } from '@ds/journal';
import { BrokerError } from '../errors.ts';

export const FORMAT = 1;
export const MAX_JOB_BYTES: number = 256 * 1024;

export const logStream = (name: string): string => `ds-queue/${name}`;
export const inboxStream = (name: string): string => `ds-inbox/${name}`;

/** A job as its producer submits it. */
export interface Submission {
  readonly id: string;
  /** The data as JSON text, so that each delivery gets its own copy. */
  readonly json: string;
  readonly priority?: number | undefined;
  /** Wall-clock time before which the job is not delivered. */
  readonly dueAt?: number | undefined;
  readonly deduplicationId?: string | undefined;
  readonly key?: string | undefined;
  /** The producer's trace context. It is validated when it is used. */
  readonly trace?: unknown;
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
}

export interface StoredJob {
  /** The job's place in the order of admission. */
  readonly sequence: number;
  readonly job: Submission;
  readonly state: JobState;
}

export interface Counters {
  /** The last sequence number and the last fencing token issued. */
  sequence: number;
  token: number;
  /** The inbox version up to which jobs have been admitted. */
  admitted: number;
  completed: number;
  /** Jobs and dead letters after the append. A replay that finds fewer has missed records. */
  live: number;
}

/** A log record. Its lists apply in this order. */
export interface Changes {
  readonly format: number;
  readonly counters: Counters;
  readonly remove: readonly number[];
  readonly update: readonly (readonly [sequence: number, state: JobState])[];
  readonly put: readonly StoredJob[];
}

export interface InboxJobs {
  readonly format: number;
  readonly jobs: readonly Submission[];
}

/** The approximate stored size of a job. A unit takes at most 3 bytes, escapes included. */
export function sizeOf({ json, key = '', deduplicationId = '', trace }: Submission): number {
  return 100 + json.length + 2 * (key.length + deduplicationId.length) + contextBytes(trace);
}

function contextBytes(trace: unknown): number {
  return trace === undefined ? 0 : ',"trace":'.length + JSON.stringify(trace).length;
}

/** An upper bound of the stored bytes of a job. Escaping at most doubles its JSON text. */
export function maxBytesOf(job: Submission): number {
  return Math.min(3 * sizeOf(job), 2 * MAX_JOB_BYTES + 4096 + contextBytes(job.trace));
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
    `record ${version} of '${stream}' (type '${type}') is not a queue record of format ${FORMAT}; upgrade @ds/broker, or use another queue name if the stream belongs to another program`,
  );
}

export function readChanges(record: JournalRecord): Changes {
  const data = record.data as Changes | null;
  if (record.type !== 'changes' || data?.format !== FORMAT) throw corrupt(record);
  if (![data.remove, data.put, data.update].every(Array.isArray)) throw corrupt(record);
  if (![data.counters?.sequence, data.counters?.live].every(Number.isSafeInteger)) {
    throw corrupt(record);
  }
  return data;
}

export function readSubmissions(record: JournalRecord): readonly Submission[] {
  const data = record.data as InboxJobs | null;
  if (record.type === 'yield') return [];
  const isValid =
    record.type === 'jobs' &&
    data?.format === FORMAT &&
    Array.isArray(data.jobs) &&
    data.jobs.every((job) => typeof job?.id === 'string' && typeof job.json === 'string');
  if (!isValid) throw corrupt(record);
  return data.jobs;
}
