/** Keeps a member on a worker thread from the functions that need its internals. */

/** Marks the handle on the application's thread, for all copies of this package. */
export const THREADED: symbol = /* @__PURE__ */ Symbol.for('@ds/cluster/threaded');

/** @throws {TypeError} if `cluster` was opened with `thread` */
export function refuseThreaded(who: string, cluster: unknown): void {
  if (Object(cluster)[THREADED] !== true) return;
  throw new TypeError(
    `${who} must run on the member's thread, and this cluster was opened with thread: use it in the start function of thread.module; see docs/thread.md in @ds/cluster`,
  );
}
