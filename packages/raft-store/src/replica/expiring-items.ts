/**
 * Remembers the items that are being deleted as expired, so that each is read from the engine once.
 *
 * An expiry needs its item three times: the leader looks up the version for its check, every
 * replica validates that check, and the deletion needs the time of the entry in the expiry index.
 * An old key is in no memtable, so those reads would be almost half of the cost of an expiry.
 *
 * Invariant: a remembered item is the one that the next operation would read from the engine.
 * Otherwise replicas could decide differently, because they remember different items. So an item
 * may be added only from a reader that has every applied change, and each change of a key must
 * `forget` it.
 *
 * Cost: the caller forgets the keys of a step when it ends, and no values are kept.
 */
import { NOTHING } from '../format/codec.ts';
import type { Item } from '../format/items.ts';
import type { Key } from '../format/keys.ts';

export class ExpiringItems {
  readonly #items = new Map<Key, Item>();

  /** The item with an empty value, or undefined if the engine must be asked. */
  get(key: Key): Item | undefined {
    return this.#items.size === 0 ? undefined : this.#items.get(key);
  }

  remember(key: Key, { version, expiresAtMs, isLegacyIntent }: Item): void {
    this.#items.set(key, { version, expiresAtMs, isLegacyIntent, value: NOTHING });
  }

  forget(key: Key): void {
    if (this.#items.size > 0) this.#items.delete(key);
  }

  clear(): void {
    this.#items.clear();
  }
}
