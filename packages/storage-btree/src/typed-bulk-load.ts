/**
 * Bulk loading of ordinary keys and values.
 *
 * A load bypasses the log and takes only ascending keys, so it cannot carry the shared structures of
 * MessagePack values. It therefore ends before a value that needs a new one. That structure is
 * written, and another load continues. A store has at most 255 structures, and usually a few.
 */
import { compareBytes, type Entry, StorageError, type TypedEntry } from '@ds/storage';
import type { Codec } from '@ds/storage/engine';
import type { BtreeStore } from './store.ts';
import { type BulkLoadOptions, notAscending } from './write/bulk-load.ts';

export type TypedEntries<Each> = Iterable<Each> | AsyncIterable<Each>;

export async function loadTyped(
  store: BtreeStore,
  codec: Codec,
  entries: TypedEntries<TypedEntry>,
  options: BulkLoadOptions | undefined,
): Promise<number> {
  const source = new Source(codec, entries);
  try {
    let count = await store.bulkLoad(source.run(), options);
    while (source.isInterrupted) {
      const unsaved = codec.unsavedStructures();
      if (unsaved !== undefined) await store.write(unsaved.puts).then(unsaved.onSaved);
      count += await store.bulkLoad(source.run(), options);
    }
    return count;
  } finally {
    source.close();
  }
}

const DONE: IteratorResult<Entry> = { done: true, value: undefined };

/** Encodes the caller's entries, in runs that need no unsaved structure. */
class Source {
  readonly #codec: Codec;
  readonly #isAsync: boolean;
  readonly #entries: Iterator<TypedEntry> | AsyncIterator<TypedEntry>;
  /** The entry that ended the previous run, and begins the next. */
  #held: Entry | undefined;
  #lastKey: Uint8Array | undefined;
  #isExhausted = false;

  constructor(codec: Codec, entries: TypedEntries<TypedEntry>) {
    const given: Partial<Iterable<TypedEntry> & AsyncIterable<TypedEntry>> = Object(entries);
    const iterator = given[Symbol.iterator]?.() ?? given[Symbol.asyncIterator]?.();
    if (iterator === undefined) {
      throw new StorageError('STORAGE_INVALID_ARGUMENT', 'bulkLoad: entries must be iterable');
    }
    this.#codec = codec;
    this.#isAsync = given[Symbol.iterator] === undefined;
    this.#entries = iterator;
  }

  get isInterrupted(): boolean {
    return this.#held !== undefined;
  }

  run(): TypedEntries<Entry> {
    if (this.#isAsync) {
      const next = async () => this.#takeHeld() ?? this.#encode(await this.#entries.next());
      return { [Symbol.asyncIterator]: () => ({ next }) };
    }
    const entries = this.#entries as Iterator<TypedEntry>;
    const next = () => this.#takeHeld() ?? this.#encode(entries.next());
    return { [Symbol.iterator]: () => ({ next }) };
  }

  close(): void {
    if (this.#isExhausted) return;
    // The load has failed. A stalled source may never settle `return`, so it is not awaited.
    Promise.resolve(this.#entries.return?.()).catch(() => {});
  }

  #takeHeld(): IteratorResult<Entry> | undefined {
    const value = this.#held;
    this.#held = undefined;
    return value && { done: false, value };
  }

  #encode(step: IteratorResult<TypedEntry>): IteratorResult<Entry> {
    if (step.done) {
      this.#isExhausted = true;
      return DONE;
    }
    const codec = this.#codec;
    const entry = { key: codec.key(step.value?.key), value: codec.value(step.value.value) };
    const lastKey = this.#lastKey;
    this.#lastKey = entry.key;
    if (codec.unsavedStructures() === undefined) return { done: false, value: entry };
    // The engine checks the order only within a run.
    if (lastKey !== undefined && compareBytes(lastKey, entry.key) >= 0) throw notAscending();
    this.#held = entry;
    return DONE;
  }
}
