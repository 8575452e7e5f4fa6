/**
 * The shared byte codec with this package's errors. The interfaces are declared here because
 * `Lattice` exposes them. Integers are LEB128 varints from 0 to 2^53 - 1; signed ones are zigzag.
 */
import { ByteReader as BaseReader, ByteWriter as BaseWriter } from '@ds/internal';
import { malformed } from '../errors.ts';

export interface ByteWriter {
  readonly length: number;
  /** Discards the contents and keeps the buffer. */
  clear(): void;
  byte(value: number): void;
  integer(value: number): void;
  signed(value: number): void;
  bytes(value: Uint8Array): void;
  /** Returns a view of the contents, valid until the next write. */
  view(): Uint8Array;
  /** Returns a copy of the contents and clears the writer. */
  take(): Uint8Array;
}

export const ByteWriter: new (capacity?: number) => ByteWriter = BaseWriter;

/** Reads untrusted input. Every method throws `CRDT_MALFORMED` for malformed input. */
export interface ByteReader {
  readonly remaining: number;
  byte(): number;
  integer(): number;
  /** Reads an integer up to `maximum`; `what` names it in the error. */
  atMost(maximum: number, what: string): number;
  signed(): number;
  /** Returns a view of the next `count` bytes. */
  bytes(count: number): Uint8Array;
  /** Throws unless all input was read. */
  finish(): void;
}

export const ByteReader: new (bytes: Uint8Array, start?: number) => ByteReader =
  class extends BaseReader {
    atMost(maximum: number, what: string): number {
      const value = this.integer();
      if (value > maximum) throw malformed(`${what} is ${value}, more than ${maximum}`);
      return value;
    }

    protected override error(problem: string): Error {
      return malformed(problem);
    }
  };

/** Four bytes, lowest first. */
export function writeWord(writer: ByteWriter, word: number): void {
  for (let shift = 0; shift < 32; shift += 8) writer.byte((word >>> shift) & 0xff);
}

export function readWord(reader: ByteReader): number {
  let word = 0;
  for (let shift = 0; shift < 32; shift += 8) word |= reader.byte() << shift;
  return word >>> 0;
}
