/** Stream names and record layouts of a job. docs/format.md describes them. */
import type { JournalRecord, NewRecord } from '@ds/journal';
import { StreamsError } from '../errors.ts';

export const FORMAT = 1;

/** JSON has no infinity, so event time is clamped to this range. */
export const MIN_TIME: number = -Number.MAX_VALUE;
export const MAX_TIME: number = Number.MAX_VALUE;

/** State and items are split into records of at most this size, which every journal accepts. */
export const MAX_RECORD_BYTES: number = 64 * 1024;

export const manifestStream = (job: string): string => `ds-streams/${job}`;
export const changelogStream = (job: string, task: string): string => `ds-streams/${job}/${task}`;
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
}

/** An item of a repartition stream. `time` is the logical time at which it was produced. */
export type Item =
  | readonly [kind: 'record', time: number, key: string, value: unknown, timestamp: number]
  | readonly [kind: 'watermark', time: number, watermark: number]
  | readonly [kind: 'idle', time: number, idle: boolean]
  | readonly [kind: 'bound', time: number, drained: boolean];

export interface Progress {
  readonly cursors: readonly Cursor[];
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
  for (let end = 0; end < texts.length; ) {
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
  const message = `record ${version} of '${stream}' (type '${type}') is not in job format ${FORMAT}; upgrade @ds/streams, or use another job name`;
  return new StreamsError('STREAMS_CORRUPT', message, { cause });
}

export const codeOf = (error: unknown): string =>
  String((error as { code?: unknown } | undefined)?.code ?? '');
