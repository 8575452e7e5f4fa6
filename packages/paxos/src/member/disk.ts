/**
 * A member's stable storage. Changes are visible immediately, which keeps the protocol code
 * synchronous, and `sync` writes all of them in one atomic batch.
 *
 * Invariant: after a crash, the engine holds the state of one instant, no earlier than the call of
 * the last `sync` that resolved with true.
 */
import type { Clock } from '@ds/clock';
import { DiskSpace } from '@ds/kv';
import {
  type Batch,
  type Bounds,
  type Entry,
  type KeyValueStore,
  type Reader,
  WriteSet,
} from '@ds/storage';
import { isResourceExhausted } from '@ds/storage/internal';

/** With more unwritten bytes than this, a member waits for its disk before it votes again. */
const MAX_BACKLOG_BYTES = 32 * 2 ** 20;

interface DiskOptions {
  readonly store: KeyValueStore;
  readonly clock: Clock;
  /** Called when `isFull` or `isBacklogged` may have changed. */
  onChange(): void;
  /** Called with an error that is not a lack of space. */
  onFailure(error: unknown): void;
}

export class Disk implements Reader {
  readonly store: KeyValueStore;
  readonly space: DiskSpace;
  readonly #options: DiskOptions;
  #unwritten: WriteSet;
  #unwrittenBytes = 0;
  /** While a write is in progress: the changes that it does not include. */
  #later: WriteSet | undefined;
  /** The write that new callers of `sync` join. */
  #next: Promise<boolean> | undefined;
  #last: Promise<unknown> = Promise.resolve();
  #usesReserve = false;
  #isAbandoned = false;

  constructor(options: DiskOptions) {
    const { store, clock, onChange } = options;
    this.store = store;
    this.space = new DiskSpace({ store, clock, onChange });
    this.#options = options;
    this.#unwritten = new WriteSet(store);
  }

  get isBacklogged(): boolean {
    return this.#unwrittenBytes > MAX_BACKLOG_BYTES;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.#unwritten.get(key);
  }

  range(bounds?: Bounds): Iterable<Entry> {
    return this.#unwritten.range(bounds);
  }

  /** Puts `value`, or deletes the key. Takes ownership of both buffers. */
  set(key: Uint8Array, value: Uint8Array | undefined): void {
    this.#unwritten.set(key, value);
    this.#later?.set(key, value);
    this.#unwrittenBytes += key.length + (value?.length ?? 0);
  }

  /**
   * Resolves with whether the changes so far are durable. If not, they wait for the next call.
   * @param useReserve lets the write use the space that the engine keeps for deletions
   */
  sync(useReserve = false): Promise<boolean> {
    this.#usesReserve ||= useReserve;
    this.#next ??= this.#last.then(() => this.#writeChanges());
    this.#last = this.#next;
    return this.#next;
  }

  /** Writes keys that `set` has not changed since the last `sync`. The next one syncs them. */
  writeThrough(batch: Batch, useReserve = false): Promise<boolean> {
    return this.#write(batch, { useReserve });
  }

  /** Starts no further write, as in a crash: a step that threw may have made half of its changes. */
  abandon(): void {
    this.#isAbandoned = true;
  }

  async #writeChanges(): Promise<boolean> {
    const [useReserve, bytes] = [this.#usesReserve, this.#unwrittenBytes];
    this.#next = undefined;
    this.#usesReserve = false;
    if (this.#unwritten.size === 0) return true;
    const later = new WriteSet(this.store);
    this.#later = later;
    const isWritten = await this.#write(this.#unwritten.operations(), {
      durable: true,
      useReserve,
    });
    this.#later = undefined;
    if (!isWritten) return false;
    const wasBacklogged = this.isBacklogged;
    this.#unwritten = later;
    this.#unwrittenBytes -= bytes;
    if (wasBacklogged) this.#options.onChange();
    return true;
  }

  async #write(batch: Batch, options: { durable?: true; useReserve: boolean }): Promise<boolean> {
    if (this.#isAbandoned) return false;
    try {
      await this.space.write(batch, options);
      return true;
    } catch (error) {
      if (!isResourceExhausted(error)) this.#options.onFailure(error);
      return false;
    }
  }
}
