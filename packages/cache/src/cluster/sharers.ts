/**
 * Which nodes may hold a copy of which key: what an owner has to remember of all it has granted.
 *
 * Invariants: a node that may serve a key under a living session is known here; there are never
 * more than `maxKeys` keys. Whoever finds no room is told so, and the key that was asked for
 * longest ago is to be recalled, which makes room.
 */
import type { NodeId } from '@ds/transport';

/** One node's right to serve what this owner grants it, for as long as it is renewed. */
export interface Session {
  readonly id: number;
  readonly node: NodeId;
  /** Of the node: it gets another one when it starts again. */
  readonly life: number;
  untilMs: number;
  /** It has not answered a recall. */
  isSilent: boolean;
}

export class Holders {
  readonly #maxKeys: number;
  /** By key: each session, and when it last asked, as a number that grows. */
  readonly #keys = new Map<string, Map<Session, number>>();
  #asks = 0;

  constructor(maxKeys: number) {
    this.#maxKeys = maxKeys;
  }

  get size(): number {
    return this.#keys.size;
  }

  /** A moment between two asks. */
  get moment(): number {
    return this.#asks;
  }

  /** Notes that `session` may hold `key`. Returns whether there was room. */
  add(key: string, session: Session): boolean {
    const sessions = this.#keys.get(key) ?? new Map<Session, number>();
    if (sessions.size === 0 && this.#keys.size >= this.#maxKeys) return false;
    this.#asks += 1;
    sessions.set(session, this.#asks);
    // To the end: the first key is the one that was asked for longest ago.
    this.#keys.delete(key);
    this.#keys.set(key, sessions);
    return true;
  }

  of(key: string): Iterable<Session> {
    return this.#keys.get(key)?.keys() ?? [];
  }

  /** The keys that were asked for longest ago. */
  *oldestKeys(count: number): Generator<string, void, undefined> {
    let left = count;
    for (const key of this.#keys.keys()) {
      if (left === 0) return;
      left -= 1;
      yield key;
    }
  }

  /** `session` holds `key` no longer, unless it has asked again since `moment`. */
  remove(key: string, session: Session, moment: number): void {
    const sessions = this.#keys.get(key);
    if (sessions === undefined || (sessions.get(session) ?? 0) > moment) return;
    sessions.delete(session);
    if (sessions.size === 0) this.#keys.delete(key);
  }
}
