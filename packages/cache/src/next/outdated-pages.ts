/**
 * Records which prerendered pages must no longer be served.
 *
 * A build's files outlast every entry of the cache, so an old page would return when the ordinary
 * record of its revalidation expires. The tags of prerendered pages therefore have a lasting record
 * too, under a durable key, which survives a restart of Redis.
 *
 * Redis may still miss or lose a record, so each server also remembers what it has seen, and writes
 * that back. It does not wait for a request, because the page's visitors may all go to other servers.
 */
import { systemClock } from '@ds/clock';
import { DURABLE } from '../redis/entry.ts';
import { type HandlerCache, readTimeMs } from './handler-cache.ts';

/** Every value of a `TieredCache` needs a TTL. */
const LASTING_MS = 10 * 365 * 86_400_000;
const RESTORE_DELAY_MS = 1_000;

export class OutdatedPages {
  readonly #cache: HandlerCache;
  /** For each tag, the time up to which builds have outdated pages with it. */
  readonly #known = new Map<string, number>();
  #isRestoreScheduled = false;

  constructor(cache: HandlerCache) {
    this.#cache = cache;
    cache.onReset(() => this.#scheduleRestore());
  }

  /** Like {@link record}, but only in this server's memory. Returns the latest known time. */
  remember(tag: string, atMs: number): number {
    const latestMs = Math.max(atMs, this.#known.get(tag) ?? 0);
    if (latestMs > 0) this.#known.set(tag, latestMs);
    return latestMs;
  }

  /**
   * Outdates the pages with `tag` in the builds up to `atMs`, and returns the latest such time that
   * any server has recorded. A write that Redis misses is repeated until it succeeds.
   */
  async record(tag: string, atMs: number): Promise<number> {
    const key = `next1:built-tag:${tag}`;
    // A record that was stored under the ordinary key counts too, and is made durable here.
    const keys = [DURABLE + key, key];
    const times = await Promise.all(keys.map((key) => readTimeMs(this.#cache, key)));
    const latestMs = this.remember(tag, Math.max(atMs, ...times));

    try {
      if (latestMs > times[0]!) await this.#cache.setMax(DURABLE + key, latestMs, LASTING_MS);
    } catch (error) {
      if (Object(error).code !== 'CACHE_TIER_AWAY') throw error;
      this.#scheduleRestore();
    }
    return latestMs;
  }

  #scheduleRestore(): void {
    if (this.#isRestoreScheduled || this.#known.size === 0) return;
    this.#isRestoreScheduled = true;
    systemClock.setTimer(RESTORE_DELAY_MS, () => void this.#restore());
  }

  async #restore(): Promise<void> {
    this.#isRestoreScheduled = false;
    try {
      for (const tag of this.#known.keys()) {
        await this.record(tag, 0);
        if (this.#isRestoreScheduled) return;
      }
    } catch (error) {
      if (Object(error).code === 'CACHE_CLOSED') return;
      console.warn('@ds/cache: could not record which prerendered pages are outdated', error);
    }
  }
}
