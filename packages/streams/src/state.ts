/** A change to a state map. `undefined` means that the key was deleted. */
export type StateChange = [map: string, key: string, value: unknown];

/** Reads an entry that has left memory. */
export type Load = (key: string) => unknown;

/**
 * A map of JSON values that records which keys changed, so that a commit writes only those.
 *
 * After `evict`, memory holds only the entries that were used since, and any other key is read from
 * the store. The store is current only as of that eviction. A key that is deleted later therefore
 * stays in memory with the value `undefined`, so that its old value is not read again.
 *
 * An operator that modifies a value in place must call `touch` or `set`.
 */
export class StateMap<V> {
  readonly #values = new Map<string, V | undefined>();
  readonly #dirty: Set<string> | undefined;
  #load: Load | undefined;

  /** @param tracked false if the changes are never drained */
  constructor(tracked: boolean) {
    this.#dirty = tracked ? new Set() : undefined;
  }

  /** The number of entries in memory. */
  get size(): number {
    return this.#values.size;
  }

  get(key: string): V | undefined {
    const value = this.#values.get(key);
    if (value !== undefined || this.#load === undefined || this.#values.has(key)) return value;
    const stored = this.#load(key) as V | undefined;
    this.#values.set(key, stored);
    return stored;
  }

  set(key: string, value: V): void {
    this.#values.set(key, value);
    this.#dirty?.add(key);
  }

  touch(key: string): void {
    this.#dirty?.add(key);
  }

  delete(key: string): void {
    if (this.#load !== undefined) this.#values.set(key, undefined);
    else if (!this.#values.delete(key)) return;
    this.#dirty?.add(key);
  }

  /** The entries in memory. The order differs after a restore, so no output may depend on it. */
  entries(): IterableIterator<[string, V | undefined]> {
    return this.#values.entries();
  }

  /** Applies a stored change without recording it. */
  restore(key: string, value: V | undefined): void {
    if (value === undefined) this.#values.delete(key);
    else this.#values.set(key, value);
  }

  /** Moves the changes since the last call to `changes`. */
  drain(name: string, changes: StateChange[]): void {
    for (const key of this.#dirty ?? []) changes.push([name, key, this.#values.get(key)]);
    this.#dirty?.clear();
  }

  /** Empties the memory. `load` must find every entry by the time of the next `get`. */
  evict(load: Load): void {
    this.#values.clear();
    this.#load = load;
  }
}
