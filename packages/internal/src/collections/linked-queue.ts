/** A doubly linked queue. Unlike an array, it removes any entry in O(1). */
export interface Link<Item> {
  readonly item: Item;
  previous: Link<Item> | undefined;
  next: Link<Item> | undefined;
}

export class LinkedQueue<Item> {
  #head: Link<Item> | undefined;
  #tail: Link<Item> | undefined;
  #length = 0;

  get length(): number {
    return this.#length;
  }

  get first(): Item | undefined {
    return this.#head?.item;
  }

  /** @returns the handle for {@link remove} */
  push(item: Item): Link<Item> {
    const link: Link<Item> = { item, previous: this.#tail, next: undefined };
    if (this.#tail) this.#tail.next = link;
    else this.#head = link;
    this.#tail = link;
    this.#length += 1;
    return link;
  }

  shift(): Item | undefined {
    return this.#head && this.remove(this.#head);
  }

  pop(): Item | undefined {
    return this.#tail && this.remove(this.#tail);
  }

  /** @param link must still be in this queue */
  remove(link: Link<Item>): Item {
    const { item, previous, next } = link;
    // A removed link that is already in V8's old generation would keep its successor alive until a
    // full collection, and so all later links and their items.
    link.previous = link.next = undefined;
    if (previous) previous.next = next;
    else this.#head = next;
    if (next) next.previous = previous;
    else this.#tail = previous;
    this.#length -= 1;
    return item;
  }
}
