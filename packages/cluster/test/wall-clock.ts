/** Lets the keys of a member in real time expire all at once, however long they took to write. */

export const HOUR_MS = 3_600_000;

/** Sets the wall clock of this process forward until the result is disposed. */
export function advanceWallClock(byMs: number): Disposable {
  const { now } = Date;
  Date.now = () => now() + byMs;
  return {
    [Symbol.dispose]() {
      Date.now = now;
    },
  };
}
