/**
 * Keeps the outcomes of a burst with large results on the member that proposed it, until the client
 * acknowledges them.
 *
 * A burst can produce results faster than a link carries them. The server then drops responses, and
 * the client retries. But a session caches only a few megabytes of results (sessions.ts), so the
 * retry would find its result discarded, although nothing has failed. That limit is part of the
 * replicated state, and must stay equal on all members. These copies are not, so they can be larger.
 *
 * Invariant: a kept response is the outcome of a committed entry with that tag, so it is what the
 * session would answer. Losing one is safe: the retry then goes to the log, as any other does.
 * Cost: one lookup per proposal, until a session has a large result.
 */
import type { Clock } from '@ds/clock';
import { DeadlineTimer } from '@ds/internal';
import type { SessionTag } from '../log/entry.ts';
import type { ClientResponse } from './client-protocol.ts';

/** A session has room for its limit of commands if no result is larger than this. */
const SMALL_RESULT_BYTES = 512;
const MAX_BYTES = 256 * 2 ** 20;
/** Approximate memory overhead of one response or session. */
const OVERHEAD_BYTES = 256;
/** Longer than a client waits between two attempts, by default. */
const IDLE_MS = 60_000;

interface KeptSession {
  /** By sequence number, in the order of the log. */
  readonly responses: Map<number, ClientResponse>;
  expiresMs: number;
}

export class UndeliveredResponses {
  readonly #clock: Clock;
  /** Least recently used first. */
  readonly #sessions = new Map<number, KeptSession>();
  readonly #timer: DeadlineTimer;
  #bytes = 0;
  #isClosed = false;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#timer = new DeadlineTimer(clock, (nowMs) => this.#evict(nowMs));
  }

  /** Drops what `tag` acknowledges, and returns the response to an earlier attempt with it. */
  find(tag: SessionTag): ClientResponse | undefined {
    const session = this.#sessions.get(tag.session);
    if (session === undefined) return undefined;
    for (const [sequence, response] of session.responses) {
      if (sequence > tag.acknowledged) break;
      session.responses.delete(sequence);
      this.#bytes -= bytesOf(response);
    }
    if (session.responses.size === 0) this.#drop(tag.session);
    else this.#touch(tag.session, session);
    return session.responses.get(tag.sequence);
  }

  /** Beside a large result it keeps small ones too, because the session discards those with it. */
  keep(tag: SessionTag, response: ClientResponse): void {
    let session = this.#sessions.get(tag.session);
    const isLarge = response.kind === 'result' && response.result.length > SMALL_RESULT_BYTES;
    if (
      this.#isClosed ||
      (session === undefined ? !isLarge : session.responses.has(tag.sequence))
    ) {
      return;
    }
    if (session === undefined) this.#bytes += OVERHEAD_BYTES;
    session ??= { responses: new Map(), expiresMs: 0 };
    session.responses.set(tag.sequence, response);
    this.#bytes += bytesOf(response);
    this.#touch(tag.session, session);
    this.#timer.set(this.#evict(this.#clock.monotonic()));
  }

  close(): void {
    this.#isClosed = true;
    this.#timer.cancel();
    this.#sessions.clear();
  }

  #touch(id: number, session: KeptSession): void {
    session.expiresMs = this.#clock.monotonic() + IDLE_MS;
    this.#sessions.delete(id);
    this.#sessions.set(id, session);
  }

  /** Drops idle sessions, and the oldest responses beyond the limit. Returns the next expiry. */
  #evict(nowMs: number): number {
    for (const [id, session] of this.#sessions) {
      for (const [sequence, response] of session.responses) {
        if (this.#bytes <= MAX_BYTES && nowMs < session.expiresMs) return session.expiresMs;
        session.responses.delete(sequence);
        this.#bytes -= bytesOf(response);
      }
      this.#drop(id);
    }
    return Number.POSITIVE_INFINITY;
  }

  /** The session must have no responses left. */
  #drop(id: number): void {
    this.#sessions.delete(id);
    this.#bytes -= OVERHEAD_BYTES;
  }
}

function bytesOf(response: ClientResponse): number {
  return OVERHEAD_BYTES + (response.kind === 'result' ? response.result.length : 0);
}
