/**
 * Data path of one authenticated connection: batching, backpressure, heartbeats and failure
 * detection.
 *
 * Messages sent in one tick share a frame. The first message sets a 0 ms timer, which fires after
 * pending work and I/O. A microtask would flush sooner at the same CPU cost between two nodes, but
 * a node responding to several peers in one tick would emit more frames. A timer also goes through
 * the Clock, so tests control it.
 *
 * Invariants: at most `maxQueuedBytes` are queued; a peer that reads nothing for `deadAfterMs` is
 * disconnected; after 'saturated', `drained` is called once the queue is half empty.
 */
import type { Clock, Timer } from '@ds/clock';
import type { Codec } from '@ds/internal/frames';
import { FrameReader, FrameWriter } from '@ds/internal/frames';
import type { SendResult } from '@ds/transport';
import type { FrameSocket } from './frame-socket.ts';

const HEARTBEAT: Uint8Array = new Uint8Array(0);

export interface LinkOptions {
  readonly codec: Codec;
  readonly socket: FrameSocket;
  readonly clock: Clock;
  /** Schedules `flush` to run after the current task. @default a timer of 0 ms */
  readonly defer?: ((flush: () => void) => void) | undefined;
  readonly heartbeatIntervalMs: number;
  readonly deadAfterMs: number;
  readonly maxMessageBytes: number;
  readonly maxQueuedBytes: number;
  readonly deliver: (channel: string, plain: unknown) => void;
  /** Called when a saturated queue has drained to half its limit. */
  readonly drained: () => void;
  /** Called when nothing has been received for `deadAfterMs`. */
  readonly silent: () => void;
  /** Called when data is queued but none has been written for `deadAfterMs`. */
  readonly stuck: () => void;
}

export class Link {
  readonly #options: LinkOptions;
  readonly #writer: FrameWriter;
  readonly #reader: FrameReader;
  readonly #sent = (): void => {
    this.#stuckSince = undefined;
    this.#checkDrained();
  };
  readonly #flush = (): void => {
    this.#flushing = false;
    this.#writer.flush();
  };
  #flushing = false;
  #flushTimer: Timer | undefined;
  #heartbeatTimer: Timer;
  #heartbeatAt: number;
  #deadTimer: Timer;
  #receivedAt: number;
  #sentSinceHeartbeat = false;
  /** When unsent data was first observed since the last completed write. */
  #stuckSince: number | undefined;
  #saturated = false;
  #stopped = false;

  constructor(options: LinkOptions) {
    this.#options = options;
    const { codec, clock, heartbeatIntervalMs, deadAfterMs, socket, maxMessageBytes, deliver } =
      options;
    this.#writer = new FrameWriter(codec, (frame) => {
      this.#sentSinceHeartbeat = true;
      socket.send(frame, this.#sent);
    });
    this.#reader = new FrameReader({
      codec,
      maxMessageBytes,
      deliver: (channel, plain) => {
        deliver(channel, plain);
        return !this.#stopped;
      },
    });
    this.#receivedAt = clock.monotonic();
    this.#heartbeatAt = this.#receivedAt + heartbeatIntervalMs;
    this.#heartbeatTimer = clock.setTimer(heartbeatIntervalMs, () => this.#heartbeat());
    this.#deadTimer = clock.setTimer(deadAfterMs, () => this.#checkLiveness());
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
    this.#receivedAt = this.#options.clock.monotonic();
  }

  /** @throws {ProtocolError} for an invalid frame. The caller must close the connection. */
  receive(frame: Uint8Array): void {
    this.#receivedAt = this.#options.clock.monotonic();
    // Background tabs have throttled timers but receive input promptly, so send overdue heartbeats.
    if (this.#receivedAt >= this.#heartbeatAt) this.#heartbeat();
    if (frame.length > 0) this.#reader.read(frame);
  }

  /** Flushes the buffered messages and stops all further traffic. */
  stop(): void {
    if (this.#stopped) return;
    this.#stopped = true;
    this.#writer.flush();
    this.#flushTimer?.cancel();
    this.#heartbeatTimer.cancel();
    this.#deadTimer.cancel();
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

  #heartbeat(): void {
    const { clock, heartbeatIntervalMs, socket } = this.#options;
    this.#heartbeatTimer.cancel();
    this.#heartbeatAt = clock.monotonic() + heartbeatIntervalMs;
    this.#heartbeatTimer = clock.setTimer(heartbeatIntervalMs, () => this.#heartbeat());
    // Sampled before the heartbeat is sent, because a TLS socket still buffers it after `send`.
    const waitingBytes = socket.bufferedBytes;
    // No heartbeat is needed while data is being written, which also proves liveness.
    if (!this.#sentSinceHeartbeat && waitingBytes === 0) socket.send(HEARTBEAT);
    this.#sentSinceHeartbeat = false;
    this.#checkSlowConsumer(waitingBytes);
  }

  /** Detects a slow consumer, which would otherwise pin up to `maxQueuedBytes` indefinitely. */
  #checkSlowConsumer(waitingBytes: number): void {
    const { clock, deadAfterMs, stuck } = this.#options;
    if (waitingBytes === 0) this.#stuckSince = undefined;
    else this.#stuckSince ??= clock.monotonic();
    if (clock.monotonic() - (this.#stuckSince ?? Infinity) >= deadAfterMs) stuck();
  }

  #checkLiveness(): void {
    const { clock, deadAfterMs, silent } = this.#options;
    const leftMs = this.#receivedAt + deadAfterMs - clock.monotonic();
    if (leftMs > 0) {
      this.#deadTimer = clock.setTimer(leftMs, () => this.#checkLiveness());
      return;
    }
    // This process may have been blocked. Let pending input be read before declaring the peer dead.
    const heardAt = this.#receivedAt;
    this.#deadTimer = clock.setTimer(0, () => {
      if (this.#receivedAt === heardAt) silent();
      else this.#checkLiveness();
    });
  }
}
