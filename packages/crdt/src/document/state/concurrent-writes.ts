/**
 * Tracks the current values of multi-value registers by reference counting.
 *
 * A write is in effect if it is active or superseded. A write in effect supersedes the earlier
 * writes that it lists, so undoing a write in the middle of a chain does not revive older ones. The
 * current values are the active writes that are not superseded.
 *
 * Cost: O(listed writes) per change, plus the chain of reverted writes behind them.
 */
import type { Item, Revertible, Write } from './contents.ts';

interface Tracked {
  readonly write: Write;
  /** The current values of the write's register. */
  readonly current: Set<Write>;
  readonly replaced: readonly Tracked[];
  /** The number of writes in effect that list this one. */
  successors: number;
  isInEffect: boolean;
}

export class ConcurrentWrites {
  readonly #isBefore: (a: Revertible, b: Revertible) => boolean;
  readonly #byEvent: Map<number, Tracked> = new Map();
  readonly #current: Map<string, Set<Write>> = new Map();

  constructor(isBefore: (a: Revertible, b: Revertible) => boolean) {
    this.#isBefore = isBefore;
  }

  /** Returns the current writes of a register, in the total order. */
  of(item: Item, key: string): Write[] {
    const current = this.#current.get(item.id + key) ?? [];
    return [...current].sort((a, b) => (this.#isBefore(a, b) ? -1 : 1));
  }

  add(item: Item, key: string, write: Write): void {
    const current = this.#current.get(item.id + key) ?? new Set();
    this.#current.set(item.id + key, current);
    const replaced = (write.replaced ?? []).flatMap((event) => {
      const other = this.#byEvent.get(event);
      return other?.current === current && this.#isBefore(other.write, write) ? [other] : [];
    });
    this.#byEvent.set(write.event, { write, current, replaced, successors: 0, isInEffect: false });
    this.update(write.event);
  }

  /** Must be called after a write was reverted or restored. */
  update(event: number): void {
    const stack = [this.#byEvent.get(event)];
    for (let each = stack.pop(); each !== undefined; each = stack.pop()) {
      const { write, current, replaced, successors } = each;
      if (write.isActive && successors === 0) current.add(write);
      else current.delete(write);
      if (each.isInEffect === (write.isActive || successors > 0)) continue;
      each.isInEffect = !each.isInEffect;
      for (const other of replaced) {
        other.successors += each.isInEffect ? 1 : -1;
        stack.push(other);
      }
    }
  }
}
