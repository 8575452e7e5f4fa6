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
import { checkSave, malformed } from '../../errors.ts';
import { type Cooperative, runYielding } from '../history/cooperative-scheduling.ts';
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
    return this.electWinners(
      place,
      this.affectedBy(place).filter((move) => this.recheck(move)),
    );
  }

  /** The first step of {@link settle}. Returns the moves to check again, in the total order. */
  affectedBy(place: Placement): Placement[] {
    const moves = this.#moves;
    let at = moves.length;
    while (at > 0 && !this.#isBefore(moves[at - 1] as Placement, place)) at -= 1;
    if (place.list.item.container && moves[at] !== place) moves.splice(at, 0, place);
    return moves.slice(at);
  }

  /** The second step, for each of those moves. Decides if it is skipped, and returns if that changed. */
  recheck(move: Placement): boolean {
    const wasSkipped = move.skipped;
    move.skipped = this.#createsCycle(move);
    return move.skipped !== wasSkipped;
  }

  /** The last step. Returns the items of `place` and of the `changed` moves. */
  electWinners(place: Placement, changed: readonly Placement[]): Iterable<Item> {
    const items = new Set([place.item]);
    for (const { item } of changed) items.add(item);
    for (const item of items) item.winner = this.#winner(item);
    return items;
  }

  /**
   * Resolves the moves that came with a save. In the total order, none of them arrives late.
   * @param baseEvents the moves before this event are from a base snapshot, which has no skipped ones
   */
  *restore(moves: Placement[], baseEvents: number): Cooperative<void> {
    const fromBase = moves.filter(({ event }) => event < baseEvents);
    for (const move of fromBase) {
      checkSave(move.isActive);
      move.item.winner = move;
    }
    yield* checkNesting(fromBase.map(({ item }) => item));

    const later = moves.slice(fromBase.length).sort((a, b) => (this.#isBefore(a, b) ? -1 : 1));
    yield* runYielding(later, (move) => void this.settle(move));
    for (const { item } of moves) item.settle();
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

/** @throws {CrdtError} `CRDT_MALFORMED` if one of the `moved` items is its own ancestor. */
export function* checkNesting(moved: readonly (Item | undefined)[]): Cooperative<void> {
  const seen = new Set<Item>();
  yield* runYielding(moved, (item) => {
    const path = new Set<Item>();
    for (let at = item; at && !seen.has(at); at = (at.winner?.list ?? at.container)?.item) {
      if (path.has(at)) throw malformed('item contains itself');
      path.add(at);
    }
    for (const each of path) seen.add(each);
  });
}
