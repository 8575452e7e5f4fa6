/**
 * Ordered frames between two threads, with backpressure. The frames of one tick travel together.
 *
 * A message port queues without bound, and the application's thread may not read for a long time.
 * So the receiver acknowledges what it has read, and the sender stops at `MAX_UNREAD_BYTES`.
 */
import type { MessagePort } from 'node:worker_threads';

/** A number acknowledges that many bytes. */
type Packet<Frame> = number | { readonly frames: readonly Frame[]; readonly bytes: number };

export interface PipeEvents<Frame> {
  readonly onFrame: (frame: Frame) => void;
  /** Called when a full pipe has room again, and at other times. */
  readonly onDrain: () => void;
  /** Called when either side has closed the pipe, or the other thread has ended. */
  readonly onClose: () => void;
}

const MAX_UNREAD_BYTES = 8 * 2 ** 20;
const ACKNOWLEDGED_BYTES = 2 ** 20;
/** Counted for each frame, so that empty messages are bounded too. */
const FRAME_OVERHEAD_BYTES = 64;

export class Pipe<Frame> {
  readonly #port: MessagePort;
  #frames: Frame[] = [];
  #framesBytes = 0;
  #unreadBytes = 0;

  constructor(port: MessagePort, { onFrame, onDrain, onClose }: PipeEvents<Frame>) {
    this.#port = port;
    let readBytes = 0;
    // Not chained, because `once` returns nothing in Deno.
    port.once('close', onClose);
    port.on('message', (packet: Packet<Frame>) => {
      if (typeof packet === 'number') {
        this.#unreadBytes -= packet;
        if (this.#unreadBytes <= MAX_UNREAD_BYTES / 2) onDrain();
        return;
      }
      for (const frame of packet.frames) onFrame(frame);
      readBytes += packet.bytes;
      if (readBytes < ACKNOWLEDGED_BYTES) return;
      port.postMessage(readBytes);
      readBytes = 0;
    });
  }

  /** Whether the other side is too far behind for another message. */
  get isFull(): boolean {
    return this.#unreadBytes >= MAX_UNREAD_BYTES;
  }

  /** Always accepts `frame`, which must not change afterwards. Check `isFull` first for a message. */
  send(frame: Frame, bytes = 0): void {
    if (this.#frames.push(frame) === 1) process.nextTick(() => this.flush());
    this.#framesBytes += bytes + FRAME_OVERHEAD_BYTES;
    this.#unreadBytes += bytes + FRAME_OVERHEAD_BYTES;
  }

  flush(): void {
    if (this.#frames.length === 0) return;
    this.#port.postMessage({ frames: this.#frames, bytes: this.#framesBytes });
    this.#frames = [];
    this.#framesBytes = 0;
  }

  close(): void {
    this.flush();
    this.#port.close();
  }
}
