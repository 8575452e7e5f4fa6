/**
 * Merges a stream of small applied batches into one write to the store. Each batch rewrites the
 * applied index and a session, and a transaction's records are soon replaced, so most of those
 * changes never reach the store. Reads see the cached changes over the stored ones.
 *
 * The Raft log provides durability: after a crash, the entries of the lost changes are applied again.
 *
 * Invariants: the store holds the state after some batch, because the cache is written atomically,
 * and before any later batch. Nothing is cached during a write, after a failed one, or on a full
 * disk, so the store's errors and backpressure reach the next apply.
 */
import type { Clock, Timer } from '@ds/clock';
import { hasCopyingWrite } from '@ds/internal';
import type { DiskSpace } from '@ds/kv';
import {
  type Bounds,
  type Entry,
  type KeyValueStore,
  type Reader,
  type Snapshot,
  WriteSet,
} from '@ds/storage';
import { isResourceExhausted } from '@ds/storage/internal';
import { ValueArena } from './value-arena.ts';
import { type KeyChange, ownCopy } from './write-set.ts';

/** Bounds the memory, the time of one write, and the use of the reserve of a full disk. */
const MAX_BYTES = 2 ** 17;
const OVERHEAD_BYTES = 64;
/** A batch of this many changes has already amortized its write. */
const LARGE_BATCH = 48;

export class WriteBackCache implements Reader {
  /** Holds the values of the cached changes, and those of the batch that is being applied. */
  readonly values: ValueArena;
  readonly #store: KeyValueStore;
  readonly #space: DiskSpace;
  readonly #intervalMs: number;
  /** Undefined while caching is off. */
  #clock: Clock | undefined;
  /** Runs during a stream of batches. */
  #timer: Timer | undefined;
  #changes: WriteSet | undefined;
  #bytes = 0;
  /** From the start of a write until one succeeds. */
  #isSealed = false;
  #writing: Promise<void> | undefined;

  constructor(store: KeyValueStore, space: DiskSpace, intervalMs: number) {
    this.values = new ValueArena(hasCopyingWrite(store));
    this.#store = store;
    this.#space = space;
    this.#intervalMs = intervalMs;
  }

  get isEmpty(): boolean {
    return this.#changes === undefined;
  }

  start(clock: Clock): void {
    if (this.#intervalMs > 0) this.#clock = clock;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return (this.#changes ?? this.#store).get(key);
  }

  /** Like the store, it reads the state at the start of the loop, which may follow a flush. */
  range(bounds?: Bounds): Iterable<Entry> {
    if (this.#intervalMs === 0) return this.#store.range(bounds);
    return { [Symbol.iterator]: () => this.#scan(bounds) };
  }

  #scan(bounds: Bounds | undefined): Iterator<Entry> {
    if (this.#changes === undefined) return this.#store.range(bounds)[Symbol.iterator]();
    return this.#scanPinned(bounds);
  }

  /** Runs at the first step of the loop, by when a flush may have released the cached values. */
  *#scanPinned(bounds: Bounds | undefined): Iterator<Entry> {
    this.values.pin();
    yield* (this.#changes ?? this.#store).range(bounds);
  }

  /** Also flushes the cache, so that a series of snapshots copies each change once. */
  snapshot(): Pick<Snapshot, 'get' | 'range' | 'release'> {
    const stored = this.#store.snapshot();
    if (this.#changes === undefined) return stored;
    this.values.pin();
    const copy = new WriteSet(stored, ownCopy);
    addTo(copy, this.#changes.operations());
    this.#flushInBackground();
    let reader: Reader = copy;
    return {
      get: (key) => reader.get(key),
      range: (bounds) => reader.range(bounds),
      release() {
        reader = stored;
        stored.release();
      },
    };
  }

  /** Takes ownership of `batch`, or returns false: the caller must then flush, and write it. */
  tryAdd(batch: readonly KeyChange[]): boolean {
    if (this.#clock === undefined || this.#isSealed || this.#space.isFull) return false;
    if (this.#timer === undefined) {
      // The first batch after a pause is not delayed.
      this.#startInterval();
      return false;
    }
    let bytes = this.#bytes;
    let deletes = 0;
    for (const change of batch) {
      bytes += OVERHEAD_BYTES + change.key.length;
      if (change.type === 'put') bytes += change.value.length;
      else deletes += 1;
    }
    const hasShortLivedKeys = deletes * 8 >= batch.length;
    if (bytes > MAX_BYTES || (batch.length >= LARGE_BATCH && !hasShortLivedKeys)) return false;
    this.#bytes = bytes;
    this.#changes ??= new WriteSet(this.#store, ownCopy);
    addTo(this.#changes, batch);
    return true;
  }

  /** Writes the cached changes, without a sync. After a failure they stay cached. */
  flush(): Promise<void> {
    if (this.#changes === undefined) return Promise.resolve();
    this.#writing ??= this.#write(this.#changes.operations());
    return this.#writing;
  }

  /** Changes for which the store has no room are left to the log. */
  async close(): Promise<void> {
    this.#clock = undefined;
    this.#timer?.cancel();
    await this.flush().catch((error: unknown) => {
      if (!isResourceExhausted(error)) throw error;
    });
  }

  async #write(changes: readonly KeyChange[]): Promise<void> {
    this.#isSealed = true;
    try {
      await this.#space.write(changes, {});
    } catch (error) {
      if (!isResourceExhausted(error) || !this.#space.isFull) throw error;
      // The deletions that will free space are applied after these changes.
      await this.#space.write(changes, { useReserve: true });
    } finally {
      this.#writing = undefined;
    }
    this.#changes = undefined;
    this.#bytes = 0;
    this.#isSealed = false;
  }

  /** After a failure, the next apply or sync repeats the write, and reports its error. */
  #flushInBackground(): void {
    void Promise.allSettled([this.flush()]);
  }

  #startInterval(): void {
    this.#timer = this.#clock!.setTimer(this.#intervalMs, () => {
      this.#timer = undefined;
      if (this.isEmpty) return;
      this.#startInterval();
      this.#flushInBackground();
    });
  }
}

function addTo(target: WriteSet, changes: readonly KeyChange[]): void {
  for (const change of changes) {
    target.set(change.key, change.type === 'put' ? change.value : undefined);
  }
}
