/**
 * A client's connection to one node: dials, sends the token, and reconnects with backoff.
 *
 * Invariants: at most one socket at a time; `up` and `down` events alternate; `close` leaves no
 * timer behind.
 */
import type { Timer } from '@ds/clock';
import type { Backoff } from '@ds/resilience';
import type { NodeId, SendResult } from '@ds/transport';
import {
  readChallenge,
  readWelcome,
  writeHello,
  writeToken,
} from '../authentication/client-handshake.ts';
import { ProtocolError, type RefusalReason } from '../connection/close-reason.ts';
import {
  type ConnectionErrors,
  type Ending,
  notConnected,
} from '../connection/connection-errors.ts';
import { Session } from '../connection/session.ts';
import type { ResolvedBrowserOptions } from './browser-options.ts';
import { defer } from './browser-socket.ts';
import { type Carrier, CarrierChoice } from './carrier-fallback.ts';

/** Diagnostic state of the connection to one node. */
export interface NodeLink {
  /** `waiting` means disconnected, with a redial scheduled. */
  readonly state: 'up' | 'connecting' | 'waiting';
  /** What carries the connection. Present while it is up. */
  readonly carrier?: Carrier;
  /** Failed dials since the last stable connection. */
  readonly failures: number;
  /** Why the last attempt failed, or the last connection ended. */
  readonly problem: string | undefined;
}

export interface NodeEvents {
  up(): void;
  down(): void;
  deliver(channel: string, plain: unknown): void;
  drained(): void;
  refused(reason: RefusalReason): void;
  /** Called when the `token` function throws. */
  failed(error: unknown): void;
}

export class OutboundClient {
  readonly #node: NodeId;
  readonly url: string;
  readonly #instance: Uint8Array;
  readonly #options: ResolvedBrowserOptions;
  readonly #events: NodeEvents;
  readonly #backoff: Backoff;
  readonly #carriers: CarrierChoice;
  readonly #problems: ConnectionErrors;
  #session: Session | undefined;
  #redial: Timer | undefined;
  /** Whether the node has sent anything over the current socket. */
  #isAnswered = false;
  #isUp = false;
  #upSinceMs = 0;
  #ending: Ending | undefined;
  #closed = false;
  #gone: () => void = () => {};

  constructor(
    { node, url, instance }: { node: NodeId; url: string; instance: Uint8Array },
    options: ResolvedBrowserOptions,
    events: NodeEvents,
    problems: ConnectionErrors,
  ) {
    this.#problems = problems;
    this.#node = node;
    this.url = url;
    this.#instance = instance;
    this.#options = options;
    this.#events = events;
    this.#backoff = options.newBackoff();
    this.#carriers = new CarrierChoice(url, options, () => this.dial());
  }

  get isUp(): boolean {
    return this.#isUp;
  }

  link(): NodeLink {
    return {
      state: this.#isUp ? 'up' : this.#session ? 'connecting' : 'waiting',
      ...(this.#isUp && { carrier: this.#carriers.current }),
      failures: this.#backoff.attempt,
      problem: this.#ending?.problem,
    };
  }

  /** Returns the reason for being disconnected, or undefined if connected. */
  problem(): Error | undefined {
    return this.#isUp ? undefined : notConnected(this.#node, this.url, this.#ending);
  }

  submit(channel: string, message: unknown, bytes: number): SendResult {
    return this.#isUp && this.#session
      ? this.#session.submit(channel, message, bytes)
      : 'unreachable';
  }

  /** Dials immediately, unless already connected or connecting. */
  dial(): void {
    if (this.#closed || this.#session) return;
    this.#redial?.cancel();
    this.#redial = undefined;
    const { self } = this.#options;
    const socket = this.#carriers.dial();
    this.#isAnswered = false;
    const leaving = new AbortController();
    let onFrame = (challenge: Uint8Array): void => {
      this.#isAnswered = true;
      this.#carriers.settle();
      readChallenge(challenge, this.#node);
      onFrame = unexpectedFrame;
      void this.#sendToken(session, leaving.signal).then((shown) => {
        if (shown) onFrame = (welcome) => this.#welcomed(session, welcome);
      });
    };
    const session: Session = new Session(
      socket,
      { ...this.#options, defer },
      {
        opened: () => session.send(writeHello(self, this.#instance)),
        handshake: (frame) => onFrame(frame),
        deliver: (channel, plain) => this.#events.deliver(channel, plain),
        drained: () => this.#events.drained(),
        ended: (ending) => {
          leaving.abort(new Error(ending.problem));
          this.#lost(ending);
        },
        gone: () => this.#gone(),
        refused: (reason) => this.#events.refused(reason),
      },
    );
    this.#session = session;
  }

  /** Resolves when the socket has closed, within one second if the node does not respond. */
  close(): Promise<void> {
    this.#closed = true;
    this.#redial?.cancel();
    this.#carriers.settle();
    const session = this.#session;
    if (session === undefined) return Promise.resolve();
    return new Promise((resolve) => {
      this.#gone = resolve;
      session.close('the client closed');
    });
  }

  async #sendToken(session: Session, signal: AbortSignal): Promise<boolean> {
    try {
      const token = await this.#options.token(signal);
      if (signal.aborted) return false;
      session.send(writeToken(token));
      return true;
    } catch (error) {
      if (signal.aborted) return false;
      this.#events.failed(error);
      session.close('there is no token');
      return false;
    }
  }

  #welcomed(session: Session, frame: Uint8Array): void {
    readWelcome(frame);
    session.authenticated();
    session.up();
    this.#isUp = true;
    this.#upSinceMs = this.#options.clock.monotonic();
    this.#ending = undefined;
    this.#events.up();
  }

  /**
   * Reports a failed dial to the code that chooses between WebSockets and the HTTP fallbacks.
   * Returns true if that code has switched to another carrier, which should be dialled next.
   */
  #isCarrierBlocked({ reason }: Ending): boolean {
    const hasTimedOut = reason === 'handshake-timeout';
    const isRejected = reason !== undefined && !hasTimedOut && reason !== 'not-a-websocket';
    if (!this.#closed && !this.#isAnswered && !isRejected)
      return this.#carriers.failed(hasTimedOut);
    this.#carriers.settle();
    return false;
  }

  #lost(ending: Ending): void {
    const wasUp = this.#isUp;
    const { clock, deadAfterMs } = this.#options;
    this.#session = undefined;
    this.#isUp = false;
    this.#ending = ending;
    if (this.#isCarrierBlocked(ending)) {
      this.#redial = clock.setTimer(0, () => this.dial());
      return;
    }
    // Only a connection that lasted `deadAfterMs` resets the backoff, so flapping still backs off.
    if (wasUp && clock.monotonic() - this.#upSinceMs >= deadAfterMs) {
      this.#backoff.reset();
      this.#problems.reset(this.#node);
    }
    if (!this.#closed) {
      this.#problems.failed(this.#node, this.url, ending, this.#backoff.attempt + 1);
    }
    if (wasUp) this.#events.down();
    if (this.#closed || this.#session) return;
    this.#redial = clock.setTimer(this.#backoff.nextMs(), () => this.dial());
  }
}

function unexpectedFrame(): never {
  throw new ProtocolError('bad-hello', 'received a frame before the token was sent');
}
