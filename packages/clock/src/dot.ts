import { assertArgument } from '@ds/internal';

/**
 * The name of one update: the `counter`-th of replica `id`. No two updates share a dot. So a dot
 * names one update, while a version vector means "all updates up to this one".
 */
export interface Dot {
  readonly id: string;
  readonly counter: number;
}

export function equalDots(a: Dot, b: Dot): boolean {
  checkDots(a, b);
  return a.counter === b.counter && a.id === b.id;
}

/** A total order, by counter and then by id: a number as `sort` wants it. */
export function compareDots(a: Dot, b: Dot): number {
  checkDots(a, b);
  if (a.counter !== b.counter) return a.counter - b.counter;
  if (a.id === b.id) return 0;
  return a.id < b.id ? -1 : 1;
}

function checkDots(a: Dot, b: Dot): void {
  const areNamed = typeof a?.id === 'string' && typeof b?.id === 'string';
  const areCounted = typeof a?.counter === 'number' && typeof b?.counter === 'number';
  assertArgument(areNamed && areCounted, 'a dot has an id, a string, and a counter, a number');
}
