/** Searches the wait-for graph, whose edges follow from the queues of the lock table. */
import type { LockOwner, LockRequest } from './two-phase-locking.ts';

/** An owner on a cycle, and the key that it waits for. */
export interface Wait {
  readonly owner: LockOwner;
  readonly key: string;
}

/** Finds a shortest cycle of waits through `origin`, by breadth-first search. */
export function shortestCycle(origin: LockOwner): Wait[] | undefined {
  const reached = new Map<LockOwner, Wait | undefined>([[origin, undefined]]);
  for (const owner of reached.keys()) {
    for (const request of owner.waiting) {
      for (const [other, key] of waitsOf(request)) {
        if (other === origin) {
          const cycle: Wait[] = [];
          let wait: Wait | undefined = { owner, key };
          for (; wait !== undefined; wait = reached.get(wait.owner)) cycle.push(wait);
          return cycle;
        }
        if (!reached.has(other)) reached.set(other, { owner, key });
      }
    }
  }
  return undefined;
}

/**
 * The other owners that a request waits for, each with a key. The walk along the queue ends at the
 * nearest exclusive request of another owner, which itself waits for all requests before it.
 */
export function waitsOf({
  owner,
  mode,
  start,
  queue,
  previous,
  blockers,
}: LockRequest): [LockOwner, string][] {
  const waits: [LockOwner, string][] = [...(blockers ?? [])];
  if (queue?.writer !== undefined) waits.push([queue.writer, start]);
  if (mode === 'exclusive') for (const reader of queue?.readers ?? []) waits.push([reader, start]);
  for (let ahead = previous; ahead !== undefined; ahead = ahead.previous) {
    if (mode === 'exclusive' || ahead.mode === 'exclusive') waits.push([ahead.owner, start]);
    if (ahead.mode === 'exclusive' && ahead.owner !== owner) break;
  }
  return waits.filter(([other]) => other !== owner);
}
