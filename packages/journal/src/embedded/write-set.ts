/**
 * Buffers a commit group's changes to the caller's data. Each `with` sees the changes of earlier
 * ones, and all go to the store in the same batch as the records.
 *
 * Cost: one map entry per changed key. A range scan sorts the changed keys within its bounds.
 */
import {
  type Bounds,
  compareBytes,
  type Entry,
  type Operation,
  type Reader,
  type Transaction,
  withinBounds,
} from '@ds/storage';

interface Change {
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
}

export class WriteSet implements Transaction {
  readonly #store: Reader;
  readonly #changed = new Map<string, Change>();
  /** Undo log of the current step. */
  #before: [text: string, change: Change | undefined][] = [];

  constructor(store: Reader) {
    this.#store = store;
  }

  /** Runs a step, and rolls back its changes if it throws. */
  step(run: () => void): void {
    this.#before = [];
    try {
      run();
    } catch (error) {
      for (const [text, change] of this.#before.reverse()) {
        if (change === undefined) this.#changed.delete(text);
        else this.#changed.set(text, change);
      }
      throw error;
    }
  }

  get(key: Uint8Array): Uint8Array | undefined {
    const change = this.#changed.get(textOf(key));
    return change === undefined ? this.#store.get(key) : change.value?.slice();
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.#set(key, value);
  }

  delete(key: Uint8Array): void {
    this.#set(key, undefined);
  }

  /** Scans the store merged with the buffered changes. */
  *range(bounds: Bounds = {}): Iterable<Entry> {
    const { limit = Number.POSITIVE_INFINITY, ...all } = bounds;
    const order = bounds.reverse ? -1 : 1;
    const changed = [...this.#changed.values()]
      .filter(({ key }) => withinBounds(key, all))
      .sort((a, b) => order * compareBytes(a.key, b.key));
    let left = limit;
    for (const entry of merge(this.#store.range(all), changed, order)) {
      if (left <= 0) return;
      left -= 1;
      yield entry;
    }
  }

  operations(): Operation[] {
    return Array.from(this.#changed.values(), ({ key, value }) =>
      value === undefined ? { type: 'delete', key } : { type: 'put', key, value },
    );
  }

  #set(key: Uint8Array, value: Uint8Array | undefined): void {
    const text = textOf(key);
    this.#before.push([text, this.#changed.get(text)]);
    this.#changed.set(text, { key, value });
  }
}

/** Merges two sorted sequences. `changed` wins on equal keys. */
function* merge(
  stored: Iterable<Entry>,
  changed: readonly Change[],
  order: 1 | -1,
): Iterable<Entry> {
  let at = 0;
  for (const entry of stored) {
    let isReplaced = false;
    for (; at < changed.length; at += 1) {
      const distance = order * compareBytes(changed[at]!.key, entry.key);
      if (distance > 0) break;
      isReplaced ||= distance === 0;
      yield* present(changed[at]!);
    }
    if (!isReplaced) yield entry;
  }
  for (; at < changed.length; at += 1) yield* present(changed[at]!);
}

function* present({ key, value }: Change): Iterable<Entry> {
  if (value !== undefined) yield { key: key.slice(), value: value.slice() };
}

/** Converts bytes to a string, one character per byte, for use as a Map key. */
function textOf(key: Uint8Array): string {
  let text = '';
  for (let at = 0; at < key.length; at += 4096) {
    // A spread would use the iterator, which is four times slower.
    text += Reflect.apply(String.fromCharCode, undefined, key.subarray(at, at + 4096));
  }
  return text;
}
