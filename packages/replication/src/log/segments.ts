/**
 * Stores log entries with their before-images, in one engine record per group.
 *
 * A segment extends to the first position of the next one, so truncation never rewrites a segment.
 *
 * Invariant: every entry that is uncommitted or unsynced is also in memory, and is never trimmed.
 */

import { countWhile } from '@ds/internal';
import type { KeyValueStore, Operation } from '@ds/storage';
import { FifoQueue } from '@ds/storage/internal';
import { corrupt, Decoder, Encoder, keyOf, META_KEY, numberInKey, SEGMENT } from './format.ts';
import type { Image } from './overlay.ts';
import type { LogChange, LogEntry } from './replica-log.ts';

const MAX_SEGMENT_BYTES = 128 * 1024;
/** Counted towards the log's size, which therefore also bounds the segment index. */
const SEGMENT_OVERHEAD_BYTES = 64;
/** Small, because every cached entry is copied by the young-generation garbage collector. */
const MAX_CACHED_BYTES = 256 * 1024;

export interface Logged {
  readonly entry: LogEntry;
  /** One image for each element of `changesOf(entry)`. */
  readonly before: readonly Image[];
  readonly bytes: number;
}

/** The changes to the data, including the one that stores the configuration. */
export function changesOf({ changes, meta }: LogEntry): readonly LogChange[] {
  return meta ? [{ key: META_KEY, value: meta }, ...changes] : changes;
}

export class Segments {
  last = 0;
  readonly #store: KeyValueStore;
  readonly #emit: (operation: Operation) => void;
  readonly #open = new Encoder();
  /** The newest entries, up to `last`. */
  readonly #cache = new FifoQueue<Logged>();
  #index: { first: number; bytes: number }[] = [];
  #bytes = 0;
  #cachedBytes = 0;

  constructor(store: KeyValueStore, emit: (operation: Operation) => void) {
    this.#store = store;
    this.#emit = emit;
  }

  get first(): number {
    return this.#index[0]?.first ?? this.last + 1;
  }

  /** The size of the sealed segments. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Indexes and verifies the stored segments, and returns the entries after `committed`. */
  load(first: number, last: number, committed: number): Logged[] {
    this.last = last;
    for (const { key } of this.#store.range({ prefix: keyOf(SEGMENT), views: true })) {
      if (numberInKey(key, 1) === 0) this.#index.push({ first: numberInKey(key, 0), bytes: 0 });
    }
    if (this.first !== first) throw corrupt('the log', `entry ${first} is missing`);
    const tail: Logged[] = [];
    for (const [i, segment] of this.#index.entries()) {
      segment.bytes = SEGMENT_OVERHEAD_BYTES;
      for (const logged of this.#decode(i, last)) {
        segment.bytes += logged.bytes;
        if (logged.entry.position > committed) tail.push(logged);
      }
      this.#bytes += segment.bytes;
    }
    for (const logged of tail) this.#remember(logged);
    return tail;
  }

  append(entry: LogEntry, before: readonly Image[]): Logged {
    const open = this.#open;
    const start = open.length;
    if (start === 0) this.#index.push({ first: entry.position, bytes: 0 });
    open.entry(entry);
    for (const image of before) open.optional(image);
    const logged = { entry, before, bytes: open.length - start };
    this.#remember(logged);
    this.last = entry.position;
    if (open.length >= MAX_SEGMENT_BYTES) this.seal();
    return logged;
  }

  /** Emits the open segment, in several parts if it exceeds the engine's limit on values. */
  seal(): void {
    if (this.#open.length === 0) return;
    this.#open.seal();
    const bytes = this.#open.take();
    const segment = this.#index.at(-1)!;
    const size = this.#store.maxValueBytes;
    for (let at = 0, part = 0; at < bytes.length; at += size, part += 1) {
      const key = keyOf(SEGMENT, [segment.first, part]);
      this.#emit({ type: 'put', key, value: bytes.subarray(at, at + size) });
    }
    segment.bytes = bytes.length + SEGMENT_OVERHEAD_BYTES;
    this.#bytes += segment.bytes;
  }

  /** Yields the entries from `from` on. The log must not change during the iteration. */
  *read(from: number): Generator<Logged> {
    if (from < this.first) {
      throw new RangeError(`the log starts at ${this.first}, got ${from}; use a snapshot`);
    }
    const stored = this.last - this.#cache.length;
    for (let i = from <= stored ? this.#find(from) : Infinity; i < this.#index.length; i += 1) {
      if (this.#index[i]!.first > stored) break;
      for (const logged of this.#decode(i, stored)) if (logged.entry.position >= from) yield logged;
    }
    for (let at = Math.max(from, stored + 1); at <= this.last; at += 1) {
      yield this.#cache.at(at - stored - 1)!;
    }
  }

  /** Removes the entries after `position`. */
  truncate(position: number): void {
    this.seal();
    for (let at = this.last; at > position && this.#cache.length > 0; at -= 1) {
      this.#cachedBytes -= this.#cache.pop()!.bytes;
    }
    this.last = position;
    while ((this.#index.at(-1)?.first ?? 0) > position) this.#bytes -= this.#index.pop()!.bytes;
    this.#emit({
      type: 'deleteRange',
      gte: keyOf(SEGMENT, [position + 1]),
      lt: keyOf(SEGMENT + 1),
    });
  }

  /** Enforces the bounds on memory and disk, removing only entries up to `settled`. */
  trim(settled: number, maxBytes: number): void {
    while (this.#cachedBytes > MAX_CACHED_BYTES && this.last - this.#cache.length < settled) {
      this.#cachedBytes -= this.#cache.shift()!.bytes;
    }
    if (this.#bytes <= maxBytes) return;
    // Frees an eighth more than required, because engines slow down with many range deletions.
    let count = 0;
    while (
      this.#bytes > maxBytes * 0.875 &&
      (this.#index[count + 1]?.first ?? NaN) <= settled + 1
    ) {
      this.#bytes -= this.#index[count++]!.bytes;
    }
    this.#dropOldest(count);
  }

  /** Removes every entry up to `position`, if that is possible without any after `settled`. */
  trimThrough(position: number, settled: number): boolean {
    if (position < this.first) return true;
    const count = this.#index.findIndex(({ first }) => first > position);
    if (count < 0 || this.#index[count]!.first > settled + 1) return false;
    for (const { bytes } of this.#index.slice(0, count)) this.#bytes -= bytes;
    this.#dropOldest(count);
    return true;
  }

  #dropOldest(count: number): void {
    if (count === 0) return;
    this.#index = this.#index.slice(count);
    this.#emit({ type: 'deleteRange', gte: keyOf(SEGMENT), lt: keyOf(SEGMENT, [this.first]) });
  }

  #remember(logged: Logged): void {
    this.#cache.push(logged);
    this.#cachedBytes += logged.bytes;
  }

  #find(position: number): number {
    return Math.max(0, countWhile(this.#index, ({ first }) => first <= position) - 1);
  }

  #decode(index: number, last: number): Logged[] {
    const { first } = this.#index[index]!;
    const end = Math.min(last, (this.#index[index + 1]?.first ?? Infinity) - 1);
    let bytes = this.#store.get(keyOf(SEGMENT, [first, 0]));
    // Looks for further parts regardless of size, since the engine's limit may have changed.
    let joined: Encoder | undefined;
    for (let part = 1; bytes; part += 1) {
      const next = this.#store.get(keyOf(SEGMENT, [first, part]));
      if (!next) break;
      if (!joined) {
        joined = new Encoder();
        joined.bytes(bytes);
      }
      joined.bytes(next);
      bytes = joined.view();
    }
    const decoder = Decoder.unseal(`the log segment at position ${first}`, bytes);
    const entries: Logged[] = [];
    for (let position = first; position <= end; position += 1) {
      const { remaining } = decoder;
      const entry = decoder.entry();
      if (entry.position !== position) throw decoder.error(`entry ${position} is missing`);
      const before = changesOf(entry).map(() => decoder.optional());
      entries.push({ entry, before, bytes: remaining - decoder.remaining });
    }
    return entries;
  }
}
