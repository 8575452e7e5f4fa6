/**
 * Keeps a process that writes a key without pause from winning every compare-and-swap of it.
 *
 * 1. A starving write blindly stores a request after each loss, in the slot that its key hashes to.
 * 2. A process that writes a key often polls that slot in the background.
 * 3. While the slot's version keeps changing, the process delays its new writes of the key. Writes
 *    that have begun continue, so they compete only with each other, and each wins once.
 *
 * A request expires by not being repeated, so it needs neither a deletion nor comparable clocks.
 * Requests are advisory: safety rests on the compare-and-swap alone.
 */
import type { Clock } from '@ds/clock';
import { byteString, crc32 } from '@ds/internal';
import type { Kv } from '@ds/kv';
import { RESERVED_PREFIX } from '@ds/kv/internal';
import { pause } from '../../member/polling.ts';

const SLOTS = 64;
const POLL_INTERVAL_MS = 200;
const MAX_REQUEST_MS = 2_000;
const MAX_YIELD_MS = 10_000;
/** A key is hot from this many attempts within one window. */
const HOT_ATTEMPTS = 4;
const WINDOW_MS = 2_000;

interface Slot {
  readonly key: string;
  isReading: boolean;
  isWriting: boolean;
  /** When the last poll ended, and the version that it found. */
  polledMs: number;
  version?: string | undefined;
}

export class YieldRequests {
  readonly #kv: Kv;
  readonly #clock: Clock;
  readonly #closing: AbortSignal;
  readonly #slots: Slot[] = [];
  /** By hash of a key: the attempts in this window. */
  readonly #attempts = new Map<number, number>();
  /** By hash of a key: when its request expires. */
  readonly #expiries = new Map<number, number>();
  #windowEndsMs = Number.NEGATIVE_INFINITY;

  constructor(kv: Kv, clock: Clock, closing: AbortSignal) {
    this.#kv = kv;
    this.#clock = clock;
    this.#closing = closing;
  }

  /** Step 1. `retryMs` is the time from one attempt of the write to the next. */
  request(key: Uint8Array, retryMs: number): void {
    const hash = crc32(key);
    const slot = this.#slotOf(hash);
    if (slot.isWriting) return;
    slot.isWriting = true;
    // After a failure, the next loss repeats the request.
    const done = (): void => {
      slot.isWriting = false;
    };
    const value = `${hash} ${Math.ceil(retryMs)}`;
    this.#kv.put(slot.key, value, { signal: this.#closing }).then(done, done);
  }

  /** Step 2. A retry always polls, so that the write after it knows whether to yield. */
  noteAttempt(key: Uint8Array, isRetry: boolean): void {
    const nowMs = this.#clock.monotonic();
    if (nowMs >= this.#windowEndsMs) {
      this.#windowEndsMs = nowMs + WINDOW_MS;
      this.#attempts.clear();
      for (const [hash, endsMs] of this.#expiries) if (endsMs <= nowMs) this.#expiries.delete(hash);
    }
    const hash = crc32(key);
    const attempts = (this.#attempts.get(hash) ?? 0) + 1;
    this.#attempts.set(hash, attempts);
    if (isRetry || attempts >= HOT_ATTEMPTS) this.#poll(hash);
  }

  /** Whether `wait` could delay a write. */
  get mayWait(): boolean {
    return this.#expiries.size > 0;
  }

  /** Step 3. The wait is bounded, so that requests cannot starve a write either. */
  async wait(writes: readonly { key: Uint8Array }[], signal: AbortSignal): Promise<void> {
    const limitMs = this.#clock.monotonic() + MAX_YIELD_MS;
    for (const { key } of writes) {
      const hash = crc32(key);
      const endsMs = (): number => this.#expiries.get(hash) ?? Number.NEGATIVE_INFINITY;
      while (this.#clock.monotonic() < Math.min(endsMs(), limitMs)) {
        this.#closing.throwIfAborted();
        this.#poll(hash);
        await pause(this.#clock, signal);
      }
    }
  }

  #poll(hash: number): void {
    const slot = this.#slotOf(hash);
    if (slot.isReading || this.#clock.monotonic() < slot.polledMs + POLL_INTERVAL_MS) return;
    slot.isReading = true;
    // A write must not depend on the slot's shard. After a failure, it competes without yielding.
    const done = (): void => {
      slot.isReading = false;
      slot.polledMs = this.#clock.monotonic();
    };
    this.#read(slot).then(done, done);
  }

  async #read(slot: Slot): Promise<void> {
    const entry = await this.#kv.get(slot.key, { signal: this.#closing });
    const nowMs = this.#clock.monotonic();
    // Without a recent poll to compare with, the request may be of any age.
    const isFresh = entry?.version !== slot.version && nowMs - slot.polledMs < 2 * WINDOW_MS;
    slot.version = entry?.version;
    const request = isFresh && entry && /^(\d+) (\d+)$/.exec(byteString(entry.value));
    if (!request) return;
    // Time for the other processes to poll, for the attempt in flight, and for one that wins.
    const yieldMs = Math.min(POLL_INTERVAL_MS + 2 * Number(request[2]), MAX_REQUEST_MS);
    this.#expiries.set(Number(request[1]), nowMs + yieldMs);
  }

  #slotOf(hash: number): Slot {
    const index = hash % SLOTS;
    this.#slots[index] ??= {
      key: `${RESERVED_PREFIX}yield/${index}`,
      isReading: false,
      isWriting: false,
      polledMs: Number.NEGATIVE_INFINITY,
    };
    return this.#slots[index];
  }
}
