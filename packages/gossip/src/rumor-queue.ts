/** An element of a circular doubly linked list, or the list's head. */
class Link {
  previous: Link = this;
  next: Link = this;

  remove(): void {
    this.previous.next = this.next;
    this.next.previous = this.previous;
  }

  appendTo(head: Link): void {
    this.previous = head.previous;
    this.next = head;
    head.previous.next = this;
    head.previous = this;
  }
}

interface Rumor<Key, Item> extends Link {
  key: Key;
  item: Item;
  bytes: number;
  transmits: number;
}

/**
 * Rumors that await retransmission, least transmitted first (SWIM, section 4.1).
 *
 * Invariant: one rumor per key. Cost: O(1) per rumor added or taken.
 */
export class RumorQueue<Key, Item> {
  readonly #byKey = new Map<Key, Rumor<Key, Item>>();
  /** One list for each number of transmissions so far. */
  readonly #lists: Link[] = [];

  get size(): number {
    return this.#byKey.size;
  }

  has(key: Key): boolean {
    return this.#byKey.has(key);
  }

  /** Adds a rumor, replacing any with the same key. */
  add(key: Key, item: Item, bytes: number): void {
    this.#byKey.get(key)?.remove();
    const rumor = Object.assign(new Link(), { key, item, bytes, transmits: 0 });
    this.#byKey.set(key, rumor);
    rumor.appendTo(this.#list(0));
  }

  delete(key: Key): void {
    this.#byKey.get(key)?.remove();
    this.#byKey.delete(key);
  }

  /** Returns the rumors for one message, and retires those transmitted `limit` times. */
  take(maxBytes: number, limit: number): Item[] {
    if (this.size === 0) return [];
    return this.#select(maxBytes).map((rumor) => {
      rumor.remove();
      rumor.transmits += 1;
      if (rumor.transmits < limit) rumor.appendTo(this.#list(rumor.transmits));
      else this.#byKey.delete(rumor.key);
      return rumor.item;
    });
  }

  #select(maxBytes: number): Rumor<Key, Item>[] {
    const selected: Rumor<Key, Item>[] = [];
    let bytes = 0;
    for (const head of this.#lists) {
      for (let link = head.next; link !== head; link = link.next) {
        const rumor = link as Rumor<Key, Item>;
        bytes += rumor.bytes;
        if (bytes > maxBytes) return selected;
        selected.push(rumor);
      }
    }
    return selected;
  }

  #list(transmits: number): Link {
    while (this.#lists.length <= transmits) this.#lists.push(new Link());
    return this.#lists[transmits]!;
  }
}
