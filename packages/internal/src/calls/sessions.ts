/**
 * At-most-once delivery on a network that duplicates and reorders messages.
 *
 * A caller's handshake opens a session and receives its token. Each call carries the token and a
 * sequence number, and the session admits each number once. Tokens count up from a random number,
 * so a call from before a restart or a new handshake finds no session.
 *
 * Invariant: no pair of token and sequence number is admitted twice.
 * Cost: O(1) per call, and 8 KiB per session that has received one.
 */
import { ReplayWindow } from '../collections/replay-window.ts';

export interface Session {
  /** Chosen by the caller, so that a repeated handshake finds the same session. */
  readonly nonce: number | string;
  readonly token: number;
  readonly window: ReplayWindow;
}

/** The current session of each caller. */
export class Sessions extends Map<string, Session> {
  #lastToken: number;

  constructor(random: () => number) {
    super();
    this.#lastToken = Math.floor(random() * 2 ** 48);
  }

  /** Answers a handshake. A new nonce ends the caller's earlier session. */
  open(caller: string, nonce: Session['nonce']): Session {
    const known = this.get(caller);
    if (known?.nonce === nonce) return known;
    const session = { nonce, token: ++this.#lastToken, window: new ReplayWindow() };
    this.set(caller, session);
    return session;
  }

  find(caller: string, token: number): Session | undefined {
    const session = this.get(caller);
    return session?.token === token ? session : undefined;
  }
}
