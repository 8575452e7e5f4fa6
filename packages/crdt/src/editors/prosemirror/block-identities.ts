/**
 * Gives every block an *identity*: an item that no other block has. `keyOf`, the cached values and
 * drafts know a block only by it.
 *
 * It is usually the block's record. Concurrent edits can leave a block without a record of its own:
 * text survives the deletion of its block, or an insertion splits a container in two. Such a block
 * has a *stand-in*, which is derived from the sequence, and so is the same on all replicas. A draft
 * replaces it with a record when it needs one (block-structure.ts).
 */
import { Item } from '../../document/state/contents.ts';
import type { Entry } from './block-tree.ts';

type Entries = ReadonlyMap<Item, Entry>;

export class BlockIdentities {
  /** They outlive a parse, so that a block from an earlier `value` is found again. */
  readonly #standIns: Map<string, Item> = new Map();
  /** The records that drafts have given to blocks, by the identities that those had before. */
  readonly #successors: WeakMap<Item, Item> = new WeakMap();
  /** The records that several blocks have. */
  readonly #shared: Set<Item> = new Set();

  /** Begins a parse. */
  reset(): void {
    this.#shared.clear();
  }

  /** Returns the identity of a block that has a record, given the blocks before it. */
  ofRecord(record: Item, earlier: Entries): Item {
    let identity = record;
    for (let nth = 1; earlier.has(identity); nth += 1) {
      this.#shared.add(record);
      identity = this.#standIn(record.id, `.${nth}`);
    }
    return identity;
  }

  /** Returns the identity of a line without a record, which starts with the character `element`. */
  ofText(element: number): Item {
    return this.#standIn(element, '');
  }

  isShared(record: Item): boolean {
    return this.#shared.has(record);
  }

  /** Whether an identity is a record that only its block has, and that was never replaced. */
  isOwnRecord(identity: Item): boolean {
    const isRecord = identity.key === undefined;
    return isRecord && !this.#shared.has(identity) && !this.#successors.has(identity);
  }

  replace(identity: Item, record: Item): void {
    this.#successors.set(identity, record);
  }

  /** Returns the block that has an identity, or had it before a draft replaced it. */
  find(identity: Item, entries: Entries): Entry | undefined {
    let each: Item | undefined = identity;
    while (each && !entries.has(each)) each = this.#successors.get(each);
    return each && entries.get(each);
  }

  /** `keyOf` returns the id of `event`, followed by `suffix`. */
  #standIn(event: number, suffix: string): Item {
    let item = this.#standIns.get(event + suffix);
    if (item === undefined) {
      item = new Item(event, undefined, suffix);
      // It counts as a list item, which no stored list contains.
      item.places = [];
      this.#standIns.set(event + suffix, item);
    }
    return item;
  }
}
