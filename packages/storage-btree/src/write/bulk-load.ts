/**
 * Bulk loading: writes sorted entries directly into full pages, bypassing the log and the memtable.
 *
 * Each slice becomes visible as soon as it is applied. All are durable at the end, and a crash
 * before then keeps a prefix.
 *
 * Cost: one pass over the entries. When appending after all existing keys, each page is written
 * once.
 */
import { offAbort, onAbort } from '@ds/internal';
import { checkKey, type Entry, type Limits, StorageError } from '@ds/storage';
import { ByteWriter, checkValue, compareRanges } from '@ds/storage/internal';
import { type ChangeCursor, Changes } from './changes.ts';

/** The options of {@link BtreeStore.bulkLoad}. */
export interface BulkLoadOptions {
  /** Aborts the load. Entries that are already loaded are kept. */
  readonly signal?: AbortSignal;
  /**
   * @internal Returns ascending entries that must be stored before those taken so far, such as the
   * shared structures of MessagePack values.
   */
  readonly prerequisites?: (() => readonly Entry[]) | undefined;
}

export interface BulkLoadContext extends BulkLoadOptions {
  readonly signal: AbortSignal;
  readonly limits: Limits;
  /** Applies a slice of `bytes`, and then yields and applies backpressure. */
  apply(changes: Changes, bytes: number): Promise<void>;
}

const SLICE_BYTES = 512 * 1024;

/**
 * Resolves with the number of entries loaded.
 * @throws {StorageError} `STORAGE_INVALID_KEY`, `STORAGE_INVALID_VALUE`
 */
export async function bulkLoad(
  entries: Iterable<Entry> | AsyncIterable<Entry>,
  { limits, signal, prerequisites, apply }: BulkLoadContext,
): Promise<number> {
  let slice = new Slice(undefined);
  let count = 0;
  /** Adds an entry, and returns whether the slice is full. */
  const take = ({ key, value }: Entry): boolean => {
    checkKey(key, limits);
    checkValue(value, limits);
    slice.add(key, value);
    count += 1;
    return slice.bytes >= SLICE_BYTES;
  };
  const finish = async (): Promise<void> => {
    if (slice.isEmpty) return;
    const needed = prerequisites?.() ?? [];
    if (needed.length > 0) await bulkLoad(needed, { limits, signal, apply });
    await apply(slice.changes(), slice.bytes);
    slice = new Slice(slice.lastKey());
    signal.throwIfAborted();
  };
  // A separate loop for synchronous iterables avoids one promise per entry.
  if (Symbol.iterator in entries) {
    for (const entry of entries) if (take(entry)) await finish();
  } else {
    for await (const entry of untilAborted(entries, signal)) if (take(entry)) await finish();
  }
  await finish();
  return count;
}

/** Iterates `entries`, and throws as soon as `signal` aborts, even while awaiting the source. */
async function* untilAborted(
  entries: AsyncIterable<Entry>,
  signal: AbortSignal,
): AsyncGenerator<Entry, void> {
  const iterator = entries[Symbol.asyncIterator]();
  let endWaiting: (reason: unknown) => void = () => {};
  const abort = (): void => endWaiting(signal.reason);
  onAbort(signal, abort);
  try {
    for (;;) {
      signal.throwIfAborted();
      const step = await new Promise<IteratorResult<Entry>>((resolve, reject) => {
        endWaiting = reject;
        iterator.next().then(resolve, reject);
      });
      if (step.done === true) return;
      yield step.value;
    }
  } finally {
    offAbort(signal, abort);
    // A stalled source may never settle `return`, so neither its result nor its error is awaited.
    iterator.return?.().catch(() => {});
  }
}

/** A buffer of copied entries, applied to the tree together. */
class Slice {
  readonly #out: ByteWriter;
  /** The key offset and value offset of each entry, flattened. */
  readonly #starts: number[] = [];
  /** The last key of the previous slice, which the first key of this one must exceed. */
  readonly #before: Uint8Array | undefined;

  constructor(before: Uint8Array | undefined) {
    this.#before = before;
    // The first slice grows as needed, because a small load never fills it.
    this.#out = new ByteWriter(before === undefined ? 4096 : SLICE_BYTES + SLICE_BYTES / 8);
  }

  get isEmpty(): boolean {
    return this.#starts.length === 0;
  }

  get bytes(): number {
    return this.#out.length;
  }

  add(key: Uint8Array, value: Uint8Array): void {
    this.#checkOrder(key);
    const { length } = this.#out;
    this.#starts.push(length, length + key.length);
    this.#out.append(key);
    this.#out.append(value);
  }

  lastKey(): Uint8Array {
    const from = this.#starts.at(-2) ?? 0;
    return this.#out.bytes.slice(from, this.#starts.at(-1));
  }

  changes(): Changes {
    return new Changes(new SliceCursor(this.#out.bytes, [...this.#starts, this.#out.length]));
  }

  #checkOrder(key: Uint8Array): void {
    const last = this.isEmpty ? this.#before : this.#out.bytes;
    if (last === undefined) return;
    const [from = 0, to = last.length] = this.isEmpty ? [] : this.#starts.slice(-2);
    if (compareRanges(last, from, to, key, 0, key.length) < 0) return;
    throw new StorageError(
      'STORAGE_INVALID_KEY',
      'bulkLoad: keys must be strictly ascending; sort the entries and remove duplicates',
    );
  }
}

class SliceCursor implements ChangeCursor {
  readonly isTombstone = false;
  readonly bytes: Uint8Array;
  readonly #starts: readonly number[];
  #index = 0;

  constructor(bytes: Uint8Array, starts: readonly number[]) {
    this.bytes = bytes;
    this.#starts = starts;
  }

  get valid(): boolean {
    return this.#index + 1 < this.#starts.length;
  }

  get keyStart(): number {
    return this.#starts[this.#index]!;
  }

  get keyEnd(): number {
    return this.#starts[this.#index + 1]!;
  }

  get valueEnd(): number {
    return this.#starts[this.#index + 2]!;
  }

  next(): void {
    this.#index += 2;
  }
}
