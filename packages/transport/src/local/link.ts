/**
 * The connection to one peer: batches messages into frames, and applies backpressure.
 *
 * `postMessage` and `process.send` queue without bound, so flow control is end to end. The sender
 * counts the bytes that it has accepted, and after each quarter of its window posts that count as a
 * *probe*. The receiver returns it as an *ack*. Packets stay in order, so an ack proves that the
 * receiver has handled all bytes up to that count. This bounds the queues of a relay, too.
 *
 * Invariant: at most `maxQueuedBytes` are accepted and not acknowledged.
 */
import { FrameReader, FrameWriter } from '@ds/internal/frames';
import { portableCodec as codec } from '@ds/internal/portable-codec';
import type { NodeId } from '../transport.ts';
import type { Packet } from './medium.ts';

export interface LinkOptions {
  readonly peer: NodeId;
  readonly incarnation: number;
  readonly maxQueuedBytes: number;
  readonly post: (packet: Packet) => void;
  /** Returns false to discard the rest of the frame. */
  readonly deliver: (channel: string, plain: unknown) => boolean;
  readonly drained: () => void;
}

export class Link {
  readonly peer: NodeId;
  readonly incarnation: number;
  readonly #options: LinkOptions;
  readonly #writer: FrameWriter;
  readonly #reader: FrameReader;
  #acceptedBytes = 0;
  #probedBytes = 0;
  #ackedBytes = 0;
  #isSaturated = false;

  constructor(options: LinkOptions) {
    const { post, deliver } = options;
    this.peer = options.peer;
    this.incarnation = options.incarnation;
    this.#options = options;
    // A frame is a view of a slab, and a structured clone would copy the whole slab.
    this.#writer = new FrameWriter(codec, (frame) => post(frame.slice()));
    // Peers are trusted, and have applied their own limit.
    this.#reader = new FrameReader({ codec, maxMessageBytes: Number.POSITIVE_INFINITY, deliver });
  }

  /** The caller must call {@link flush} later, whatever the result. */
  submit(channel: string, message: unknown, bytes: number): 'queued' | 'saturated' {
    if (this.#acceptedBytes - this.#ackedBytes + bytes > this.#options.maxQueuedBytes) {
      this.#isSaturated = true;
      return 'saturated';
    }
    this.#acceptedBytes += bytes;
    this.#writer.add(channel, message);
    return 'queued';
  }

  flush(): void {
    this.#writer.flush();
    const unprobedBytes = this.#acceptedBytes - this.#probedBytes;
    // A saturated sender waits for an ack, so it must ask for one however little it has sent.
    const thresholdBytes = this.#isSaturated ? 1 : this.#options.maxQueuedBytes / 4;
    if (unprobedBytes < thresholdBytes) return;
    this.#probedBytes = this.#acceptedBytes;
    this.#options.post({ probe: this.#probedBytes });
  }

  receive(packet: Packet): void {
    if (ArrayBuffer.isView(packet)) this.#reader.read(packet);
    else if ('probe' in packet) this.#options.post({ ack: packet.probe });
    else this.#acknowledged(packet.ack);
  }

  #acknowledged(bytes: number): void {
    this.#ackedBytes = bytes;
    const queuedBytes = this.#acceptedBytes - bytes;
    if (!this.#isSaturated || queuedBytes * 2 > this.#options.maxQueuedBytes) return;
    this.#isSaturated = false;
    this.#options.drained();
  }
}
