/**
 * Keeps a scan of a snapshot from crowding out the writers of its store.
 *
 * A snapshot holds no lock, but its reader competes for the event loops of the members and of its
 * own process. A page takes a long turn on each, and a transaction needs several round trips. If
 * pages followed each other without a pause, each of those round trips would wait for a page.
 *
 * So while the store is being written, a large page is followed by a rest that is a multiple of the
 * time that the page took. The time that the caller spends between two pages counts as rest.
 * Otherwise the rest is one turn of the event loop, because a replica in the same process answers
 * in microtasks, and no writer could start.
 */
import { type Clock, sleep } from '@ds/clock';
import type { Entry } from '@ds/kv';

/** Leaves three quarters of the time to the writers. */
const REST_FACTOR = 3;
/** A page that took much longer than this has waited for the network, and not for a CPU. */
const MAX_REST_MS = 250;
/** The store counts as idle once no write has been seen for this long. */
const IDLE_AFTER_MS = 1_000;
/** A page below both sizes costs about as much as any other call, and needs no rest. */
const LARGE_PAGE_ENTRIES = 250;
const LARGE_PAGE_BYTES = 2 ** 18;

export class ScanThrottle {
  readonly #clock: Clock;
  /** By shard: the applied log index in its latest reply. */
  readonly #positions: number[] = [];
  #writtenAtMs = Number.NEGATIVE_INFINITY;
  /** Shared by concurrent scans. Undefined if no rest is due. */
  #restEndsAtMs: number | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Records how far a shard has applied its log. A change shows that it is being written. */
  observe(shard: number, position: number): void {
    if (position !== (this.#positions[shard] ?? position)) {
      this.#writtenAtMs = this.#clock.monotonic();
    }
    this.#positions[shard] = position;
  }

  /** Calls `read` after the rest that is due. `signal` ends the rest. */
  async page<Page extends { readonly entries: readonly Entry[] }>(
    read: () => Promise<Page>,
    signal: AbortSignal,
  ): Promise<Page> {
    const clock = this.#clock;
    while (this.#restEndsAtMs !== undefined) {
      const endsAtMs = this.#restEndsAtMs;
      await sleep(clock, Math.max(0, endsAtMs - clock.monotonic()), signal);
      // A concurrent scan may have extended the rest meanwhile.
      if (this.#restEndsAtMs === endsAtMs) this.#restEndsAtMs = undefined;
    }
    const startMs = clock.monotonic();
    const page = await read();
    const endMs = clock.monotonic();
    // A manual clock does not advance during a read, and would never end a rest.
    if (endMs > startMs && isLarge(page.entries)) {
      const isIdle = endMs - this.#writtenAtMs >= IDLE_AFTER_MS;
      const restMs = isIdle ? 0 : Math.min(MAX_REST_MS, REST_FACTOR * (endMs - startMs));
      this.#restEndsAtMs = Math.max(this.#restEndsAtMs ?? endMs, endMs + restMs);
    }
    return page;
  }
}

function isLarge(entries: readonly Entry[]): boolean {
  return (
    entries.length >= LARGE_PAGE_ENTRIES ||
    entries.reduce((bytes, { value }) => bytes + value.length, 0) >= LARGE_PAGE_BYTES
  );
}
