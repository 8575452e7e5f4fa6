/** Stream names and record layouts of a job. docs/format.md describes them. */
import type { JournalRecord, NewRecord } from '@ds/journal';
import { StreamsError } from '../errors.ts';
import type { ClockHistory } from './watermark-bound.ts';

/**
 * The version of the storage format for new jobs. A job that was created in format 1 stays in it,
 * because its workers could not all change their cursors at one moment.
 */
export const FORMAT = 2;

/**
 * The name of the state map in which a keyed task stores how far it has read each of its inputs, by
 * the input's index. Used in format 2.
 */
export const CURSORS = 'cursors';

/** JSON has no infinity, so event time is clamped to this range. */
export const MIN_TIME: number = -Number.MAX_VALUE;
export const MAX_TIME: number = Number.MAX_VALUE;

/** State and items are split into records of at most this size, which every journal accepts. */
export const MAX_RECORD_BYTES: number = 64 * 1024;

export const CATALOG_STREAM = 'ds-streams-catalog';
export const manifestStream = (job: string): string => `ds-streams/${job}`;
export const changelogStream = (job: string, task: string): string => `ds-streams/${job}/${task}`;
export const controlStream = (job: string): string => `ds-streams/${job}/control`;
export const deadLetterStream = (job: string): string => `ds-streams/${job}/dead-letters`;
export const ackStream = (job: string, task: string): string => `ds-shuffle/${job}/ack/${task}`;
export const savepointStream = (name: string): string => `ds-savepoint/${name}`;
export const savedTaskStream = (name: string, id: string, task: string): string =>
  `ds-savepoint/${name}/${id}/${task}`;
export const shuffleStream = (job: string, node: number, from: number, to: string): string =>
  `ds-shuffle/${job}/${node}.${from}/${to}`;

/** A state entry: the map's name, the key, and the value unless the entry is deleted. */
export type Change = readonly [map: string, key: string, value?: unknown];

/** A task's progress in one input partition. */
export interface Cursor {
  /** The last fully consumed offset. */
  offset: number;
  /** The number of consumed items of the record after `offset`. */
  skip: number;
  /** A lower bound on the logical time of all unconsumed items. */
  time: number;
  watermark: number;
  idle: boolean;
  /** Whether the upstream task had consumed all of its available input. */
  drained: boolean;
  /** The id of the last barrier received. */
  barrier?: number;
  /** Of a source: how its event times have compared with their append times. */
  clocks?: ClockHistory;
}

/** The source message that caused a record: the id of its stage, its partition and its offset. */
export type Origin = readonly [stage: number, partition: number, offset: number];

/** A task's part in a savepoint. */
export interface Barrier {
  readonly id: number;
  /** The task's logical time when it learned of the savepoint. */
  readonly time: number;
  /** Present once the task has sent the barrier. */
  readonly cut?: Cut | undefined;
}

export interface Cut {
  /**
   * The range of versions in the task's changelog from which its state at the savepoint can be
   * restored: the first and the last.
   */
  readonly from: number;
  readonly to: number;
  /** For each anchor of the stage, the watermarks of its inputs as strings. */
  readonly watermarks: readonly (readonly string[])[];
}

/**
 * An entry of a repartition stream, which carries records from the tasks of one stage to a task of
 * another. `time` is the logical time at which the entry was produced.
 */
export type Item =
  | readonly [
      kind: 'record',
      time: number,
      key: string,
      value: unknown,
      timestamp: number,
      origin?: Origin,
    ]
  | readonly [kind: 'watermark', time: number, watermark: number]
  | readonly [kind: 'idle', time: number, idle: boolean]
  | readonly [kind: 'bound', time: number, drained: boolean, barrier?: number];

export interface Progress {
  /** Empty if they are in the state, where a commit writes only those that changed. */
  readonly cursors: readonly Cursor[];
  /** The sum of the cursors' offsets, if they are in the state. */
  readonly consumed?: number | undefined;
  /** Late records without a side output, and dead letters, in the task's life. */
  readonly dropped?: number | undefined;
  readonly deadLetters?: number | undefined;
  readonly barrier?: Barrier | undefined;
  /** Set while the task copies a savepoint, and until its first batch. */
  readonly imported?: 'partly' | 'fully' | undefined;
  /** The task's logical time; `MAX_TIME` once all its inputs have ended. */
  readonly time: number;
  /** Whether downstream tasks were told that the task had consumed all available input. */
  readonly drained: boolean;
}

/** The record that ends a commit in a changelog. */
export interface Commit extends Progress {
  /** The number of directly preceding records that hold this commit's state changes. */
  readonly stateRecords: number;
  /** The number of pieces of output that remain in the outbox. */
  readonly pending: number;
  /** The version at which the last complete snapshot starts. Earlier records are obsolete. */
  readonly snapshotVersion: number;
  /** The size of the changelog since the last snapshot, and of that snapshot, in characters. */
  readonly logLength: number;
  readonly snapshotLength: number;
}

const encoder = /* @__PURE__ */ new TextEncoder();
const decoder = /* @__PURE__ */ new TextDecoder('utf-8', { ignoreBOM: true });

export const toBytes = (text: string): Uint8Array => encoder.encode(text);
export const toText = (bytes: Uint8Array): string => decoder.decode(bytes);
export const parse = <T>(bytes: Uint8Array): T => JSON.parse(toText(bytes)) as T;

/** The length in UTF-8. */
export const byteLength = (text: string): number =>
  /[^ -~]/.test(text) ? toBytes(text).length : text.length;

/** Packs JSON texts into records that each hold a JSON array. A larger text gets its own record. */
export function pack(type: string, texts: readonly string[], maxBytes: number): NewRecord[] {
  const records: NewRecord[] = [];
  for (let end = 0; end < texts.length;) {
    const start = end;
    for (let bytes = 1; end < texts.length; end += 1) {
      bytes += byteLength(texts[end]!) + 1;
      if (bytes > maxBytes && end > start) break;
    }
    records.push({ type, data: toBytes(`[${texts.slice(start, end).join(',')}]`) });
  }
  return records;
}

/**
 * Decodes the JSON array that the concatenated records hold.
 * @throws {StreamsError} `STREAMS_CORRUPT`
 */
export function unpack<T extends readonly unknown[]>(
  type: string,
  records: readonly JournalRecord[],
): T[] {
  if (records.length === 0) return [];
  const parts = records.map((record) => {
    if (record.type !== type || !(record.data instanceof Uint8Array)) throw corrupt(record);
    return record.data;
  });
  const bytes = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let at = 0;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  try {
    const list = parse<T[]>(bytes);
    if (list.every(Array.isArray)) return list;
  } catch (cause) {
    throw corrupt(records[0]!, cause);
  }
  throw corrupt(records[0]!);
}

/**
 * Decodes a record of a changelog. Returns undefined for one that holds state.
 * @throws {StreamsError} `STREAMS_CORRUPT`
 */
export function commitOf(record: JournalRecord): Commit | undefined {
  if (record.type === 'state') return undefined;
  const commit = record.data as Commit | null;
  const isCommit = record.type === 'commit' && Array.isArray(commit?.cursors);
  if (isCommit && Number.isInteger(commit.stateRecords)) return commit;
  throw corrupt(record);
}

export function corrupt({ stream, version, type }: JournalRecord, cause?: unknown): StreamsError {
  const message = `record ${version} of '${stream}' (type '${type}') is not in job format 1 or ${FORMAT}; upgrade @ds/streams, or use another job name`;
  return new StreamsError('STREAMS_CORRUPT', message, { cause });
}

export function missing(stream: string, version: number, cause?: unknown): StreamsError {
  const message = `record ${version} of '${stream}' is missing; restore the journal, or start a new job from a savepoint`;
  return new StreamsError('STREAMS_CORRUPT', message, { cause });
}

/** Collects the records of a changelog into commits. */
export class CommitReader {
  #staged: JournalRecord[] = [];
  #version: number | undefined;

  /** @param after the version before the first record, if known */
  constructor(after?: number) {
    this.#version = after;
  }

  /**
   * Returns the commit that `record` completes, if any.
   * @throws {StreamsError} `STREAMS_CORRUPT`
   */
  add(record: JournalRecord): { commit: Commit; changes: Change[] } | undefined {
    const expected = (this.#version ?? record.version - 1) + 1;
    if (record.version !== expected) throw missing(record.stream, expected);
    this.#version = expected;
    const commit = commitOf(record);
    if (commit === undefined) {
      this.#staged.push(record);
      return undefined;
    }
    // The commit's state is in the last `stateRecords` records before it. Any earlier ones belong
    // to commits that were never finished. If there are too few, compaction is removing this part
    // of the changelog, and a later snapshot has the same state, so the commit's changes can be
    // skipped.
    const start = this.#staged.length - commit.stateRecords;
    const changes = start < 0 ? [] : unpack<Change>('state', this.#staged.slice(start));
    this.#staged = [];
    return { commit, changes };
  }
}

export function isPermanent(error: unknown): boolean {
  const isMisuse = error instanceof TypeError || error instanceof RangeError;
  return (
    isMisuse ||
    /^STREAMS_|^STORAGE_|^(JOURNAL|RAFT)_REFUSED$|_(CLOSED|CORRUPT|TOO_LARGE)$/.test(codeOf(error))
  );
}

export const codeOf = (error: unknown): string =>
  String((error as { code?: unknown } | undefined)?.code ?? '');
