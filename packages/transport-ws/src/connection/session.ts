/**
 * Lifecycle of one socket on either side of a connection: handshake, traffic, close. The owner
 * supplies the handshake: peer-connection.ts between nodes, inbound-client.ts and
 * outbound-client.ts between a client and a node.
 *
 * Invariants: no frame is decoded as messages before {@link Session.up}. The owner's `ended`
 * callback is called once, and before its `gone` callback. A rejection is counted once.
 */
import type { Timer } from '@ds/clock';
import type { SendResult } from '@ds/transport';
import { CLOSE_CODES, ProtocolError, type RefusalReason } from './close-reason.ts';
import { type Ending, reasonIn } from './connection-errors.ts';
import type { FrameSocket } from './frame-socket.ts';
import { Link, type LinkOptions } from './link.ts';

const GOING_AWAY = 1001;

type LinkSettings = Omit<LinkOptions, 'socket' | 'deliver' | 'drained' | 'silent' | 'stuck'>;

export interface SessionOptions extends LinkSettings {
  /** Timeout from construction until {@link Session.up}. */
  readonly handshakeTimeoutMs: number;
}

export interface SessionEvents {
  /** An outbound socket is open and the handshake may begin. */
  opened?(): void;
  /** Handles a handshake frame. May throw a {@link ProtocolError}. */
  handshake(frame: Uint8Array): void;
  deliver(channel: string, plain: unknown): void;
  drained(): void;
  ended(ending: Ending): void;
  /** The socket is closed. */
  gone(): void;
  refused(reason: RefusalReason): void;
}

export class Session {
  readonly #socket: FrameSocket;
  readonly #options: SessionOptions;
  readonly #events: SessionEvents;
  readonly #timer: Timer;
  #state: 'handshake' | 'up' | 'ended' = 'handshake';
  #link: Link | undefined;

  constructor(socket: FrameSocket, options: SessionOptions, events: SessionEvents) {
    this.#socket = socket;
    this.#options = options;
    this.#events = events;
    const { clock, handshakeTimeoutMs } = options;
    this.#timer = clock.setTimer(handshakeTimeoutMs, () =>
      this.refuse('handshake-timeout', `no handshake within ${handshakeTimeoutMs} ms`),
    );
    socket.listen({
      opened: () => {
        if (this.#state === 'handshake') events.opened?.();
      },
      heard: () => this.#link?.heard(),
      frame: (frame) => this.#receive(frame),
      closed: ({ problem, refusal }) => {
        if (refusal !== undefined && this.#state !== 'ended') events.refused(refusal);
        this.#end(problem, refusal ?? reasonIn(problem));
        events.gone();
      },
    });
  }

  get state(): 'handshake' | 'up' | 'ended' {
    return this.#state;
  }

  /** Sends a handshake frame. */
  send(frame: Uint8Array): void {
    this.#socket.send(frame);
  }

  /** Lifts the limits on unauthenticated connections. */
  authenticated(): void {
    this.#socket.authenticated();
  }

  /** Completes the handshake. Later frames carry messages. */
  up(): void {
    this.#timer.cancel();
    this.#state = 'up';
    const { deliver, drained } = this.#events;
    const { deadAfterMs } = this.#options;
    this.#link = new Link({
      ...this.#options,
      socket: this.#socket,
      deliver,
      drained,
      silent: () => this.destroy(`silent for ${deadAfterMs} ms`),
      stuck: () => this.refuse('too-slow', `peer read nothing for ${deadAfterMs} ms`),
    });
  }

  submit(channel: string, message: unknown, bytes: number): SendResult {
    return this.#link?.submit(channel, message, bytes) ?? 'unreachable';
  }

  flush(): void {
    this.#link?.flush();
  }

  /** Counts `reason` and closes the connection with its close code. */
  refuse(reason: RefusalReason, problem: string): void {
    if (this.#state === 'ended') return;
    this.#events.refused(reason);
    this.#socket.close(CLOSE_CODES[reason], reason);
    this.#end(problem, reason);
  }

  /** Flushes queued messages, then closes gracefully. */
  close(problem: string): void {
    if (this.#state === 'ended') return;
    this.#link?.stop();
    this.#socket.close(GOING_AWAY, problem);
    this.#end(problem);
  }

  /** Terminates the connection immediately. */
  destroy(problem: string): void {
    this.#end(problem);
    this.#socket.destroy();
  }

  #receive(frame: Uint8Array): void {
    if (this.#state === 'ended') return;
    try {
      if (this.#link) this.#link.receive(frame);
      else this.#events.handshake(frame);
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      this.refuse(error.reason, error.message);
    }
  }

  #end(problem: string, reason?: RefusalReason): void {
    if (this.#state === 'ended') return;
    this.#state = 'ended';
    this.#timer.cancel();
    this.#link?.stop();
    this.#events.ended({ problem, reason });
  }
}
