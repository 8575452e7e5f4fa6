/** The entries that a `TieredCache` keeps in memory, and their conversion from stored text. */
import type { Clock } from '@ds/clock';
import { SuspendAwareClock } from '@ds/clock/internal';
import { deepFreeze } from '@ds/internal';
import type { Lease } from '../lease.ts';
import { carriesAll } from '../tags.ts';
import { LONE_SURROGATE } from './entry.ts';
import type { Found } from './tier.ts';
import { NO_TAGS } from './tier-calls.ts';
import type { Serializer } from './tiered-cache.ts';

export interface MemoryEntry {
  readonly value: unknown;
  /** The length of the serialized value. */
  readonly length: number;
  /** The value may be served only while this holds. */
  readonly lease: Lease;
  /** Undefined for a result that is not cached, and so needs no tags. */
  readonly tags: readonly string[] | undefined;
  /** When the value becomes stale, on the codec's clock. Set only if stale values are kept. */
  readonly staleAtMs?: number;
}

/** Roughly what an entry takes in memory besides its key and value. */
const ENTRY_BYTES = 300;

export class EntryCodec<V> {
  readonly #serializer: Serializer<V>;
  readonly #clock: SuspendAwareClock;
  /** The cache's `staleWhileRevalidateMs`. */
  readonly #staleMs: number;

  constructor(serializer: Serializer<V>, clock: Clock, staleMs: number) {
    this.#serializer = serializer;
    this.#clock = new SuspendAwareClock(clock);
    this.#staleMs = staleMs;
  }

  serialize(value: V): string {
    const written: unknown = this.#serializer.serialize(value);
    if (typeof written === 'string' && !LONE_SURROGATE.test(written)) return written;
    const got = typeof written === 'string' ? 'half of a surrogate pair' : typeof written;
    throw new TypeError(`serializer.serialize must return valid Unicode text, got ${got}`);
  }

  deserialize(written: string): V {
    const value = this.#serializer.deserialize(written);
    deepFreeze(value);
    return value;
  }

  entryOf(
    { value, text: written = '' }: { readonly value: unknown; readonly text: string | undefined },
    lease: Lease,
    remainingMs: number,
    tags: readonly string[],
  ): MemoryEntry {
    const { length } = written;
    if (this.#staleMs === 0) return { value, length, lease, tags };
    return { value, length, lease, tags, staleAtMs: this.#clock.monotonic() + remainingMs };
  }

  entryOfFound({ text: written, lease, remainingMs, tags = NO_TAGS }: Found): MemoryEntry {
    return this.entryOf(
      { value: this.deserialize(written), text: written },
      lease,
      remainingMs,
      tags,
    );
  }

  isStale({ staleAtMs }: MemoryEntry): boolean {
    return staleAtMs !== undefined && this.#clock.monotonic() >= staleAtMs;
  }
}

export function bytesOf({ length }: MemoryEntry, key: string): number {
  return ENTRY_BYTES + key.length + length;
}

export function lacksTag(entry: MemoryEntry, tags: readonly string[]): boolean {
  return entry.tags !== undefined && !carriesAll(entry.tags, tags);
}
