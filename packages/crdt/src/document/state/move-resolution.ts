/**
 * Resolves concurrent moves. An item's position is its last active placement that is not skipped.
 *
 * Two replicas may concurrently move A into B and B into A. The move that is later in the total
 * order would create a cycle, so it is skipped and its item stays in place. Later moves do not
 * affect that decision. The result equals a sequential execution in the total order, regardless of
 * arrival order.
 *
 * Cost: for the last move in the order, one step per ancestor of its destination. A move that
 * arrives late repeats this for each later move of an item with children.
 * Source: M. Kleppmann et al., "A highly-available move operation for replicated trees", 2021.
 */
import { all, type Item, type Placement, type Revertible } from './contents.ts';

export class MoveResolver {
  readonly #isBefore: (a: Revertible, b: Revertible) => boolean;
  /** The moves into other items, in the total order. Only these can create a cycle. */
  readonly #moves: Placement[] = [];

  constructor(isBefore: (a: Revertible, b: Revertible) => boolean) {
    this.#isBefore = isBefore;
  }

  /**
   * Re-evaluates the moves after `place` was added, reverted or restored. Returns the items whose
   * winning placement may have changed.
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

  /**
   * Whether a move puts its item into itself or a descendant, as of the move's place in the order.
   */
  #createsCycle(move: Placement): boolean {
    let around: Item | undefined = move.item.isParent ? move.list.item : undefined;
    while (around !== undefined && around !== move.item) {
      around = (around.places ? this.#winner(around, move)?.list : around.container)?.item;
    }
    return around !== undefined;
  }

  /** Returns an item's winning placement, considering only those before `move` if it is given. */
  #winner({ id, places }: Item, move?: Placement): Placement | undefined {
    const moved = all(places).findLast(
      (each) =>
        each.isActive &&
        !each.skipped &&
        each.event !== id &&
        (!move || this.#isBefore(each, move)),
    );
    // The creating placement always ranks first, even if a malicious author ordered it otherwise.
    return moved ?? all(places).find(({ event }) => event === id);
  }
}
