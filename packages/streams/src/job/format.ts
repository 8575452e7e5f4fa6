/** Stream names and record layouts of a job. docs/format.md describes them. */
import type { JournalRecord, NewRecord } from '@ds/journal';
import { StreamsError } from '../errors.ts';

export const FORMAT = 1;

/** JSON has no infinity, so event time is clamped to this range. */
export const MIN_TIME: number = -Number.MAX_VALUE;
export const MAX_TIME: number = Number.MAX_VALUE;

/** Lists are split into records of about this many characters, which every journal accepts. */
const CHUNK_LENGTH = 64 * 1024;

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

/** The last record of every append to a changelog. */
export interface Commit {
  readonly cursors: readonly Cursor[];
  /** The task's logical time; `MAX_TIME` once all its inputs have ended. */
  readonly time: number;
  /** Whether downstream tasks were told that the task had consumed all available input. */
  readonly drained: boolean;
  /** The size of the changelog since the last snapshot, and of that snapshot, in characters. */
  readonly logLength: number;
  readonly snapshotLength: number;
}

const encoder = /* @__PURE__ */ new TextEncoder();
const decoder = /* @__PURE__ */ new TextDecoder('utf-8', { ignoreBOM: true });

export const toBytes = (text: string): Uint8Array => encoder.encode(text);
export const parse = <T>(bytes: Uint8Array): T => JSON.parse(decoder.decode(bytes)) as T;

/** Packs JSON texts into records that each hold a JSON array. */
export function pack(type: string, texts: readonly string[]): NewRecord[] {
  const records: NewRecord[] = [];
  for (let end = 0; end < texts.length; ) {
    const start = end;
    for (let length = 0; end < texts.length && length < CHUNK_LENGTH; end += 1) {
      length += texts[end]!.length;
    }
    records.push({ type, data: toBytes(`[${texts.slice(start, end).join(',')}]`) });
  }
  return records;
}

/** @throws {StreamsError} `STREAMS_CORRUPT` unless {@link pack} made the record with this type */
export function unpack<T extends readonly unknown[]>(type: string, record: JournalRecord): T[] {
  if (record.type !== type || !(record.data instanceof Uint8Array)) throw corrupt(record);
  try {
    const list = parse<T[]>(record.data);
    if (list.every(Array.isArray)) return list;
  } catch (cause) {
    throw corrupt(record, cause);
  }
  throw corrupt(record);
}

export function corrupt({ stream, version, type }: JournalRecord, cause?: unknown): StreamsError {
  const message = `record ${version} of '${stream}' (type '${type}') is not in job format ${FORMAT}; upgrade @ds/streams, or use another job name`;
  return new StreamsError('STREAMS_CORRUPT', message, { cause });
}

export const codeOf = (error: unknown): string =>
  String((error as { code?: unknown } | undefined)?.code ?? '');
