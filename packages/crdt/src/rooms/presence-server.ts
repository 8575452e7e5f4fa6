/** The server side of presence: tracks a room's users and broadcasts changes (presence.ts). */

import type { Clock } from '@ds/clock';
import { SharedTimer } from '@ds/internal';
import { BATCH_MS, type Presence, type PresenceMessage } from './presence.ts';

/** Users beyond this number per room are not announced. */
const MAX_PEOPLE = 200;

export class PresenceServer {
  readonly #people: Map<string, Presence> = new Map();
  #changed: Set<string> | undefined;
  readonly #clock: Pick<Clock, 'setTimer'>;
  readonly #members: () => Iterable<string>;
  readonly #send: (to: string, message: PresenceMessage) => void;
  readonly #publish: (people: ReadonlyMap<string, Presence>) => void;
  /** The users on other servers. A local user of the same name takes precedence. */
  #remote: ReadonlyMap<string, Presence> = new Map();
  /** The number of the latest broadcast. It begins at random; see presence.ts. */
  #number: number;
  #timer: SharedTimer | undefined;

  /** @param publish receives this server's own users whenever they change */
  constructor(
    { clock, random }: { readonly clock: Pick<Clock, 'setTimer'>; readonly random: () => number },
    members: () => Iterable<string>,
    send: (to: string, message: PresenceMessage) => void,
    publish: (people: ReadonlyMap<string, Presence>) => void,
  ) {
    this.#publish = publish;
    this.#clock = clock;
    this.#members = members;
    this.#send = send;
    this.#number = Math.floor(random() * 2 ** 30);
  }

  /** Handles a member's heartbeat. `seen` is the number of the last broadcast that it received. */
  here(member: string, presence: Presence, seen: number): void {
    const before = this.#people.get(member);
    const isAnnounced = before !== undefined || this.#remote.has(member);
    if (isAnnounced || this.#people.size + this.#remote.size < MAX_PEOPLE) {
      this.#people.set(member, presence);
      if (before === undefined || !isSame(before, presence)) this.#changeOwn(member);
    }

    const isNew = before === undefined && this.#people.has(member);
    if (seen === this.#number && !isNew) return;
    const all = new Map([...this.#remote, ...this.#people]);
    const people = [...all].map(([id, each]) => ({ id, presence: each }));
    this.#send(member, { kind: 'people', people, number: this.#number, isAll: true });
  }

  gone(member: string): void {
    if (this.#people.delete(member)) this.#changeOwn(member);
  }

  /** Replaces the users on other servers. Those who are announced already keep their places. */
  setRemote(people: ReadonlyMap<string, Presence>): void {
    const before = this.#remote;
    const known = [...people].filter(([id]) => before.has(id));
    const added = [...people].filter(([id]) => !before.has(id));
    const free = Math.max(0, MAX_PEOPLE - this.#people.size - known.length);
    this.#remote = new Map([...known, ...added.slice(0, free)]);
    for (const id of before.keys()) if (!this.#remote.has(id)) this.#change(id);
    for (const [id, presence] of this.#remote) {
      const old = before.get(id);
      if (old === undefined || !isSame(old, presence)) this.#change(id);
    }
  }

  close(): void {
    this.#timer?.cancel();
    this.#publish(new Map());
  }

  #changeOwn(member: string): void {
    this.#change(member);
    this.#publish(this.#people);
  }

  #change(member: string): void {
    const changed = (this.#changed ??= new Set());
    changed.add(member);
    this.#timer =
      this.#timer?.check() ??
      new SharedTimer(this.#clock, BATCH_MS, () => {
        this.#timer = undefined;
        this.#number += 1;
        const people = [...changed].map((id) => {
          return { id, presence: this.#people.get(id) ?? this.#remote.get(id) ?? null };
        });
        this.#changed = undefined;
        const message = { kind: 'people', people, number: this.#number, isAll: false } as const;
        for (const each of this.#members()) this.#send(each, message);
      });
  }
}

function isSame(a: Presence, b: Presence): boolean {
  const names = Object.keys(a);
  return names.length === Object.keys(b).length && names.every((name) => a[name] === b[name]);
}
