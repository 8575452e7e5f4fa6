/**
 * Changes each `100 Continue` before a final response to an unassigned status.
 *
 * A client must accept any number of interim responses (RFC 9110, 15.2), but undici fails the
 * request on 100. It skips the other 1xx statuses.
 *
 * Invariant: no byte after the status code of the final response is read or changed, wherever the
 * chunks end. An interim response has no body, so the next response follows its empty line.
 */

/** The length of `HTTP/1.1 100`. */
const STATUS_END = 12;
/** 101 is final: the bytes that follow belong to another protocol. */
const INTERIM = /^HTTP\/1\.\d 1(?!01)\d\d$/;
const [CR, LF, NINE] = [0x0d, 0x0a, 0x39];

/** The status under which undici reports a `100 Continue`. */
export const MASKED_CONTINUE = 109;

export class InterimResponses {
  #state: 'status' | 'fields' | 'final' = 'final';
  #status = '';
  #isLineEmpty = false;

  /** The next bytes begin a response. */
  expectResponse(): void {
    this.#state = 'status';
    this.#status = '';
  }

  /** Modifies the next chunk of the connection in place. */
  rewrite(chunk: Uint8Array): void {
    for (let at = 0; at < chunk.length && this.#state !== 'final'; at += 1) {
      if (this.#state === 'status') this.#readStatus(chunk, at);
      else this.#skipFields(chunk[at]!);
    }
  }

  #readStatus(chunk: Uint8Array, at: number): void {
    const byte = chunk[at]!;
    // The parser ignores empty lines before a response.
    if (this.#status === '' && (byte === CR || byte === LF)) return;
    this.#status += String.fromCharCode(byte);
    if (this.#status.length < STATUS_END) return;
    this.#state = INTERIM.test(this.#status) ? 'fields' : 'final';
    this.#isLineEmpty = false;
    if (this.#state === 'fields' && this.#status.endsWith('100')) chunk[at] = NINE;
  }

  #skipFields(byte: number): void {
    if (byte === LF && this.#isLineEmpty) this.expectResponse();
    else if (byte !== CR) this.#isLineEmpty = byte === LF;
  }
}
