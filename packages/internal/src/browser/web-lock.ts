/** Web Locks as a resource to hold, instead of a scope to run in. */

/** Resolves once others can acquire the lock. */
export type ReleaseLock = () => Promise<void>;

/**
 * Acquires a Web Lock, and keeps it until the returned function is called or this context ends.
 * Resolves with `undefined` only if `ifAvailable` is set and the lock is taken.
 */
export function holdWebLock(name: string, options: LockOptions): Promise<ReleaseLock | undefined> {
  return new Promise((resolve, reject) => {
    const released: Promise<unknown> = navigator.locks.request(name, options, (lock) => {
      if (lock === null) return resolve(undefined);
      return new Promise<void>((release) => {
        resolve(async () => {
          release();
          await released;
        });
      });
    });
    released.catch(reject);
  });
}
