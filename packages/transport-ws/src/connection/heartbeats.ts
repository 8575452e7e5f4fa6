/** Sends heartbeats on an idle connection, and detects a silent peer and a slow consumer. */
import type { Clock, Timer } from '@ds/clock';
import type { FrameSocket } from './frame-socket.ts';

export interface HeartbeatOptions {
  readonly socket: FrameSocket;
  readonly clock: Clock;
  readonly heartbeatIntervalMs: number;
  readonly deadAfterMs: number;
  /** Called when nothing has been received for `deadAfterMs`. */
  readonly silent: () => void;
  /** Called when data is queued but none has been written for `deadAfterMs`. */
  readonly stuck: () => void;
}

export class Heartbeats {
  readonly #options: HeartbeatOptions;
  readonly #sendHeartbeat: () => void;
  #heartbeatTimer: Timer;
  #heartbeatAt: number;
  #deadTimer: Timer;
  #receivedAt: number;
  #sentSinceHeartbeat = false;
  /** When unsent data was first observed since the last completed write. */
  #stuckSince: number | undefined;

  constructor(options: HeartbeatOptions, sendHeartbeat: () => void) {
    this.#sendHeartbeat = sendHeartbeat;
    this.#options = options;
    const { clock, heartbeatIntervalMs, deadAfterMs } = options;
    this.#receivedAt = clock.monotonic();
    this.#heartbeatAt = this.#receivedAt + heartbeatIntervalMs;
    this.#heartbeatTimer = clock.setTimer(heartbeatIntervalMs, () => this.#heartbeat());
    this.#deadTimer = clock.setTimer(deadAfterMs, () => this.#checkLiveness());
  }

  /** A frame has been passed to the socket. */
  sent(): void {
    this.#sentSinceHeartbeat = true;
  }

  /** The socket has completed a write. */
  written(): void {
    this.#stuckSince = undefined;
  }

  /** Part of a frame has arrived. */
  heard(): void {
    this.#receivedAt = this.#options.clock.monotonic();
  }

  /** A whole frame has arrived. */
  received(): void {
    this.heard();
    // Background tabs have throttled timers but receive input promptly, so send overdue heartbeats.
    if (this.#receivedAt >= this.#heartbeatAt) this.#heartbeat();
  }

  stop(): void {
    this.#heartbeatTimer.cancel();
    this.#deadTimer.cancel();
  }

  #heartbeat(): void {
    const { clock, heartbeatIntervalMs, socket } = this.#options;
    this.#heartbeatTimer.cancel();
    this.#heartbeatAt = clock.monotonic() + heartbeatIntervalMs;
    this.#heartbeatTimer = clock.setTimer(heartbeatIntervalMs, () => this.#heartbeat());
    // Sampled before the heartbeat is sent, because a TLS socket still buffers it after `send`.
    const waitingBytes = socket.bufferedBytes;
    // No heartbeat is needed while data is being written, which also proves liveness.
    if (!this.#sentSinceHeartbeat && waitingBytes === 0) this.#sendHeartbeat();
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
    // The silence may be our own fault: if this process's event loop was blocked, the peer's frames
    // are still unread. Let pending input be read before declaring the peer dead.
    const heardAt = this.#receivedAt;
    this.#deadTimer = clock.setTimer(0, () => {
      if (this.#receivedAt === heardAt) silent();
      else this.#checkLiveness();
    });
  }
}
