/**
 * The reference model of FugueMax: one record per character, a set of known events per edit, and
 * positions found by counting. It has no runs, trees or caches.
 */
export interface NaiveEvent {
  readonly id: string;
  readonly replica: number;
  readonly sequence: number;
  /** The ids of all events that the author had seen. */
  readonly known: ReadonlySet<string>;
  readonly position: number;
  /** The inserted character. Undefined for a deletion. */
  readonly character: string | undefined;
  /** For a revert, the ids of the events that it reverts or restores. */
  readonly reverts?: readonly string[];
}

interface Item {
  readonly event: NaiveEvent;
  readonly left: Item | undefined;
  readonly rightParent: Item | undefined;
  readonly deletedBy: Set<string>;
}

export class NaiveText {
  readonly #items: Item[] = [];
  readonly #applied: Set<string> = new Set();
  /** For each event the events that ever reverted it. */
  readonly #reverted: Map<string, string[]> = new Map();

  /** Applies an event whose dependencies have all been applied. Idempotent. */
  apply(event: NaiveEvent): void {
    if (this.#applied.has(event.id)) return;
    this.#applied.add(event.id);
    if (event.reverts !== undefined) {
      for (const id of event.reverts) {
        this.#reverted.set(id, [...(this.#reverted.get(id) ?? []), event.id]);
      }
    } else if (event.character === undefined) this.#delete(event);
    else this.#insert(event);
  }

  toString(): string {
    const visible = this.#items.filter((item) => this.#isVisible(item, this.#applied));
    return visible.map(({ event }) => event.character).join('');
  }

  #delete({ id, known, position }: NaiveEvent): void {
    const visible = this.#items.filter((item) => this.#isVisible(item, known));
    const item = visible[position];
    if (item === undefined) throw new RangeError(`nothing to delete at ${position}`);
    item.deletedBy.add(id);
  }

  #insert(event: NaiveEvent): void {
    const items = this.#items;
    let start = 0;
    for (let seen = 0; seen < event.position; start += 1) {
      if (this.#isVisible(items[start] as Item, event.known)) seen += 1;
    }
    const left = items[start - 1];
    const next = items.slice(start).find((item) => event.known.has(item.event.id));
    const rightParent = next?.left === left ? next : undefined;
    const item: Item = { event, left, rightParent, deletedBy: new Set() };
    items.splice(this.#placeFor(item, start), 0, item);
  }

  #placeFor(item: Item, start: number): number {
    const items = this.#items;
    const leftOf = (of: Item | undefined): number => (of === undefined ? -1 : items.indexOf(of));
    const rightOf = (of: Item | undefined): number =>
      of === undefined ? items.length : items.indexOf(of);
    let place = start;
    let scanning = false;
    for (let at = start; at < items.length; at += 1) {
      const other = items[at] as Item;
      if (item.event.known.has(other.event.id)) break;
      const left = leftOf(other.left);
      if (left < start - 1) break;
      if (left === start - 1) {
        const right = rightOf(other.rightParent);
        const ownRight = rightOf(item.rightParent);
        if (right === ownRight) {
          if (isFirst(item.event, other.event)) break;
          scanning = false;
        } else scanning = right < ownRight;
      }
      if (!scanning) place = at + 1;
    }
    return place;
  }

  /** Whether, at version `known`, an item's insertion is active and none of its deletions is. */
  #isVisible({ event, deletedBy }: Item, known: ReadonlySet<string>): boolean {
    const isActive = (id: string): boolean => {
      const reverts = (this.#reverted.get(id) ?? []).filter((revert) => known.has(revert));
      return known.has(id) && reverts.length % 2 === 0;
    };
    return isActive(event.id) && ![...deletedBy].some(isActive);
  }
}

function isFirst(a: NaiveEvent, b: NaiveEvent): boolean {
  return a.replica === b.replica ? a.sequence < b.sequence : a.replica < b.replica;
}
