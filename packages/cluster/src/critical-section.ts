/**
 * Runs the callback of a lock, detects reentrant acquisition, and reports a callback that ignores
 * its abort signal.
 *
 * `AsyncLocalStorage` propagates the held locks to every task that the callback starts, awaited or
 * not. Cost: O(nesting depth) per acquisition. Before Node 24, every promise in the process also
 * takes about 0.25 us longer from the first lock on.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { Clock, Timer } from '@ds/clock';
import { invokeSafely, offAbort, onAbort, orAborted } from '@ds/internal';
import type { HeldLock } from '@ds/raft/coordination';

export interface CriticalSectionOptions {
  /** The cluster handle that holds the lock: a process may use several clusters. */
  readonly owner: object;
  readonly lock: string;
  readonly held: HeldLock;
  /** Asks the callback to stop. */
  readonly stop: AbortSignal;
  /** Aborts when the caller stops waiting for the callback. */
  readonly abandoned: AbortSignal;
  readonly clock: Clock;
  /** How long the callback may run after `stop` before an alert is raised. */
  readonly stopTimeoutMs: number;
  readonly onProblem: (problem: string) => void;
}

interface LockScope extends Pick<CriticalSectionOptions, 'owner' | 'lock' | 'held'> {
  readonly outer: LockScope | undefined;
}

const lockScope = new AsyncLocalStorage<LockScope>();

/** Whether the caller runs inside the critical section of this lock, and it is still held. */
export function holdsLock(owner: object, lock: string): boolean {
  for (let one = lockScope.getStore(); one !== undefined; one = one.outer) {
    if (one.owner === owner && one.lock === lock && !one.held.lost.aborted) return true;
  }
  return false;
}

export async function runLocked<T>(
  options: CriticalSectionOptions,
  work: () => T | PromiseLike<T>,
): Promise<T> {
  const { owner, lock, held, stop, abandoned, clock, stopTimeoutMs, onProblem } = options;
  let timer: Timer | undefined;
  const onStop = (): void => {
    timer = clock.setTimer(stopTimeoutMs, () => {
      const late = `is still running ${stopTimeoutMs / 1_000} s after it was aborted`;
      const what = `the callback of lock '${lock}' ${late}: it must return when held.signal aborts`;
      invokeSafely('cluster', onProblem, what);
    });
  };
  if (stop.aborted) onStop();
  else onAbort(stop, onStop);
  const doing = async (): Promise<T> => work();
  try {
    const done = lockScope.run({ owner, lock, held, outer: lockScope.getStore() }, doing);
    return await orAborted(done, abandoned);
  } finally {
    offAbort(stop, onStop);
    timer?.cancel();
  }
}
