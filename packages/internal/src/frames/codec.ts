/**
 * The platform-specific part of message encoding. All other framing code is shared between Node and
 * browsers.
 *
 * node-codec.ts uses msgpackr and `Buffer`. portable-codec.ts uses `TextDecoder`
 * and `DataView` to keep the bundle small. A test of transport-ws checks that both produce the same bytes.
 */

/** An encoded message in the range [`start`, `end`), valid until the next `pack`. */
export interface Packed extends Uint8Array {
  readonly start: number;
  readonly end: number;
}

export interface Codec {
  /** Allocates a buffer for frames, which may be uninitialized. */
  allocate(length: number): Uint8Array;
  /** Encodes a message that `measurePlain` has validated as MessagePack. */
  pack(message: unknown): Packed;
  /** Copies `packed` into `target` at `at` and returns its length. It must fit. */
  place(packed: Packed, target: Uint8Array, at: number): number;
  /** Decodes UTF-8, or returns undefined if the bytes are invalid. */
  text(bytes: Uint8Array, start: number, end: number): string | undefined;
  /** Copies a range into a plain `Uint8Array` that does not retain `bytes`. */
  copy(bytes: Uint8Array, start: number, end: number): Uint8Array;
  /** Like `copy`, but may return a view. Its frame is never overwritten. */
  view?(bytes: Uint8Array, start: number, end: number): Uint8Array;
  /** Reads eight bytes, big-endian. */
  float64(bytes: Uint8Array, at: number): number;
  int64(bytes: Uint8Array, at: number): bigint;
}
