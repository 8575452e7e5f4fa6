/**
 * The keys whose last write the server has not taken. `whenUnavailable` answers for them, also in
 * `peek`.
 *
 * A full or read-only server still answers reads, but from counts that lack the rejected writes. A
 * login that calls `peek`, and `penalize` after a wrong password, would check every password. The
 * success of another key proves nothing: it may be on another shard, or may need no new space.
 *
 * Such a login writes nothing while its `peek` fails, so the key would never be removed. The `peek`
 * of a key that is here is therefore sent as a *trial write*, which stores the key's state unchanged.
 * It fails for as long as a penalty would, and its success removes the key.
 */
import type { Clock } from '@ds/clock';
import { Blocklist } from './blocklist.ts';
import { isOutage, type Update } from './fallback.ts';

/** Beyond this, one of the oldest keys is dropped, and can pass `peek` until its next write fails. */
const MAX_KEYS = 100_000;
/** Lets the keys of one outage make room for those of a later one. */
const KEPT_MS = 30 * 86_400_000;

export class UnwrittenKeys {
  readonly #keys = new Blocklist(MAX_KEYS);
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  has(key: string): boolean {
    return this.#keys.left(key, this.#clock.monotonic()) > 0;
  }

  /** Records that a write has failed, whether it was rejected, timed out or was held back. */
  add(key: string): void {
    this.#keys.block(key, this.#clock.monotonic(), KEPT_MS);
  }

  /** Records that the server has stored the key's state. */
  delete(key: string): void {
    this.#keys.unblock(key);
  }

  /** Records the outcome of an update, and settles as `sending` does. */
  async follow({ operation, key, amount }: Update, sending: Promise<unknown>): Promise<void> {
    try {
      await sending;
    } catch (error) {
      if (isOutage(error)) this.add(key);
      throw error;
    }
    // A full server accepts an update that only deletes. After a reset, nothing is missing anyway.
    if (operation === 'reset' || (operation !== 'refund' && amount > 0)) this.delete(key);
  }
}
