/**
 * When a worker tries to admit a saga whose turn has come (concurrency-limits.ts).
 *
 * Any worker could safely do so immediately, but all except one would load the saga in vain. So the worker
 * that is *responsible* for the saga goes first, and the others step in only if nothing has happened:
 *
 *        0 ms   the responsible worker admits the saga, if it has a free slot
 *      500 ms   it marks the ticket as begun, unless the saga has ended (ticket-marks.ts)
 *      750 ms   without a mark or an end, the other workers try to take the saga, one after another
 *    1,500 ms   a full worker admits its saga after all, which then competes for a slot like any other
 */
import { MARK_DELAY_MS } from './ticket-marks.ts';

const FIRST_PEER_MS = MARK_DELAY_MS + 250;
/** The other workers' attempts are spread over this time, so that one's mark can stop the next. */
const PEERS_SPREAD_MS = 750;
const FULL_OWNER_MS = FIRST_PEER_MS + PEERS_SPREAD_MS;
const LAST_PEER_MS = FULL_OWNER_MS + 250;
const NEVER = Number.POSITIVE_INFINITY;

export type Winner = 'this worker' | 'another';

/** What a worker knows when a saga's turn has come. */
export interface AdmissionFacts {
  /** Whether it owns the saga, or has taken over from the owner. */
  readonly isResponsible: boolean;
  readonly hasSlot: boolean;
  /** Who won when it last tried to take a saga from this owner. Each heartbeat forgets that. */
  readonly lastWinner: Winner | undefined;
  /** The number of live workers with the saga's code, and its own position among them. */
  readonly workers: number;
  readonly rank: number;
}

/** How long after a saga's turn has come a worker tries to admit it. */
export function admissionDelayMs(facts: AdmissionFacts): number {
  const { isResponsible, hasSlot, lastWinner, workers, rank } = facts;
  if (isResponsible) return hasSlot || workers <= 1 ? 0 : FULL_OWNER_MS;
  if (!hasSlot) return NEVER;

  // The owner has left its last saga to this worker, so it is probably still full. Waiting for it each
  // time would slow its queues to one saga a second.
  if (lastWinner === 'this worker') return 0;
  // The last attempt was in vain. The owner may only be slow, as under overload, and further attempts
  // would make that worse.
  if (lastWinner === 'another') return LAST_PEER_MS;
  return FIRST_PEER_MS + Math.floor((PEERS_SPREAD_MS * rank) / Math.max(1, workers));
}
