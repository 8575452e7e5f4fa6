/**
 * Cooperative scheduling for whole-document work. With thousands of items such work would block a
 * server's event loop, so it is written as a generator that yields regularly.
 */
export type Cooperative<Result> = Generator<undefined, Result, undefined>;

/** The number of steps between yields. A step takes a few microseconds. */
export const YIELD_EVERY = 256;

/** Calls `act` for each element, yielding every {@link YIELD_EVERY} elements. */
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
