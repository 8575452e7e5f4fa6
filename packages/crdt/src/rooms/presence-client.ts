/** The client side of presence: publishes the local user and tracks the others (presence.ts). */
import type { Clock, Timer } from '@ds/clock';
import {
  BATCH_MS,
  isPresence,
  type Other,
  type Presence,
  type PresenceMessage,
} from './presence.ts';

export interface PresenceClientOptions {
  /** The name of this client's connection. */
  readonly self: string;
  readonly clock: Pick<Clock, 'setTimer'>;
  /** The interval at which the local presence is resent. */
  readonly heartbeatIntervalMs: number;
  readonly send: (message: PresenceMessage) => void;
  readonly changed: () => void;
}

export class PresenceClient<P extends Presence> {
  readonly #self: string;
  readonly #clock: Pick<Clock, 'setTimer'>;
  readonly #heartbeatIntervalMs: number;
  readonly #send: (message: PresenceMessage) => void;
  readonly #changed: () => void;
  /** Replaces fields that a remote user omitted, or sent with the wrong type. */
  readonly #defaults: P;
  #own: Presence;
  readonly #people: Map<string, Presence> = new Map();
  #others: readonly Other<P>[] = [];
  #seen = -1;
  #timer: Timer | undefined;
  #isSoon = false;

  constructor(defaults: P, options: PresenceClientOptions) {
    this.#defaults = defaults;
    this.#own = defaults;
    this.#self = options.self;
    this.#clock = options.clock;
    this.#heartbeatIntervalMs = options.heartbeatIntervalMs;
    this.#send = options.send;
    this.#changed = options.changed;
  }

  get others(): readonly Other<P>[] {
    return this.#others;
  }

  /** Merges fields into the local presence and schedules sending it. */
  update(presence: Presence): void {
    const own = { ...this.#own, ...presence };
    // The server would drop an oversized presence, and others would keep seeing the previous one.
    if (!isPresence(own)) throw new TypeError('setPresence: all fields together are too long');
    this.#own = own;
    this.#sendWithin(BATCH_MS);
  }

  /** Starts publishing after a connection or reconnection. */
  begin(): void {
    this.#seen = -1;
    this.#sendNow();
  }

  /** Stops publishing and clears the remote users after a disconnection. */
  end(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#people.clear();
    this.#publish();
  }

  receive({ people, number, isAll }: PresenceMessage & { readonly kind: 'people' }): void {
    if (!isAll && number <= this.#seen) return;
    if (!isAll && number > this.#seen + 1) {
      // A message was lost. Reporting the last number seen makes the server send the full list.
      this.#sendWithin(BATCH_MS);
      return;
    }
    if (isAll) this.#people.clear();
    this.#seen = number;
    for (const { id, presence } of people) {
      if (presence === null) this.#people.delete(id);
      else if (id !== this.#self) this.#people.set(id, presence);
    }
    this.#publish();
  }

  #sendWithin(ms: number): void {
    if (this.#isSoon) return;
    this.#isSoon = ms < this.#heartbeatIntervalMs;
    this.#timer?.cancel();
    this.#timer = this.#clock.setTimer(ms, () => this.#sendNow());
  }

  #sendNow(): void {
    this.#isSoon = false;
    // A name that was cut in the middle of an emoji has a lone surrogate, which transports reject.
    const fields = Object.entries(this.#own).map(([name, field]) => [
      name,
      typeof field === 'string' ? field.toWellFormed() : field,
    ]);
    this.#send({ kind: 'here', presence: Object.fromEntries(fields), seen: this.#seen });
    this.#sendWithin(this.#heartbeatIntervalMs);
  }

  #publish(): void {
    if (this.#people.size === 0 && this.#others.length === 0) return;
    this.#others = [...this.#people].map(([id, presence]) => {
      const fields = Object.entries(this.#defaults).map(([name, usual]) => {
        const told = Object.hasOwn(presence, name) ? presence[name] : undefined;
        return [name, typeof told === typeof usual ? told : usual];
      });
      return { ...Object.fromEntries(fields), id } as Other<P>;
    });
    this.#changed();
  }
}
