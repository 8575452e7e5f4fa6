/**
 * Gives every block of a `content()` field an *identity*: an `Item` that no other block has. `keyOf`,
 * the cached values and the drafts know a block only by it, because each parse of the field (layout.ts)
 * creates new `Entry` objects for all blocks.
 *
 * The identity is usually the block's *record*, the stored item with its type and attributes.
 * Concurrent edits can leave a block without a record of its own, in two ways:
 *
 * - Text that was typed into a deleted block survives, as a block without a record.
 * - An insertion splits a container into two blocks with one record. The first has it as its identity.
 *
 * Such a block gets a *stand-in*: an `Item` that is not stored. It is derived from the block's first
 * character or from the shared record, and so is the same on all replicas. When a draft must write to
 * the block, it gives the block a record (block-structure.ts), which is the *successor* of the
 * stand-in.
 */
import { Item } from '../../../document/state/contents.ts';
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

  /** Returns the identity of a table's vacant cell (table-rebuilder.ts). */
  ofVacancy(table: Item, place: string): Item {
    return this.#standIn(table.id, `.${place}`);
  }

  isShared(record: Item): boolean {
    return this.#shared.has(record);
  }

  /** Whether an identity is a record that only its block has, and that was never replaced. */
  isOwnRecord(identity: Item): boolean {
    // Only a stand-in has a `key`, in which it keeps its suffix.
    const isRecord = identity.key === undefined;
    return isRecord && !this.#shared.has(identity) && !this.#successors.has(identity);
  }

  /** Records that a draft has given a block a new record, or its former one. */
  replace(identity: Item, record: Item): void {
    this.#successors.delete(record);
    this.#successors.set(identity, record);
  }

  /** Returns the block that has an identity, or had it before a draft replaced it. */
  find(identity: Item, entries: Entries): Entry | undefined {
    let each: Item | undefined = identity;
    while (each && !entries.has(each)) each = this.#successors.get(each);
    return each && entries.get(each);
  }

  /**
   * A stand-in has the id of `event`, so it reads the fields of the record that this event created, if
   * any. `keyOf` returns that id followed by `suffix`, which tells the blocks of one record apart.
   */
  #standIn(event: number, suffix: string): Item {
    let item = this.#standIns.get(event + suffix);
    if (item === undefined) {
      item = new Item(event, undefined, suffix);
      // Only a list item has `places`, and `keyOf` accepts only list items.
      item.places = [];
      this.#standIns.set(event + suffix, item);
    }
    return item;
  }
}
