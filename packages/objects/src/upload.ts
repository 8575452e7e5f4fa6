/**
 * The body of a put, cut into parts of a fixed size.
 *
 * Invariant: the last part is yielded only after the source has ended and has matched the expected
 * size and digest. A store publishes after the last part, so it never publishes a truncated body.
 *
 * Cost: one buffer of the part size, whatever the size of the body.
 */
import { createHash, type Hash } from 'node:crypto';
import { argument, orAborted, show } from '@ds/internal';
import { ObjectsError } from './errors.ts';
import type { Body, PutOptions } from './object-store.ts';
import { ANNOTATION } from './validate.ts';

export interface Part {
  /** Valid until the next part is requested. Empty only if the whole body is. */
  readonly bytes: Uint8Array;
  readonly offset: number;
  readonly isLast: boolean;
}

type Piece = IteratorResult<unknown>;

export class Upload {
  /** The bytes read so far. */
  size = 0;
  /** Set once the last part has been yielded. */
  annotation: string | undefined;
  /** The error that the source threw, which reaches the caller unchanged. */
  sourceError: unknown;
  readonly #source: Iterator<unknown> | AsyncIterator<unknown>;
  readonly #expected: PutOptions;
  readonly #signal: AbortSignal;
  readonly #first: Promise<Piece>;
  #hash: Hash | undefined;
  #md5 = '';
  #hasEnded = false;

  constructor(body: Body, expected: PutOptions, signal: AbortSignal, wantsMd5: boolean) {
    const pieces = typeof body === 'string' || body instanceof Uint8Array ? [body] : body;
    this.#source =
      Symbol.asyncIterator in pieces ? pieces[Symbol.asyncIterator]() : pieces[Symbol.iterator]();
    this.#expected = expected;
    this.#signal = signal;
    if (wantsMd5 || expected.md5 !== undefined) this.#hash = createHash('md5');
    // A Node stream that fails before it is read would terminate the process.
    this.#first = this.#pull();
    this.#first.catch(() => {});
  }

  /** The digest in hexadecimal, once the last part has been yielded. */
  get md5(): string {
    return this.#md5;
  }

  /** @param partBytes returns the size of the next part */
  async *parts(partBytes: () => number): AsyncGenerator<Part, void, undefined> {
    let buffer: Uint8Array = new Uint8Array(0);
    let filled = 0;
    let offset = 0;
    let limit = partBytes();
    for (let next = this.#first; ; next = this.#pull()) {
      const piece = await orAborted(next, this.#signal);
      if (piece.done) break;
      let rest = this.#accept(piece.value);
      while (rest.length > 0) {
        if (filled === limit) {
          yield { bytes: buffer.subarray(0, filled), offset, isLast: false };
          this.#signal.throwIfAborted();
          offset += filled;
          filled = 0;
          limit = partBytes();
        }
        const taken = rest.subarray(0, limit - filled);
        if (filled + taken.length > buffer.length) {
          // The buffer grows on demand, so that a small object does not allocate a whole part.
          const wanted = Math.max(filled + rest.length, 4 * filled, this.#expected.size ?? 0);
          const grown = Buffer.allocUnsafe(Math.min(limit, wanted));
          grown.set(buffer.subarray(0, filled));
          buffer = grown;
        }
        buffer.set(taken, filled);
        this.#hash?.update(taken);
        filled += taken.length;
        rest = rest.subarray(taken.length);
      }
    }
    this.#hasEnded = true;
    this.#verify();
    this.#annotate();
    yield { bytes: buffer.subarray(0, filled), offset, isLast: true };
  }

  /** Releases a source that has not ended. It may be stalled, so this does not wait for it. */
  release(): void {
    if (this.#hasEnded) return;
    // The put has already failed, and its own error is the one to report.
    (async () => this.#source.return?.())().catch(() => {});
  }

  async #pull(): Promise<Piece> {
    try {
      return await this.#source.next();
    } catch (error) {
      this.sourceError = error;
      throw error;
    }
  }

  #accept(piece: unknown): Uint8Array {
    const bytes = typeof piece === 'string' ? Buffer.from(piece) : piece;
    if (!(bytes instanceof Uint8Array)) {
      throw new TypeError(`put: the body must yield strings or bytes, got ${show(piece)}`);
    }
    this.size += bytes.length;
    const { size } = this.#expected;
    if (size !== undefined && this.size > size) throw badBody(`has more than ${size} bytes`);
    return bytes;
  }

  #annotate(): void {
    const { annotation } = this.#expected;
    const text = typeof annotation === 'function' ? annotation() : annotation;
    if (text !== undefined) this.annotation = argument('put: the annotation', text, ANNOTATION);
  }

  #verify(): void {
    const { size = this.size, md5 } = this.#expected;
    if (this.size !== size) throw badBody(`ended after ${this.size} of ${size} bytes`);
    this.#md5 = this.#hash?.digest('hex') ?? '';
    if (md5 !== undefined && md5.toLowerCase() !== this.#md5) {
      throw badBody(`has MD5 ${this.#md5}, not ${md5}`);
    }
  }
}

function badBody(fault: string): ObjectsError {
  return new ObjectsError('OBJECTS_BAD_BODY', `the body ${fault}; nothing was stored`);
}
