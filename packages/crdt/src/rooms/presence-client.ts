/** Who else is in a room, as a page shows it, and what it tells of its own user (presence.ts). */
import type { Clock, Timer } from '@ds/clock';
import {
  BATCH_MS,
  isPresence,
  type Other,
  type Presence,
  type PresenceMessage,
} from './presence.ts';

export interface PresenceClientOptions {
  /** The name of this page's connection. */
  readonly self: string;
  readonly clock: Pick<Clock, 'setTimer'>;
  /** How often to say that one is still here. */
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
  /** What each field is when somebody has none, or another kind of value. */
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

  /** Changes what the others see of this page's user. */
  update(presence: Presence): void {
    const own = { ...this.#own, ...presence };
    // The server would not hear it, and the others would see for ever what was told before.
    if (!isPresence(own)) throw new TypeError('setPresence: all fields together are too long');
    this.#own = own;
    this.#sendWithin(BATCH_MS);
  }

  /** The server is there, perhaps anew. */
  begin(): void {
    this.#seen = -1;
    this.#sendNow();
  }

  /** The server is not there any more, and so nobody else. */
  end(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#people.clear();
    this.#publish();
  }

  receive({ people, number, isAll }: PresenceMessage & { readonly kind: 'people' }): void {
    const isLate = isAll ? number < this.#seen : number <= this.#seen;
    if (isLate) return;
    if (!isAll && number > this.#seen + 1) {
      // Something was lost: the server hears that, and tells everything.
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
    this.#send({ kind: 'here', presence: this.#own, seen: this.#seen });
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
