/**
 * Data path of one authenticated connection: batching and backpressure. Failure detection is in
 * heartbeats.ts.
 *
 * Messages sent in one tick share a frame. The first message sets a 0 ms timer, which fires after
 * pending work and I/O. A microtask would flush sooner at the same CPU cost between two nodes, but
 * a node responding to several peers in one tick would emit more frames. A timer also goes through
 * the Clock, so tests control it.
 *
 * Invariants: at most `maxQueuedBytes` are queued; a peer that reads nothing for `deadAfterMs` is
 * disconnected; after 'saturated', `drained` is called once the queue is half empty.
 */
import type { Timer } from '@ds/clock';
import type { Codec } from '@ds/internal/frames';
import { FrameReader, FrameWriter } from '@ds/internal/frames';
import type { SendResult } from '@ds/transport';
import { FRAME_NUMBER_BYTES, FrameNumbers } from './frame-numbers.ts';
import { type HeartbeatOptions, Heartbeats } from './heartbeats.ts';

export interface LinkOptions extends HeartbeatOptions {
  readonly codec: Codec;
  /** Schedules `flush` to run after the current task. @default a timer of 0 ms */
  readonly defer?: ((flush: () => void) => void) | undefined;
  readonly maxMessageBytes: number;
  readonly maxQueuedBytes: number;
  readonly deliver: (channel: string, plain: unknown) => void;
  /** Whether a channel's messages may hold views of their frame. @default none may */
  readonly acceptsViews?: ((channel: string) => boolean) | undefined;
  /** Called when a saturated queue has drained to half its limit. */
  readonly drained: () => void;
}

export class Link {
  readonly #options: LinkOptions;
  readonly #writer: FrameWriter;
  readonly #reader: FrameReader;
  readonly #heartbeats: Heartbeats;
  readonly #numbers = new FrameNumbers();
  readonly #sent = (): void => {
    this.#heartbeats.written();
    this.#checkDrained();
  };
  readonly #flush = (): void => {
    this.#flushing = false;
    this.#writer.flush();
  };
  #flushing = false;
  #flushTimer: Timer | undefined;
  #saturated = false;
  #stopped = false;

  constructor(options: LinkOptions) {
    this.#options = options;
    const { codec, socket, maxMessageBytes, deliver } = options;
    const send = (frame: Uint8Array): void => {
      this.#heartbeats.sent();
      this.#numbers.stamp(frame);
      socket.send(frame, this.#sent);
    };
    const holdsNoFrame = (): boolean => socket.holdsNoFrame === true;
    this.#writer = new FrameWriter(codec, send, FRAME_NUMBER_BYTES, holdsNoFrame);
    this.#reader = new FrameReader({
      codec,
      maxMessageBytes,
      acceptsViews: options.acceptsViews,
      deliver: (channel, plain) => {
        deliver(channel, plain);
        return !this.#stopped;
      },
    });
    this.#heartbeats = new Heartbeats(options, () => {
      const heartbeat = new Uint8Array(FRAME_NUMBER_BYTES);
      this.#numbers.stamp(heartbeat);
      socket.send(heartbeat);
    });
  }

  submit(channel: string, message: unknown, bytes: number): SendResult {
    if (this.#stopped) return 'unreachable';
    const { socket, maxQueuedBytes } = this.#options;
    const queuedBytes = this.#writer.pendingBytes + socket.bufferedBytes;
    if (queuedBytes + bytes > maxQueuedBytes) {
      this.#saturated = true;
      return 'saturated';
    }
    this.#writer.add(channel, message);
    if (!this.#flushing) this.#flushSoon();
    return 'queued';
  }

  /** Sends the buffered messages immediately instead of at the end of the tick. */
  flush(): void {
    if (!this.#flushing) return;
    this.#flushTimer?.cancel();
    this.#flush();
  }

  /** Counts a partial frame as a sign of life, since a large frame may be slow to arrive. */
  heard(): void {
    this.#heartbeats.heard();
  }

  /** @throws {ProtocolError} for an invalid frame. The caller must close the connection. */
  receive(frame: Uint8Array): void {
    this.#heartbeats.received();
    const messages = this.#numbers.check(frame);
    if (messages.length > 0) this.#reader.read(messages);
  }

  /** Flushes the buffered messages and stops all further traffic. */
  stop(): void {
    if (this.#stopped) return;
    this.#stopped = true;
    this.#writer.flush();
    this.#flushTimer?.cancel();
    this.#heartbeats.stop();
  }

  #flushSoon(): void {
    this.#flushing = true;
    const { clock, defer } = this.#options;
    if (defer) defer(this.#flush);
    else this.#flushTimer = clock.setTimer(0, this.#flush);
  }

  #checkDrained(): void {
    if (!this.#saturated || this.#stopped) return;
    const { socket, maxQueuedBytes, drained } = this.#options;
    if ((this.#writer.pendingBytes + socket.bufferedBytes) * 2 > maxQueuedBytes) return;
    this.#saturated = false;
    drained();
  }
}
