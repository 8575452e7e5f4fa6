/**
 * The caller's own data, as a group of appends changes it: each `with` sees what those before it
 * have changed, and the store gets it all in one batch with the records.
 *
 * Cost: one map entry per key changed; a range sorts the changed keys within its bounds.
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
  /** How the keys were before the step that is at work. */
  #before: [text: string, change: Change | undefined][] = [];

  constructor(store: Reader) {
    this.#store = store;
  }

  /** Runs a step; when it throws, what it has changed is taken back. */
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

  /** What the store has and what has changed, in one order. */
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

/** `changed` replaces what `stored` has under the same keys. */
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

/** One character per byte: a map's key with the same equality. */
function textOf(key: Uint8Array): string {
  let text = '';
  for (let at = 0; at < key.length; at += 4096) {
    // A spread would iterate over the bytes, which takes four times as long.
    text += Reflect.apply(String.fromCharCode, undefined, key.subarray(at, at + 4096));
  }
  return text;
}
