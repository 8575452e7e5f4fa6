/**
 * The shared byte codec, extended with the format byte, strings and limits of docs/format.md.
 *
 * Invariants: the reader allocates no more than the input's size, and each value has exactly one
 * encoding. A violation throws `CLOCK_MALFORMED` with the byte offset.
 */
import { assertArgument, ByteReader, ByteWriter } from '@ds/internal';
import { ClockError } from './errors.ts';

/** `ignoreBOM` keeps a leading byte order mark, so that distinct encodings decode differently. */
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
    assertArgument(value instanceof Uint8Array, 'a value must be encoded as a Uint8Array');
    this.integer(value.length);
    this.bytes(value);
  }
}

export class ClockReader extends ByteReader {
  readonly #length: number;

  /** @param format the expected first byte: kind and version */
  constructor(bytes: Uint8Array, format: number) {
    assertArgument(bytes instanceof Uint8Array, 'bytes must be a Uint8Array');
    super(bytes);
    this.#length = bytes.length;
    if (this.byte() !== format) this.fail('unknown format or version', 0);
  }

  get #at(): number {
    return this.#length - this.remaining;
  }

  /**
   * Reads an item count, and checks it against the limit and the remaining input at `bytesEach` per
   * item.
   */
  count(max: number, bytesEach: number): number {
    const start = this.#at;
    const count = this.integer();
    if (count > max || count * bytesEach > this.remaining) {
      this.fail(`${count} elements are too many`, start);
    }
    return count;
  }

  /** Reads a non-empty, well-formed UTF-8 string of bounded length. */
  string(maxBytes: number): string {
    const start = this.#at;
    const bytes = this.blob(maxBytes);
    if (bytes.length === 0) this.fail('an empty string', start);
    try {
      return UTF_8.decode(bytes);
    } catch {
      return this.fail('a string that is not UTF-8', start);
    }
  }

  /** Like {@link string}, but the result must sort strictly after `last` by UTF-16 code units. */
  stringAfter(last: string, maxBytes: number): string {
    const start = this.#at;
    const text = this.string(maxBytes);
    return text > last ? text : this.fail(`${JSON.stringify(text)} out of order`, start);
  }

  /** Reads a length-prefixed byte string of bounded length, as a view of the input. */
  blob(maxBytes: number): Uint8Array {
    return this.bytes(this.count(maxBytes, 1));
  }

  fail(problem: string, at?: number): never {
    throw this.error(problem, at);
  }

  protected override error(problem: string, at: number = this.#at): Error {
    return new ClockError('CLOCK_MALFORMED', `malformed clock encoding: ${problem}, at byte ${at}`);
  }
}
