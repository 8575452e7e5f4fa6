/**
 * Keeps the timeout barrier (workers/transaction-requests/timeout-barrier.ts) from extending a deadline.
 *
 * The barrier may hold a timeout back for a minute, for the sake of a signal that was committed in
 * time. A signal that is sent during such a delay, and after the deadline, is *late*: it stays unseen
 * until the wait has timed out, or until a signal that was sent in time arrives.
 */
import type { StoredMessage } from '../core/inbox-cursor.ts';
import type { RunCore } from '../core/run-core.ts';
import { awaitedNames } from '../core/signal-rules.ts';
import { CLOCK_SKEW_MS } from '../store/constants.ts';
import type { Inbox } from '../store/inbox.ts';

/** What a run needs of the barrier. */
export interface RequestBarrier {
  /** The requests to this saga that were committed before the returned time have reached its inbox. */
  watermarkOf(id: string): number;
  /** Whether timeouts were held back for long at this time. */
  wasDelaying(atMs: number): boolean;
}

export interface OverdueWait {
  readonly step: string;
  readonly names: readonly string[];
  readonly deadlineMs: number;
}

/** The waits for which a signal that was sent at this time is late. */
export function waitsMissedAt(
  core: RunCore,
  sentAtMs: number,
  barrier: RequestBarrier | undefined,
): OverdueWait[] {
  if (!barrier?.wasDelaying(sentAtMs)) return [];
  return core.next().flatMap((action) => {
    if (action.do !== 'wait' || action.atMs === undefined) return [];
    const names = awaitedNames(core, action);
    const isMissed = names !== undefined && sentAtMs > action.atMs + CLOCK_SKEW_MS;
    return isMissed ? [{ step: action.step, names, deadlineMs: action.atMs }] : [];
  });
}

/** The wait that must time out before the owner may see the next unseen message, if there is one. */
export async function waitAheadOf<Tx>(
  message: StoredMessage,
  core: RunCore,
  inbox: Inbox<Tx>,
  barrier: RequestBarrier | undefined,
): Promise<OverdueWait | undefined> {
  const missedBy = (each: StoredMessage): OverdueWait | undefined =>
    waitsMissedAt(core, sentAt(each), barrier).find(({ names }) => names.includes(each.name));
  const wait = missedBy(message);
  if (wait === undefined || wait.names.some((name) => inbox.has(name))) return undefined;

  for (let version = message.version + 1; version <= inbox.head; version += 1) {
    const later = await inbox.at(version);
    if (wait.names.includes(later.name) && sentAt(later) <= wait.deadlineMs + CLOCK_SKEW_MS) {
      return undefined;
    }
  }
  return wait;
}

/** Workers before 0.11.0 store no time with the signal of a transaction, so it is never late. */
function sentAt({ requestId, sentAtMs = 0, recordedAt }: StoredMessage): number {
  return requestId === undefined ? recordedAt : sentAtMs;
}
