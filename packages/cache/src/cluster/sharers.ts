/**
 * The owner's record of which nodes may hold a copy of each key.
 *
 * Invariants: every node that may serve a key under a live session is recorded, and there are at
 * most `maxKeys` keys. When the table is full, `add` fails and the directory recalls the least
 * recently requested keys.
 */
import type { NodeId } from '@ds/transport';

/** A renewable lease that lets one node serve the copies granted by this owner. */
export interface Session {
  readonly id: number;
  readonly node: NodeId;
  /** The node's incarnation id, which changes on restart. */
  readonly life: number;
  /** That of the view under which it started. */
  readonly epoch: number;
  /** Whether the node has been told to end its lease. */
  isRevoked: boolean;
  untilMs: number;
  /** Whether the node has left a recall unanswered. */
  isSilent: boolean;
}

export class SharerSet {
  readonly #maxKeys: number;
  /** For each key, its sessions and the logical time of each one's latest request. */
  readonly #keys = new Map<string, Map<Session, number>>();
  #asks = 0;

  constructor(maxKeys: number) {
    this.#maxKeys = maxKeys;
  }

  get size(): number {
    return this.#keys.size;
  }

  /** The current logical time, which every request advances. */
  get moment(): number {
    return this.#asks;
  }

  /** Records that `session` may hold `key`. Returns false if the table is full. */
  add(key: string, session: Session): boolean {
    const sessions = this.#keys.get(key) ?? new Map<Session, number>();
    if (sessions.size === 0 && this.#keys.size >= this.#maxKeys) return false;
    this.#asks += 1;
    sessions.set(session, this.#asks);
    // Reinsert the key, so that the map stays in LRU order.
    this.#keys.delete(key);
    this.#keys.set(key, sessions);
    return true;
  }

  of(key: string): Iterable<Session> {
    return this.#keys.get(key)?.keys() ?? [];
  }

  /** The least recently requested keys. */
  *oldestKeys(count: number): Generator<string, void, undefined> {
    let left = count;
    for (const key of this.#keys.keys()) {
      if (left === 0) return;
      left -= 1;
      yield key;
    }
  }

  /**
   * Removes `session` from the sharers of `key`, unless it requested the key again after `moment`.
   */
  remove(key: string, session: Session, moment: number): void {
    const sessions = this.#keys.get(key);
    if (sessions === undefined || (sessions.get(session) ?? 0) > moment) return;
    sessions.delete(session);
    if (sessions.size === 0) this.#keys.delete(key);
  }
}
