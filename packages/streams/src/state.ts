/** A change to a state map. `undefined` means that the key was deleted. */
export type StateChange = [map: string, key: string, value: unknown];

/**
 * A map of JSON values that records which keys changed.
 *
 * An operator that modifies a value in place must call `touch` or `set`.
 */
export class StateMap<V> {
  readonly #values = new Map<string, V>();
  readonly #dirty: Set<string> | undefined;

  /** @param tracked false in batch runs, which never drain the changes */
  constructor(tracked: boolean) {
    this.#dirty = tracked ? new Set() : undefined;
  }

  get size(): number {
    return this.#values.size;
  }

  get(key: string): V | undefined {
    return this.#values.get(key);
  }

  set(key: string, value: V): void {
    this.#values.set(key, value);
    this.#dirty?.add(key);
  }

  touch(key: string): void {
    this.#dirty?.add(key);
  }

  delete(key: string): void {
    if (this.#values.delete(key)) this.#dirty?.add(key);
  }

  /** The order differs after a restore, so no output may depend on it. */
  entries(): IterableIterator<[string, V]> {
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
}
