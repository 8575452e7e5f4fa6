/**
 * Keeps a delayed timeout from extending its deadline.
 *
 * A signal that a transaction has committed takes a while to reach its saga's inbox. So the *barrier*
 * (workers/transaction-requests/timeout-barrier.ts) holds back the timeout of a wait until such signals have
 * arrived, which can take a minute if a store is down. A signal normally wins against a timeout that has not
 * happened yet. During such a delay, one that was sent long after the deadline would therefore win too.
 *
 * The rule: a signal that is sent during a delay of the barrier, and after a wait's deadline, is *late* for
 * that wait. The saga's owner leaves it unseen in the inbox until the wait has timed out, or until a signal
 * that was sent in time arrives. A later wait can still read it. Clocks may differ by `CLOCK_SKEW_MS`.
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

/** A step that waits for a signal with one of `names`, and whose deadline has passed. */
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

/** The wait that must time out before the owner may see `message`, the next unseen one, if there is one. */
export async function waitAheadOf<Tx>(
  message: StoredMessage,
  core: RunCore,
  inbox: Inbox<Tx>,
  barrier: RequestBarrier | undefined,
): Promise<OverdueWait | undefined> {
  const missedBy = (each: StoredMessage): OverdueWait | undefined =>
    waitsMissedAt(core, sentAt(each), barrier).find(({ names }) => names.includes(each.name));
  const wait = missedBy(message);
  if (wait === undefined) return undefined;
  // An earlier signal is unread, and will end the wait.
  if (wait.names.some((name) => inbox.has(name))) return undefined;

  // A signal that was sent in time may have arrived behind this one. The owner sees messages in order, so
  // it must see this one too, and the wait then ends with a signal and not with a timeout.
  for (let version = message.version + 1; version <= inbox.head; version += 1) {
    const later = await inbox.at(version);
    if (wait.names.includes(later.name) && sentAt(later) <= wait.deadlineMs + CLOCK_SKEW_MS) {
      return undefined;
    }
  }
  return wait;
}

/**
 * A direct signal was sent when the journal recorded it. That of a transaction, which has a `requestId`,
 * carries its sender's time. One that was stored without that time is never late.
 */
function sentAt({ requestId, sentAtMs = 0, recordedAt }: StoredMessage): number {
  return requestId === undefined ? recordedAt : sentAtMs;
}
