/**
 * Work on a whole document, in slices: with thousands of items it takes longer than anybody on a
 * server may wait. Whoever does it has pauses in which others get their turn.
 */
export type Cooperative<Result> = Generator<undefined, Result, undefined>;

/** After so many steps, each of a few microseconds, there is a pause. */
export const YIELD_EVERY = 256;

/** Does something with each element of a list. */
export function* runYielding<Of>(all: readonly Of[], act: (each: Of) => void): Cooperative<void> {
  for (let nth = 0; nth < all.length; nth += 1) {
    if (nth % YIELD_EVERY === YIELD_EVERY - 1) yield;
    act(all[nth] as Of);
  }
}

export function runToCompletion<Result>(work: Cooperative<Result>): Result {
  let slice = work.next();
  while (!slice.done) slice = work.next();
  return slice.value;
}
