/**
 * The journal that room servers share, and the names of their streams in it.
 *
 *     crdt-rooms/room/<name>       a room: records.ts
 *     crdt-rooms/long/<digest>     a room whose name does not fit in a stream name
 *     crdt-rooms/signals           presence and access checks of all rooms: signals.ts
 *     crdt-rooms/erasures          deleted rooms whose content could not be removed yet: eraser.ts
 */
import { crc32, object, type Validator, xxh32 } from '@ds/internal';
import { CrdtError } from '../../errors.ts';

/** The part of a `Journal` of `@ds/journal` that rooms use. */
export interface RoomJournal {
  /** Appends atomically and durably, or rejects if a stream is not at its expected version. */
  append(
    writes: readonly {
      readonly stream: string;
      readonly records: readonly {
        readonly type: string;
        readonly data: unknown;
        readonly metadata?: Readonly<Record<string, unknown>> | undefined;
      }[];
      readonly expectedVersion?: number;
    }[],
    options?: {
      /** Aborts the wait. */
      readonly signal?: AbortSignal | undefined;
    },
  ): Promise<{ readonly versions: readonly number[] }>;
  /** Yields non-empty pages of the records of a stream or a category. */
  read(options: {
    /** The name of the stream. Excludes `category`. */
    readonly stream?: string;
    /** The part of the streams' names before the first `/`. */
    readonly category?: string;
    /** The version, or for a category the position, after which to start. @default the oldest */
    readonly after?: number | undefined;
    /** Newest first. @default false */
    readonly reverse?: boolean;
    /** At most this many records. @default no limit */
    readonly limit?: number;
    /** Continues with later appends. @default false */
    readonly follow?: boolean;
    /** Ends the read. */
    readonly signal?: AbortSignal | undefined;
  }): AsyncIterable<readonly RoomJournalRecord[]>;
  /** Removes the records below a version that every consumer has read. */
  retain(stream: string, retention: { readonly fromVersion: number }): Promise<unknown>;
  /** Returns the position up to which a consumer has processed the records; 0 for a new one. */
  checkpoint(consumer: string): Promise<number>;
  /** Moves a consumer's checkpoint by compare-and-set. */
  moveCheckpoint(
    consumer: string,
    update: { readonly from: number; readonly to: number; readonly category: string },
    options?: {
      /** Aborts the wait. */
      readonly signal?: AbortSignal | undefined;
    },
  ): Promise<void>;
}

/** A stored record of a {@link RoomJournal}. */
export interface RoomJournalRecord {
  /** Its place in the order of the whole journal. */
  readonly position: number;
  /** The stream that it was appended to. */
  readonly stream: string;
  /** Its number within the stream, from 1. */
  readonly version: number;
  /** The type, as appended. */
  readonly type: string;
  /** The JSON data or bytes, as appended. */
  readonly data: unknown;
  /** The metadata, as appended. */
  readonly metadata?: Readonly<Record<string, unknown>> | undefined;
  /** The journal's wall-clock time of the append, in ms. It never decreases. */
  readonly recordedAt: number;
}

export const JOURNAL: Validator<RoomJournal> = /* @__PURE__ */ object(
  'a journal of @ds/journal',
  'append',
  'read',
  'retain',
  'checkpoint',
  'moveCheckpoint',
);

export const CATEGORY = 'crdt-rooms';
export const SIGNALS = 'crdt-rooms/signals';
export const ERASURES = 'crdt-rooms/erasures';
const ROOM = 'crdt-rooms/room/';
const LONG = 'crdt-rooms/long/';
const MAX_STREAM_BYTES = 256;

/** Where a room's records are. */
export interface RoomStream {
  readonly stream: string;
  /** Set on each record if the stream's name is a digest, and so does not tell the room. */
  readonly metadata: { readonly room: string } | undefined;
}

export function streamOf(room: string): RoomStream {
  const bytes = new TextEncoder().encode(room);
  if (ROOM.length + bytes.length <= MAX_STREAM_BYTES) {
    return { stream: ROOM + room, metadata: undefined };
  }
  const words = [crc32(bytes), ...[1, 2, 3].map((seed) => xxh32(bytes, 0, bytes.length, seed))];
  const digest = words.map((word) => word.toString(16).padStart(8, '0')).join('');
  return { stream: LONG + digest, metadata: { room } };
}

/** Returns the room that a record belongs to, if any. */
export function roomOf({ stream, metadata }: RoomJournalRecord): string | undefined {
  if (stream.startsWith(ROOM)) return stream.slice(ROOM.length);
  return stream.startsWith(LONG) && typeof metadata?.room === 'string' ? metadata.room : undefined;
}

/** The digest is not cryptographic, so a colliding name must not reach the other room's records. */
export function assertOwner(room: string, record: RoomJournalRecord): void {
  if (roomOf(record) === room) return;
  const message = `the stream '${record.stream}' belongs to another room; use a shorter room name`;
  throw new CrdtError('CRDT_LIMIT', message);
}

/** The fields of a `JournalError` that rooms act on. Errors of other classes have none of them. */
export function factsOf(error: unknown): {
  readonly code?: unknown;
  readonly version?: number;
  readonly isHistoryLost?: boolean;
  readonly isOutcomeUnknown?: boolean;
} {
  return error ?? {};
}
