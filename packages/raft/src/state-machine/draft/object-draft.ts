/**
 * The draft of an object: the fields that a command has written, and those that it has deleted.
 *
 * The object inherits nothing. A key such as `constructor` may come from a client, and would lead to
 * a function that the whole process shares, and that no snapshot includes.
 *
 * Invariant: the keys are in the order that an ordinary object would give them. A field that is
 * deleted and then written moves to the end, so it gets two patches.
 */
import { DRAFT, Draft, invalidKey, objectToPrimitive, storedValue } from './draft.ts';
import { fieldOf, keysOf } from './overlay.ts';
import type { Patch } from './patches.ts';

export class ObjectDraft extends Draft {
  #written: Map<string | symbol, unknown> | undefined;
  /** Keys of the base only. */
  #deleted: Set<string | symbol> | undefined;

  get(_: object, key: string | symbol): unknown {
    if (this.#written?.has(key)) return this.#written.get(key);
    const kept = this.#kept(key);
    if (kept !== undefined) return this.scope.view(kept, this, key as string);
    if (key === DRAFT) return this;
    return key === Symbol.toPrimitive ? objectToPrimitive : undefined;
  }

  has(_: object, key: string | symbol): boolean {
    return this.owns(key);
  }

  ownKeys(): string[] {
    const keys = keysOf(this.base);
    this.scope.listed(keys);
    if (this.#written === undefined && this.#deleted === undefined) return keys;
    // An object puts integer keys first, in ascending order.
    const ordered: Record<string | symbol, true> = Object.create(null);
    for (const key of keys) if (!this.#deleted?.has(key)) ordered[key] = true;
    for (const key of this.#written?.keys() ?? []) ordered[key] = true;
    return Object.keys(ordered);
  }

  set(_: object, key: string | symbol, value: unknown): boolean {
    this.beforeWrite();
    if (typeof key !== 'string') throw invalidKey(key);
    this.scope.adopt(value);
    (this.#written ??= new Map()).set(key, value);
    return true;
  }

  deleteProperty(_: object, key: string | symbol): boolean {
    this.beforeWrite();
    if (typeof key !== 'string') throw invalidKey(key);
    this.#written?.delete(key);
    if (fieldOf(this.base, key) !== undefined) (this.#deleted ??= new Set()).add(key);
    return true;
  }

  addPatches(patches: Patch[], store: typeof storedValue = storedValue): void {
    const path = this.path();
    for (const key of this.#deleted ?? []) patches.push([path, key as string]);
    for (const [key, value] of (this.#written ?? []) as Iterable<[string, unknown]>) {
      const kept = this.#kept(key);
      if (value === undefined) {
        // JSON omits an undefined field.
        if (kept !== undefined) patches.push([path, key]);
      } else if (!this.isSame(kept, value)) {
        patches.push([path, key, store(key, value)]);
      }
    }
  }

  discardWrites(): void {
    this.#written = this.#deleted = undefined;
  }

  protected owns(key: string | symbol): boolean {
    return this.#written?.has(key) || this.#kept(key) !== undefined;
  }

  /** The base's value; undefined if it has none, or if the command has ever deleted the field. */
  #kept(key: string | symbol): unknown {
    return this.#deleted?.has(key) ? undefined : fieldOf(this.base, key);
  }
}
