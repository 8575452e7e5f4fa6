/**
 * The traffic of one authenticated connection: frames out once per tick, frames in, heartbeats,
 * and the verdict that the other side is dead.
 *
 * What one tick sends leaves together: the first message sets a timer of 0 ms, which fires when the
 * work at hand and the input at hand are done. A microtask would run sooner. Between two nodes it
 * costs the same CPU per message. But when several nodes send to one in the same tick, its answers
 * would be split into more frames. And a timer belongs to the Clock, so that tests decide when.
 *
 * Invariants: at most `maxQueuedBytes` of messages wait to be sent; a peer that accepts nothing for
 * too long is given up; after 'saturated', `drained` is called once half of the room is free.
 */
import type { Clock, Timer } from '@ds/clock';
import type { SendResult } from '@ds/transport';
import type { Codec } from './codec.ts';
import { FrameReader } from './frame-reader.ts';
import type { FrameSocket } from './frame-socket.ts';
import { FrameWriter } from './frame-writer.ts';

const HEARTBEAT: Uint8Array = new Uint8Array(0);

export interface LinkOptions {
  readonly codec: Codec;
  readonly socket: FrameSocket;
  readonly clock: Clock;
  /** Runs `flush` when the work at hand is done. @default a timer of 0 ms */
  readonly defer?: ((flush: () => void) => void) | undefined;
  readonly heartbeatMs: number;
  readonly deadAfterMs: number;
  readonly maxMessageBytes: number;
  readonly maxQueuedBytes: number;
  readonly deliver: (channel: string, plain: unknown) => void;
  /** There is room again. */
  readonly drained: () => void;
  /** Nothing was heard for `deadAfterMs`. */
  readonly silent: () => void;
  /** Something waits to be sent, and for `deadAfterMs` nothing has left. */
  readonly stuck: () => void;
}

export class Link {
  readonly #options: LinkOptions;
  readonly #writer: FrameWriter;
  readonly #reader: FrameReader;
  readonly #sent = (): void => {
    this.#stuckSince = undefined;
    this.#checkRoom();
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
  #heardAt: number;
  #sentSinceHeartbeat = false;
  /** When data was first seen waiting, since the last time that any left. */
  #stuckSince: number | undefined;
  #saturated = false;
  #stopped = false;

  constructor(options: LinkOptions) {
    this.#options = options;
    const { codec, clock, heartbeatMs, deadAfterMs, socket, maxMessageBytes, deliver } = options;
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
    this.#heardAt = clock.monotonic();
    this.#heartbeatAt = this.#heardAt + heartbeatMs;
    this.#heartbeatTimer = clock.setTimer(heartbeatMs, () => this.#heartbeat());
    this.#deadTimer = clock.setTimer(deadAfterMs, () => this.#judge());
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

  /** Sends what waits, without waiting for the rest of the turn. */
  flush(): void {
    if (!this.#flushing) return;
    this.#flushTimer?.cancel();
    this.#flush();
  }

  /** Something arrived, if only part of a frame: a large one may take long on a slow line. */
  heard(): void {
    this.#heardAt = this.#options.clock.monotonic();
  }

  /** @throws {ProtocolError} the reason to end the connection with the sender. */
  receive(frame: Uint8Array): void {
    this.#heardAt = this.#options.clock.monotonic();
    // A page in the background gets its timers late or not at all, but its input at once.
    if (this.#heardAt >= this.#heartbeatAt) this.#heartbeat();
    if (frame.length > 0) this.#reader.read(frame);
  }

  /** Sends what waits, then nothing more. */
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

  #checkRoom(): void {
    if (!this.#saturated || this.#stopped) return;
    const { socket, maxQueuedBytes, drained } = this.#options;
    if ((this.#writer.pendingBytes + socket.bufferedBytes) * 2 > maxQueuedBytes) return;
    this.#saturated = false;
    drained();
  }

  #heartbeat(): void {
    const { clock, heartbeatMs, socket } = this.#options;
    this.#heartbeatTimer.cancel();
    this.#heartbeatAt = clock.monotonic() + heartbeatMs;
    this.#heartbeatTimer = clock.setTimer(heartbeatMs, () => this.#heartbeat());
    // Before the heartbeat, which a socket that encrypts has not let go of when `send` returns.
    const waitingBytes = socket.bufferedBytes;
    // Data that is still leaving shows the peer that we are alive, too.
    if (!this.#sentSinceHeartbeat && waitingBytes === 0) socket.send(HEARTBEAT);
    this.#sentSinceHeartbeat = false;
    this.#checkLeaving(waitingBytes);
  }

  /** A peer that never reads would occupy up to `maxQueuedBytes` of our memory for ever. */
  #checkLeaving(waitingBytes: number): void {
    const { clock, deadAfterMs, stuck } = this.#options;
    if (waitingBytes === 0) this.#stuckSince = undefined;
    else this.#stuckSince ??= clock.monotonic();
    if (clock.monotonic() - (this.#stuckSince ?? Infinity) >= deadAfterMs) stuck();
  }

  #judge(): void {
    const { clock, deadAfterMs, silent } = this.#options;
    const leftMs = this.#heardAt + deadAfterMs - clock.monotonic();
    if (leftMs > 0) {
      this.#deadTimer = clock.setTimer(leftMs, () => this.#judge());
      return;
    }
    // Maybe this process was busy: read what the socket holds before calling the peer dead.
    const heardAt = this.#heardAt;
    this.#deadTimer = clock.setTimer(0, () => {
      if (this.#heardAt === heardAt) silent();
      else this.#judge();
    });
  }
}
