/**
 * The records of a room's stream, format 1 (docs/format.md).
 *
 *     snapshot   the whole document. It is the first entry, and makes earlier records obsolete
 *     update     clients' commits
 *     change     the commit of one call of `Rooms.change`
 *     deleted    the room is empty from here on
 *     part       a leading piece of a large snapshot, update or change
 *     turn       a server that keeps losing races asks the others to let it append
 *
 * A journal limits the size of an append, so a large body is written as parts and a final record.
 * Other servers' records may lie between them. Only the final record takes effect, so a writer that
 * dies halfway changes nothing.
 *
 * A snapshot may also carry an *attachment*, a saved document of the same version as its body. That is
 * written first, in the field `rest` of parts that have no body. A reader that ignores it loses only time.
 *
 * Invariant: the parts of an entry come after the last snapshot or deletion. Removing the records
 * before a snapshot's first part therefore never cuts a later entry.
 */
import { concat } from '@ds/internal';
import { ByteReader, ByteWriter } from '../../encoding/bytes.ts';
import { CrdtError, malformed } from '../../errors.ts';
import { decodeWatermark, encodeWatermark, type Watermark } from '../room-log.ts';
import type { RoomJournalRecord } from './room-journal.ts';

export const FORMAT = 1;
/** A final record may have twice this size, and must fit in the 1 MB of a cluster's append. */
export const PART_BYTES: number = 2 ** 18;

export type EntryType = 'snapshot' | 'update' | 'change' | 'deleted';
export type RecordType = EntryType | 'part' | 'turn';

/** The data of a record, of any type. */
export interface Piece {
  /** Groups the records of one large entry. 0 for an entry of one record. */
  readonly id: number;
  /** The number of parts that precede this record. */
  readonly index: number;
  readonly bytes: Uint8Array;
  /**
   * In the final record of a snapshot: an update with the commits that its body lacks. In a part: the next
   * piece of the attachment.
   */
  readonly rest: Uint8Array;
}

export const NO_BYTES: Uint8Array = /* @__PURE__ */ new Uint8Array(0);
export const EMPTY_PIECE: Piece = { id: 0, index: 0, bytes: NO_BYTES, rest: NO_BYTES };

export function encodePiece({ id, index, bytes, rest }: Piece): Uint8Array {
  const writer = new ByteWriter(bytes.length + rest.length + 24);
  writer.byte(FORMAT);
  for (const number of [id, index, bytes.length]) writer.integer(number);
  writer.bytes(bytes);
  writer.bytes(rest);
  return writer.take();
}

export function decodePiece(data: unknown): Piece {
  if (!(data instanceof Uint8Array)) throw malformed('a record of a room must have bytes');
  const reader = new ByteReader(data);
  checkFormat(reader.byte());
  const id = reader.integer();
  const index = reader.integer();
  const bytes = reader.bytes(reader.integer());
  return { id, index, bytes, rest: reader.bytes(reader.remaining) };
}

export function checkFormat(format: unknown): void {
  if (format === FORMAT) return;
  throw new CrdtError('CRDT_FORMAT', `cannot read rooms of format ${format}; upgrade this server`);
}

/** The body of a snapshot entry. */
export interface Snapshot {
  /** The checksum of the document's identity event. */
  readonly identity: number;
  /** The number of pruned events. */
  readonly pruned: number;
  /** An `atMs` of 0 stands for the time at which the journal recorded this snapshot. */
  readonly mark: Watermark | undefined;
  /**
   * The whole history. It is not compressed like a saved document, because that would block the server
   * for seconds on a large room.
   */
  readonly update: Uint8Array;
}

export function encodeSnapshot({ identity, pruned, mark, update }: Snapshot): Uint8Array {
  const markBytes = mark === undefined ? NO_BYTES : encodeWatermark(mark);
  const writer = new ByteWriter(update.length + markBytes.length + 24);
  for (const number of [identity, pruned, markBytes.length]) writer.integer(number);
  writer.bytes(markBytes);
  writer.bytes(update);
  return writer.take();
}

export function decodeSnapshot(body: Uint8Array): Snapshot {
  const reader = new ByteReader(body);
  const identity = reader.integer();
  const pruned = reader.integer();
  const markBytes = reader.bytes(reader.integer());
  const mark = markBytes.length === 0 ? undefined : decodeWatermark(markBytes);
  return { identity, pruned, mark, update: reader.bytes(reader.remaining) };
}

/** A final record, joined with its parts. */
export interface Entry {
  readonly type: EntryType;
  /** Undefined if a part was removed, which is harmless only if a later snapshot follows. */
  readonly body: Uint8Array | undefined;
  readonly rest: Uint8Array;
  /** Empty if there is none. */
  readonly attachment: Uint8Array;
  /** The version of its first record. */
  readonly fromVersion: number;
  readonly recordedAt: number;
}

export type StreamRecord = Pick<RoomJournalRecord, 'type' | 'data' | 'version' | 'recordedAt'>;

/** Whether an entry makes all earlier ones obsolete. */
export function isCheckpoint({ type }: Entry): boolean {
  return type === 'snapshot' || type === 'deleted';
}

/** Joins the consecutive records of one stream into entries. */
export class EntryAssembler {
  #open: Map<number, { readonly fromVersion: number; readonly parts: Piece[] }> | undefined;

  /** Returns the number of parts of an unfinished entry. */
  partsOf(id: number): number {
    return this.#open?.get(id)?.parts.length ?? 0;
  }

  /** Returns the entry that `record` completes, if any. */
  add({ type, data, version, recordedAt }: StreamRecord): Entry | undefined {
    const piece = decodePiece(data);
    const { id, index, bytes, rest } = piece;
    if (type === 'turn') return undefined;
    const { fromVersion = version, parts = [] } = this.#open?.get(id) ?? {};
    const isNext = index === parts.length;
    if (type === 'part') {
      if (isNext) (this.#open ??= new Map()).set(id, { fromVersion, parts: [...parts, piece] });
      return undefined;
    }
    if (type !== 'snapshot' && type !== 'update' && type !== 'change' && type !== 'deleted') {
      throw malformed(`unknown type '${type}' in a room's stream`);
    }
    const whole = parts.length === 0 ? bytes : concat(...parts.map((part) => part.bytes), bytes);
    const entry = {
      type,
      body: isNext ? whole : undefined,
      rest,
      attachment: parts.length === 0 ? NO_BYTES : concat(...parts.map((part) => part.rest)),
      fromVersion,
      recordedAt,
    } as const;
    if (isCheckpoint(entry)) this.#open = undefined;
    else this.#open?.delete(id);
    return entry;
  }
}
