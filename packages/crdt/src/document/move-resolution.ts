/**
 * Which of the places that items were given count: of each item the last one in force, but for
 * moves that have given way.
 *
 * Two people may move A into B and B into A at once. In the order of all events the later move
 * would then put its item inside of itself: it gives way, and the item stays where it was. What is
 * moved later changes nothing about that. So the result is always what it would be had people moved
 * their items one after the other, in whatever order a copy heard of it.
 *
 * Cost: of a move that is the last in the order, a step for each item around its new place; of one
 * that comes late, the same for each later move of an item that has something in it.
 * Source: M. Kleppmann and others, "A highly-available move operation for replicated trees", 2021.
 */
import { all, type Item, type Placement, type Revertible } from './contents.ts';

export class MoveResolver {
  readonly #isBefore: (a: Revertible, b: Revertible) => boolean;
  /** The moves into other items, in order: only these can put an item inside of itself. */
  readonly #moves: Placement[] = [];

  constructor(isBefore: (a: Revertible, b: Revertible) => boolean) {
    this.#isBefore = isBefore;
  }

  /**
   * An item was moved to `place`, or that was taken back or done again. Returns all items whose
   * seat may have changed.
   */
  settle(place: Placement): Iterable<Item> {
    const moves = this.#moves;
    let at = moves.length;
    while (at > 0 && !this.#isBefore(moves[at - 1] as Placement, place)) at -= 1;
    if (place.list.item.container && moves[at] !== place) moves.splice(at, 0, place);
    const changed = new Set([place.item]);
    for (const move of moves.slice(at)) {
      if (move.skipped === this.#createsCycle(move)) continue;
      move.skipped = !move.skipped;
      changed.add(move.item);
    }
    for (const item of changed) item.winner = this.#winner(item);
    return changed;
  }

  /** Whether a move puts its item into itself, or into something that was in it by then. */
  #createsCycle(move: Placement): boolean {
    let around: Item | undefined = move.item.isParent ? move.list.item : undefined;
    while (around !== undefined && around !== move.item) {
      around = (around.places ? this.#winner(around, move)?.list : around.container)?.item;
    }
    return around !== undefined;
  }

  /** The place of an item that counts, or did before `move`. */
  #winner({ id, places }: Item, move?: Placement): Placement | undefined {
    const moved = all(places).findLast(
      (each) =>
        each.isActive &&
        !each.skipped &&
        each.event !== id &&
        (!move || this.#isBefore(each, move)),
    );
    // Where it was made comes first, whatever its author has made up about the order.
    return moved ?? all(places).find(({ event }) => event === id);
  }
}
