/** The server side of presence: tracks a room's users and broadcasts changes (presence.ts). */

import type { Clock } from '@ds/clock';
import { SharedTimer } from '@ds/internal';
import { BATCH_MS, type Presence, type PresenceMessage } from './presence.ts';

/** Users beyond this number per room are not announced. */
const MAX_PEOPLE = 200;

export class PresenceServer {
  readonly #people: Map<string, Presence> = new Map();
  readonly #changed: Set<string> = new Set();
  readonly #clock: Pick<Clock, 'setTimer'>;
  readonly #members: () => Iterable<string>;
  readonly #send: (to: string, message: PresenceMessage) => void;
  #number = 0;
  #timer: SharedTimer | undefined;

  constructor(
    clock: Pick<Clock, 'setTimer'>,
    members: () => Iterable<string>,
    send: (to: string, message: PresenceMessage) => void,
  ) {
    this.#clock = clock;
    this.#members = members;
    this.#send = send;
  }

  /** Handles a member's heartbeat. `seen` is the number of the last broadcast that it received. */
  here(member: string, presence: Presence, seen: number): void {
    const before = this.#people.get(member);
    if (before !== undefined || this.#people.size < MAX_PEOPLE) {
      this.#people.set(member, presence);
      if (before === undefined || !isSame(before, presence)) this.#change(member);
    }
    if (seen === this.#number) return;
    const people = [...this.#people].map(([id, each]) => ({ id, presence: each }));
    this.#send(member, { kind: 'people', people, number: this.#number, isAll: true });
  }

  gone(member: string): void {
    if (this.#people.delete(member)) this.#change(member);
  }

  close(): void {
    this.#timer?.cancel();
  }

  #change(member: string): void {
    this.#changed.add(member);
    this.#timer =
      this.#timer?.check() ??
      new SharedTimer(this.#clock, BATCH_MS, () => {
        this.#timer = undefined;
        this.#number += 1;
        const people = [...this.#changed].map((id) => {
          return { id, presence: this.#people.get(id) ?? null };
        });
        this.#changed.clear();
        const message = { kind: 'people', people, number: this.#number, isAll: false } as const;
        for (const each of this.#members()) this.#send(each, message);
      });
  }
}

function isSame(a: Presence, b: Presence): boolean {
  const names = Object.keys(a);
  return names.length === Object.keys(b).length && names.every((name) => a[name] === b[name]);
}
