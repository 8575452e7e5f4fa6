/**
 * Whether a run's core has all of its history, to which other workers may append.
 *
 * An append of events expects the history's version, so its success proves that the core was
 * complete. A message goes only to the inbox and proves nothing. That is harmless for the owner, which
 * is notified of the appends of others. Any other process must read the history before it answers the
 * next request, or it could accept a signal for a saga that has ended.
 *
 *     current ── a message to another worker's saga ──▶ unverified
 *     any state ── a notification ──▶ stale
 *     any state ── a read begins ──▶ current
 */
export class Freshness {
  #state: 'current' | 'unverified' | 'stale' = 'current';

  /** Whether the history must be read before the next decision. */
  mustReload(hasPendingEvents: boolean): boolean {
    return this.#state === 'stale' || (this.#state === 'unverified' && hasPendingEvents);
  }

  /** Another worker has appended to the history. */
  invalidate(): void {
    this.#state = 'stale';
  }

  /** Called before the read, so that a notification that arrives during it causes another read. */
  readBegins(): void {
    this.#state = 'current';
  }

  /** An append is durable. A notification that arrived meanwhile may be for a later one, and stands. */
  appended(hadEvents: boolean, isOwner: boolean): void {
    if (this.#state !== 'stale') this.#state = hadEvents || isOwner ? 'current' : 'unverified';
  }
}
