/**
 * Runs the callback of a lock, detects reentrant acquisition, and reports a callback that ignores
 * its abort signal.
 *
 * `AsyncLocalStorage` propagates the held locks to every task that the callback starts, awaited or
 * not. A request from such a task deadlocks only if the callback waits for it. That is evident when
 * the callback is in the request's async stack trace; any other request waits its turn, and a long
 * wait raises an alert.
 *
 * Cost: O(nesting depth) per acquisition.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { type Clock, sleep, type Timer } from '@ds/clock';
import { eitherSignal, invokeSafely, offAbort, onAbort, orAborted } from '@ds/internal';
import type { HeldLock } from '@ds/raft/coordination';
import { ClusterError } from '../../errors.ts';
import { STORE_LOCKS } from '../keys/value-format.ts';
import { expiryOf } from './lock-ticket.ts';

export interface CriticalSectionOptions {
  /** The cluster handle that holds the lock: a process may use several clusters. */
  readonly owner: object;
  readonly lock: string;
  readonly held: HeldLock;
  /** Asks the callback to stop, as does `held.lost`. */
  readonly stop: AbortSignal;
  /** Aborts when the caller stops waiting for the callback. */
  readonly abandoned: AbortSignal;
  readonly clock: Clock;
  /** How long the callback may run after `stop` before an alert is raised. */
  readonly stopTimeoutMs: number;
  readonly onProblem: (problem: string) => void;
}

interface LockScope extends Pick<CriticalSectionOptions, 'owner' | 'lock' | 'held'> {
  /** The function name under which the callback's caller appears in async stack traces. */
  readonly frame: string;
  readonly outer: LockScope | undefined;
}

interface LockRequest
  extends Pick<CriticalSectionOptions, 'owner' | 'lock' | 'clock' | 'onProblem'> {
  readonly signal: AbortSignal;
}

/** How often a waiting task checks whether the callback that started it has begun to await it. */
const RECHECK_MS = 1_000;
/** The number of such checks after which an alert is raised. */
const CHECKS_BEFORE_ALERT = 10;
/** Each `return promise` between the callback and the request takes up to three to be linked. */
const LINKING_MICROTASKS = 30;
const MAX_FRAMES = 100;

const lockScope = new AsyncLocalStorage<LockScope>();
let sections = 0;

/**
 * Calls `acquire`, guarding against a deadlock if the caller was started under the same lock.
 * @throws {ClusterError} `CLUSTER_REENTRANT`
 */
export function acquireNested(
  request: LockRequest,
  acquire: (signal: AbortSignal) => Promise<HeldLock>,
): Promise<HeldLock> {
  const { owner, lock, signal } = request;
  for (let one = lockScope.getStore(); one !== undefined; one = one.outer) {
    const isHeld = one.owner === owner && one.lock === lock && !one.held.lost.aborted;
    if (isHeld) return acquireAfter(one, request, acquire);
  }
  return acquire(signal);
}

async function acquireAfter(
  { frame, held }: LockScope,
  { lock, clock, signal, onProblem }: LockRequest,
  acquire: (signal: AbortSignal) => Promise<HeldLock>,
): Promise<HeldLock> {
  const cause = `lock '${lock}' is not reentrant, but its own callback requested it`;
  for (let count = 0; count < LINKING_MICROTASKS; count += 1) await undefined;
  if (isAwaitedBy(frame)) throw new ClusterError('CLUSTER_REENTRANT', cause);
  const deadlock = new AbortController();
  const settled = new AbortController();
  const acquiring = acquire(eitherSignal(signal, deadlock.signal));
  void Promise.allSettled([acquiring]).then(() => settled.abort());
  const until = eitherSignal(settled.signal, held.lost);
  for (let checks = 1; ; checks += 1) {
    await sleep(clock, RECHECK_MS, until).catch(() => {});
    if (until.aborted) return acquiring;
    if (isAwaitedBy(frame)) deadlock.abort(new ClusterError('CLUSTER_REENTRANT', cause));
    else if (checks === CHECKS_BEFORE_ALERT) {
      const problem =
        `a task started under lock '${lock}' has waited ${(checks * RECHECK_MS) / 1_000} s for ` +
        'the same lock. Locks are not reentrant: if the callback waits for that task, both are ' +
        'deadlocked';
      invokeSafely('cluster', onProblem, problem);
    }
  }
}

/** Whether a function named `frame` awaits the caller (https://v8.dev/docs/stack-trace-api). */
function isAwaitedBy(frame: string): boolean {
  const { prepareStackTrace, stackTraceLimit } = Error;
  const trace: { stack?: unknown } = {};
  // `Reflect.set` does not throw if the intrinsics are frozen. Only the alert remains then.
  Reflect.set(Error, 'stackTraceLimit', MAX_FRAMES);
  Reflect.set(Error, 'prepareStackTrace', (_: Error, sites: NodeJS.CallSite[]) =>
    sites.some((site) => site.getFunctionName() === frame),
  );
  try {
    Error.captureStackTrace(trace);
    return trace.stack === true;
  } finally {
    Reflect.set(Error, 'stackTraceLimit', stackTraceLimit);
    Reflect.set(Error, 'prepareStackTrace', prepareStackTrace);
  }
}

export async function runLocked<T>(
  options: CriticalSectionOptions,
  work: () => T | PromiseLike<T>,
): Promise<T> {
  const { owner, lock, held, stop, abandoned, clock, stopTimeoutMs, onProblem } = options;
  let timer: Timer | undefined;
  const onStop = (): void => {
    timer ??= clock.setTimer(stopTimeoutMs, () => {
      const late = `is still running ${stopTimeoutMs / 1_000} s after it was aborted`;
      const shown = lock.replace('\0', '');
      const what = `the callback of lock '${shown}' ${late}: it must return when held.signal aborts`;
      invokeSafely('cluster', onProblem, what);
    });
  };
  const lost = expiryOf(held);
  if (stop.aborted || lost.aborted) onStop();
  onAbort(stop, onStop);
  onAbort(lost, onStop);
  const frame = `criticalSection${sections++}`;
  // The `await` keeps this function in async stack traces.
  const doing = async (): Promise<T> => await work();
  Object.defineProperty(doing, 'name', { value: frame });
  try {
    // A store's leader requests no lock, so its process is spared the cost for every promise.
    if (lock.startsWith(STORE_LOCKS)) return await orAborted(doing(), abandoned);
    const done = lockScope.run({ owner, lock, held, frame, outer: lockScope.getStore() }, doing);
    return await orAborted(done, abandoned);
  } finally {
    offAbort(stop, onStop);
    offAbort(lost, onStop);
    timer?.cancel();
  }
}
