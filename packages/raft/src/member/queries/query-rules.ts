/**
 * Decides whether a query is answered, waits, is forwarded or is refused. query-router.ts acts on
 * `routeOf`, and local-reads.ts on `readinessOf`.
 *
 * Every route is linearizable, because whichever member answers first obtains a read index, and answers
 * only from a state that is `ready`. So a wrong guess about a stall or a removal costs only time.
 */

/** Why an attempt has given no answer. The query is then routed again. */
export type NoAnswer =
  /** This member cannot answer from its own state, so another must. */
  | 'ask-others'
  /** The facts have changed, or the others have not answered, so every route is open again. */
  | 'start-over';

export interface QueryFacts {
  /** The result of this query's previous attempt; `start-over` for the first. */
  readonly previous: NoAnswer;
  /** Whether the caller has passed `maxStalenessMs`. */
  readonly acceptsStale: boolean;
  readonly isLeader: boolean;
  /** Whether this member seems to have been removed from its group (membership/own-removal.ts). */
  readonly isRemoved: boolean;
  /** Whether this follower has stopped applying entries, as on a full disk (stalled-reads.ts). */
  readonly isStalled: boolean;
  /** Only with `apply`: whether the states of all members differ from the acknowledged one. */
  readonly haveAllDiverged: boolean;
}

export type QueryRoute =
  | 'answer-as-leader'
  | 'answer-as-follower'
  /** One attempt at the leader. */
  | 'forward-to-leader'
  /** Attempts at the group's current members, for as long as this member is outside it. */
  | 'forward-to-group'
  /** One attempt at each member that has reported a usable state. */
  | 'forward-to-usable-peers'
  | 'refuse';

export function routeOf(facts: QueryFacts): QueryRoute {
  if (facts.previous === 'start-over') {
    if (facts.isLeader) return 'answer-as-leader';
    // A removed member gets no more entries, so its state can serve only a query that may be stale.
    if (!facts.isRemoved || facts.acceptsStale) {
      // A stalled follower would wait for entries that it cannot store.
      return facts.isStalled ? 'forward-to-leader' : 'answer-as-follower';
    }
  }

  // This member's own state is ruled out.
  if (facts.haveAllDiverged) return 'refuse';
  return facts.isRemoved ? 'forward-to-group' : 'forward-to-usable-peers';
}

/** Under `execute`, all three hold from the group's first effect on. */
export interface StateFacts {
  /** False if the state is known to differ from the leader's, or is being replaced. */
  readonly isUsable: boolean;
  /** False while the state is this member's own `initial`, which the leader's is about to replace. */
  readonly isInitialized: boolean;
  /** False until the checksum of the commands of `apply` has been compared with the leader's. */
  readonly isConfirmed: boolean;
}

export type Readiness = 'ready' | 'wait-for-first-effect' | 'wait-for-confirmation' | 'unusable';

/** Whether the local state may answer a query that has its read index. */
export function readinessOf({ isUsable, isInitialized, isConfirmed }: StateFacts): Readiness {
  if (!isUsable) return 'unusable';
  if (!isInitialized) return 'wait-for-first-effect';
  return isConfirmed ? 'ready' : 'wait-for-confirmation';
}
