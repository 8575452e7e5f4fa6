/**
 * A part of a save that is compressed in independent pieces. A reader decompresses only the pieces that
 * it touches, and a writer can pause between them.
 */
import { type ByteReader, ByteWriter } from '../../encoding/bytes.ts';
import { readBytes } from '../../encoding/integers.ts';
import { checkSave } from '../../errors.ts';
import { decompress } from '../../text/compression.ts';
import { Int32Vector } from '../../text/int32-vector.ts';
import { writeColumn } from '../../text/sections.ts';
import type { Cooperative } from './cooperative-scheduling.ts';

/** No compressed piece is larger, so a few forged bytes cannot make a reader allocate much. */
const LARGE_PIECE: number = 2 ** 16;
/** For a part of which the first edit reads a little. */
export const SMALL_PIECE: number = 2 ** 11;

/** The factor by which compression must shrink a piece. Otherwise the piece is stored as it is. */
export type MinGain = number;
export const ALWAYS: MinGain = 1;
export const NEVER: MinGain = Infinity;

export class PackedBytes {
  /** The offset of each piece, and at last the total length. */
  readonly #offsets: Int32Vector = new Int32Vector();
  /** A piece that is as long as its offsets say is not compressed, or no longer. */
  readonly #pieces: Uint8Array[] = [];
  readonly length: number = 0;

  constructor(reader: ByteReader) {
    this.#offsets.push(0);
    for (let rest = reader.integer(); rest > 0; rest -= 1) {
      const size = reader.integer();
      const piece = readBytes(reader);
      this.length += size;
      checkSave((size === piece.length || size <= LARGE_PIECE) && this.length < 2 ** 31);
      this.#offsets.push(this.length);
      this.#pieces.push(piece);
    }
  }

  /** Returns the bytes [`from`, `to`), which the caller must not change. */
  slice(from = 0, to: number = this.length): Uint8Array {
    checkSave(from >= 0 && from <= to && to <= this.length);
    const offsets = this.#offsets;
    const joined = new ByteWriter(0);
    for (let nth = offsets.lastAtMost(from); offsets.at(nth) < to; nth += 1) {
      const start = offsets.at(nth);
      const size = offsets.at(nth + 1) - start;
      let piece = this.#pieces[nth] as Uint8Array;
      if (piece.length !== size) piece = this.#pieces[nth] = decompress(piece, size);

      const part = piece.subarray(Math.max(0, from - start), to - start);
      if (part.length === to - from) return part;
      joined.bytes(part);
    }
    return joined.view();
  }
}

export function* writePacked(
  writer: ByteWriter,
  bytes: Uint8Array,
  minGain: MinGain = ALWAYS,
  pieceBytes: number = LARGE_PIECE,
): Cooperative<void> {
  const { length } = bytes;
  if (minGain === NEVER) {
    for (const integer of [1, length, length]) writer.integer(integer);
    writer.bytes(bytes);
    return;
  }

  writer.integer(Math.ceil(length / pieceBytes));
  for (let at = 0; at < length; at += pieceBytes) {
    writeColumn(writer, bytes.subarray(at, at + pieceBytes), undefined, minGain);
    yield;
  }
}
