/**
 * Objects as they are stored in a backup and sent to a member: pieces of about 1 MiB, each of which
 * describes its object, so that a page can be written on its own (docs/format.md).
 */
import { isPlainObject } from '@ds/internal';
import type { ObjectInfo } from '@ds/objects';
import { decodeRecords, encodeRecords } from './record-pages.ts';

export interface ObjectPiece extends Omit<ObjectInfo, 'modifiedMs'> {
  readonly offset: number;
  readonly bytes: Uint8Array;
  /** The rest of the object could not be read, so its earlier pieces are void. Has no bytes. */
  readonly isAbandoned?: true;
}

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

export function completesObject({ offset, bytes, size, isAbandoned }: ObjectPiece): boolean {
  return !isAbandoned && offset + bytes.length === size;
}

export function encodePieces(pieces: readonly ObjectPiece[]): Uint8Array {
  return encodeRecords(
    pieces.map(({ key, bytes, ...description }) => ({
      key: encoder.encode(key),
      values: [encoder.encode(JSON.stringify(description)), bytes],
    })),
  );
}

/**
 * Returns views of `page`.
 * @throws {RangeError | SyntaxError} if it is malformed
 */
export function decodePieces(page: Uint8Array): ObjectPiece[] {
  return decodeRecords(page).map(({ key, values: [description, bytes] }) => {
    const piece = { ...JSON.parse(decoder.decode(description)), key: decoder.decode(key), bytes };
    if (bytes !== undefined && isPiece(piece)) return piece;
    throw new RangeError('a piece of an object is malformed');
  });
}

function isPiece({ size, offset, bytes, version, contentType, metadata }: ObjectPiece): boolean {
  return (
    [size, offset].every((count) => Number.isSafeInteger(count) && count >= 0) &&
    offset + bytes.length <= size &&
    typeof version === 'string' &&
    typeof contentType === 'string' &&
    isPlainObject(metadata)
  );
}

/** Counts the objects of one store, and checks that the pieces of each follow one another. */
export class PieceCounter {
  objects = 0;
  /** The content of the whole objects. */
  bytes = 0;
  /** The last piece, while its object is unfinished. */
  #open: ObjectPiece | undefined;

  get isBetweenObjects(): boolean {
    return this.#open === undefined;
  }

  /** Returns false if `piece` cannot follow the previous one. */
  add(piece: ObjectPiece): boolean {
    const open = this.#open;
    const follows = open
      ? open.key === piece.key &&
        open.version === piece.version &&
        open.offset + open.bytes.length === piece.offset
      : piece.offset === 0;
    const isLast = completesObject(piece);
    this.#open = isLast || piece.isAbandoned ? undefined : piece;
    if (isLast) {
      this.objects += 1;
      this.bytes += piece.size;
    }
    return follows;
  }
}
