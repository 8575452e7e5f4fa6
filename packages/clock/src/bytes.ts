/**
 * The shared byte codec, extended with the format byte, strings and limits of docs/format.md.
 *
 * Invariants: the reader allocates no more than the input's size, and each value has exactly one
 * encoding. A violation throws `CLOCK_MALFORMED` with the byte offset.
 */
import { assertArgument, ByteReader, ByteWriter } from '@ds/internal';
import { ClockError } from './errors.ts';

/** Without `ignoreBOM` a text would read the same with and without a byte order mark. */
const UTF_8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export class ClockWriter extends ByteWriter {
  /** @param format the first byte: kind and version */
  constructor(format: number) {
    super();
    this.byte(format);
  }

  string(value: string): void {
    this.blob(new TextEncoder().encode(value));
  }

  blob(value: Uint8Array): void {
    assertArgument(value instanceof Uint8Array, 'a value has to be encoded as a Uint8Array');
    this.integer(value.length);
    this.bytes(value);
  }
}

export class ClockReader extends ByteReader {
  readonly #length: number;

  /** @param format the expected first byte: kind and version */
  constructor(bytes: Uint8Array, format: number) {
    assertArgument(bytes instanceof Uint8Array, 'what is decoded has to be a Uint8Array');
    super(bytes);
    this.#length = bytes.length;
    if (this.byte() !== format) this.refuse('another format or version', 0);
  }

  get #at(): number {
    return this.#length - this.remaining;
  }

  /**
   * Reads how many items follow. Each takes at least `bytesEach` bytes, which limits the number.
   */
  count(most: number, bytesEach: number): number {
    const start = this.#at;
    const count = this.integer();
    if (count > most || count * bytesEach > this.remaining) {
      this.refuse(`${count} elements are too many`, start);
    }
    return count;
  }

  /** Well-formed text of 1 to `mostBytes` bytes. */
  string(mostBytes: number): string {
    const start = this.#at;
    const bytes = this.blob(mostBytes);
    try {
      const text = UTF_8.decode(bytes);
      return text === '' ? this.refuse('an empty string', start) : text;
    } catch {
      return this.refuse('a string that is not UTF-8', start);
    }
  }

  /** As {@link string}; strings in a list ascend strictly by their UTF-16 code units. */
  stringAfter(last: string, mostBytes: number): string {
    const start = this.#at;
    const text = this.string(mostBytes);
    return text > last ? text : this.refuse(`${JSON.stringify(text)} out of order`, start);
  }

  /** A view of the next bytes, at most `mostBytes`. */
  blob(mostBytes: number): Uint8Array {
    return this.bytes(this.count(mostBytes, 1));
  }

  refuse(problem: string, at?: number): never {
    throw this.error(problem, at);
  }

  protected override error(problem: string, at: number = this.#at): Error {
    return new ClockError('CLOCK_MALFORMED', `these bytes are no clock: ${problem}, at byte ${at}`);
  }
}
