/**
 * Work under a lock: told when it would wait for itself, and reported when it does not stop.
 *
 * Node passes on to all that the work starts which locks it works under, also to what the work does
 * not await. Cost: a step for each lock around whoever asks for another one; and before Node 24
 * each promise of the process takes about 0.25 us more, from the first lock on.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { Clock, Timer } from '@ds/clock';
import { invokeSafely, offAbort, onAbort, orAborted } from '@ds/internal';
import type { HeldLock } from '@ds/raft/coordination';

export interface WorkOptions {
  /** Whose lock it is: a process may use several clusters. */
  readonly session: object;
  readonly lock: string;
  readonly held: HeldLock;
  /** Tells the work to stop. */
  readonly stop: AbortSignal;
  /** From then on nobody waits for the work any more. */
  readonly abandoned: AbortSignal;
  readonly clock: Clock;
  /** How long the work may take to stop before that is a problem. */
  readonly patienceMs: number;
  readonly onProblem: (problem: string) => void;
}

interface Around extends Pick<WorkOptions, 'session' | 'lock' | 'held'> {
  readonly outer: Around | undefined;
}

const around = new AsyncLocalStorage<Around>();

/** Whether the caller is work under this very lock, which is still held. */
export function isUnder(session: object, lock: string): boolean {
  for (let one = around.getStore(); one !== undefined; one = one.outer) {
    if (one.session === session && one.lock === lock && !one.held.lost.aborted) return true;
  }
  return false;
}

export async function doWork<T>(options: WorkOptions, work: () => T | PromiseLike<T>): Promise<T> {
  const { session, lock, held, stop, abandoned, clock, patienceMs, onProblem } = options;
  let timer: Timer | undefined;
  const told = (): void => {
    timer = clock.setTimer(patienceMs, () => {
      const late = `goes on ${patienceMs / 1_000} s after it was told to stop`;
      const what = `the work under the lock '${lock}' ${late}: have it end when held.signal aborts`;
      invokeSafely('cluster', onProblem, what);
    });
  };
  if (stop.aborted) told();
  else onAbort(stop, told);
  const doing = async (): Promise<T> => work();
  try {
    const done = around.run({ session, lock, held, outer: around.getStore() }, doing);
    return await orAborted(done, abandoned);
  } finally {
    offAbort(stop, told);
    timer?.cancel();
  }
}
