/**
 * Batches the messages sent to one peer during one tick into one frame.
 *
 * A frame is a sequence of MessagePack (channel, message) pairs. The first use of a channel on a
 * connection sends its name and assigns it the next number; later uses send the number. Channels
 * beyond the first `MAX_NUMBERED_CHANNELS` are always sent by name. An empty frame is a heartbeat.
 *
 * A message must be encoded before `send` returns, so it is packed synchronously and copied into a
 * slab. Frames are consecutive slices of the slab. A full slab is reused if the socket has
 * released its frames, and otherwise replaced. Reuse matters because V8 counts every new buffer
 * towards its next full collection, however briefly it lives.
 *
 * Invariant: frames contain each message once, in order. Cost: one pack and one copy per message,
 * and at most one allocation per `SLAB_BYTES`.
 */
import type { Codec } from './codec.ts';

export const MAX_NUMBERED_CHANNELS = 1_024;
/** Maximum overhead per message: a channel name of 64 bytes and its header. */
export const MAX_CHANNEL_BYTES = 66;
/** A frame is at most this long, unless it holds a single larger message. */
export const SLAB_BYTES = 65_536;
/** The slab for a larger message, such as a batch of log entries, and the largest that is reused. */
const LARGE_SLAB_BYTES = 2 * SLAB_BYTES;

const names = new TextEncoder();

export class FrameWriter {
  readonly #codec: Codec;
  readonly #emit: (frame: Uint8Array) => void;
  readonly #trailerBytes: number;
  readonly #isReleased: (() => boolean) | undefined;
  readonly #numbers = new Map<string, number>();
  #slab: Uint8Array = new Uint8Array(0);
  #start = 0;
  #at = 0;

  /**
   * @param emit receives each finished frame and may retain it
   * @param trailerBytes the space at the end of each frame that `emit` must fill
   * @param isReleased whether no frame that `emit` has received will be read again
   */
  constructor(
    codec: Codec,
    emit: (frame: Uint8Array) => void,
    trailerBytes = 0,
    isReleased?: () => boolean,
  ) {
    this.#isReleased = isReleased;
    this.#trailerBytes = trailerBytes;
    this.#codec = codec;
    this.#emit = emit;
  }

  /** Bytes buffered until the next `flush`. */
  get pendingBytes(): number {
    return this.#at - this.#start;
  }

  /** Adds a message validated by `measurePlain`. Emits the current frame first if it is full. */
  add(channel: string, message: unknown): void {
    const packed = this.#codec.pack(message);
    this.#reserve(MAX_CHANNEL_BYTES + packed.end - packed.start + this.#trailerBytes);
    this.#writeChannel(channel);
    this.#at += this.#codec.place(packed, this.#slab, this.#at);
  }

  /** Emits the buffered messages as one frame, if there are any. */
  flush(): void {
    if (this.#at === this.#start) return;
    this.#at += this.#trailerBytes;
    const frame = this.#slab.subarray(this.#start, this.#at);
    this.#start = this.#at;
    this.#emit(frame);
  }

  #reserve(bytes: number): void {
    if (this.pendingBytes + bytes > SLAB_BYTES) this.flush();
    if (bytes <= this.#slab.length - this.#at) return;
    // Otherwise the frame moves: cutting it would split the receiver's batch, and double its syncs.
    const pending = this.#slab.subarray(this.#start, this.#at);
    const needed = pending.length + bytes;
    const { length } = this.#slab;
    const isReusable = needed <= length && length <= LARGE_SLAB_BYTES && this.#isReleased?.();
    const usual = needed <= SLAB_BYTES ? SLAB_BYTES : LARGE_SLAB_BYTES;
    if (!isReusable) this.#slab = this.#codec.allocate(Math.max(usual, needed));
    this.#slab.set(pending);
    this.#start = 0;
    this.#at = pending.length;
  }

  #writeChannel(channel: string): void {
    const slab = this.#slab;
    const number = this.#numbers.get(channel);
    if (number === undefined) {
      if (this.#numbers.size < MAX_NUMBERED_CHANNELS) {
        this.#numbers.set(channel, this.#numbers.size);
      }
      const { written: length } = names.encodeInto(channel, slab.subarray(this.#at + 2));
      slab[this.#at] = 0xd9;
      slab[this.#at + 1] = length;
      this.#at += 2 + length;
    } else if (number < 0x80) {
      slab[this.#at] = number;
      this.#at += 1;
    } else {
      slab[this.#at] = 0xcd;
      slab[this.#at + 1] = number >> 8;
      slab[this.#at + 2] = number & 0xff;
      this.#at += 3;
    }
  }
}
