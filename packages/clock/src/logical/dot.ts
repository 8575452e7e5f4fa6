import { assertArgument } from '@ds/internal';

/**
 * The unique id of one update: the `counter`-th of replica `id`. Unlike a version vector entry, it
 * does not include the replica's earlier updates.
 */
export interface Dot {
  /** The replica that made the update. */
  readonly id: string;
  /** The update's sequence number at that replica, from 1. */
  readonly counter: number;
}

/**
 * Whether both dots name the same update.
 * @advanced For implementing a CRDT.
 */
export function equalDots(a: Dot, b: Dot): boolean {
  checkDots(a, b);
  return a.counter === b.counter && a.id === b.id;
}

/**
 * A total order by counter and then by id, suitable for `sort`.
 * @advanced For implementing a CRDT.
 */
export function compareDots(a: Dot, b: Dot): number {
  checkDots(a, b);
  if (a.counter !== b.counter) return a.counter - b.counter;
  if (a.id === b.id) return 0;
  return a.id < b.id ? -1 : 1;
}

function checkDots(a: Dot, b: Dot): void {
  const areNamed = typeof a?.id === 'string' && typeof b?.id === 'string';
  const areCounted = typeof a?.counter === 'number' && typeof b?.counter === 'number';
  assertArgument(areNamed && areCounted, 'a dot must have a string id and a numeric counter');
}
