/**
 * The byte stream that the HTTP carriers send in each direction. It is cut into request and
 * response bodies at any byte, so that no body exceeds a proxy's limit, whatever the frame's size.
 *
 *     record = u32 header (big-endian), payload
 *     header = payload length; with the top bit set, the payload is the reason for closing
 */
import { ProtocolError } from './close-reason.ts';

/** nginx accepts request bodies of 1 MiB by default, and forwards them only when complete. */
export const MAX_BODY_BYTES = 131_072;
export const CLOSE_TIMEOUT_MS = 1_000;

const HEADER_BYTES = 4;
const CLOSE = 2 ** 31;
const MAX_REASON_BYTES = 100;

/** Records that wait to be sent. */
export class RecordQueue {
  #parts: Uint8Array[] = [];
  /** Called once the part at the same index has been sent. */
  #callbacks: ((() => void) | undefined)[] = [];
  #bytes = 0;

  get bytes(): number {
    return this.#bytes;
  }

  addFrame(frame: Uint8Array, sent?: () => void): void {
    this.#add(frame.length, frame, sent);
  }

  addClose(reason: string): void {
    const payload = new TextEncoder().encode(reason).subarray(0, MAX_REASON_BYTES);
    this.#add(CLOSE + payload.length, payload, undefined);
  }

  /** Removes up to `MAX_BODY_BYTES`. Call `sent` once they are written. */
  take(): { readonly body: Uint8Array; sent(): void } {
    const body = new Uint8Array(Math.min(this.#bytes, MAX_BODY_BYTES));
    const callbacks = new Set<(() => void) | undefined>();
    let whole = 0;
    for (let at = 0; at < body.length;) {
      const part = this.#parts[whole]!;
      const length = Math.min(part.length, body.length - at);
      body.set(part.subarray(0, length), at);
      at += length;
      // Call a frame's callback even if only part of the frame fits in this body. The sender takes
      // the call as a sign that the peer is still reading.
      callbacks.add(this.#callbacks[whole]);
      if (length < part.length) this.#parts[whole] = part.subarray(length);
      else whole += 1;
    }
    this.#parts = this.#parts.slice(whole);
    this.#callbacks = this.#callbacks.slice(whole);
    this.#bytes -= body.length;
    return {
      body,
      sent() {
        for (const callback of callbacks) callback?.();
      },
    };
  }

  #add(header: number, payload: Uint8Array, sent: (() => void) | undefined): void {
    this.#parts.push(Uint8Array.of(header >>> 24, header >>> 16, header >>> 8, header), payload);
    this.#callbacks.push(sent, sent);
    this.#bytes += HEADER_BYTES + payload.length;
  }
}

export interface RecordReaderOptions {
  /** Checked before a frame is allocated. */
  maxFrameBytes(): number;
  allocate(length: number): Uint8Array;
  frame(bytes: Uint8Array): void;
  close(reason: string): void;
}

export class RecordReader {
  readonly #options: RecordReaderOptions;
  readonly #header = new Uint8Array(HEADER_BYTES);
  /** The header or payload that is being filled. */
  #target: Uint8Array = this.#header;
  #filled = 0;
  #isClose = false;

  constructor(options: RecordReaderOptions) {
    this.#options = options;
  }

  /** @throws {ProtocolError} `too-large`. The reader must not be used afterwards. */
  read(bytes: Uint8Array): void {
    for (let at = 0; ;) {
      const part = bytes.subarray(at, at + this.#target.length - this.#filled);
      this.#target.set(part, this.#filled);
      this.#filled += part.length;
      at += part.length;
      if (this.#filled < this.#target.length) return;
      const complete = this.#target;
      this.#filled = 0;
      this.#target = complete === this.#header ? this.#allocatePayload() : this.#header;
      if (complete === this.#header) continue;
      if (!this.#isClose) this.#options.frame(complete);
      else this.#options.close(new TextDecoder('utf-8', { ignoreBOM: true }).decode(complete));
    }
  }

  #allocatePayload(): Uint8Array {
    const header = new DataView(this.#header.buffer).getUint32(0);
    const length = header % CLOSE;
    this.#isClose = header >= CLOSE;
    if (length > (this.#isClose ? MAX_REASON_BYTES : this.#options.maxFrameBytes())) {
      throw new ProtocolError('too-large', 'frame exceeds maxFrameBytes');
    }
    return this.#options.allocate(length);
  }
}
