/**
 * Turns an action of an operator or a parent, such as a cancellation, into events.
 *
 * The rule: an action takes effect once, and is refused only if it has had no effect. After an append
 * whose reply was lost, the run decides its requests again, and the saga would refuse the action that
 * it has just stored. So the action first looks for its own event in the history.
 */
import { jsonEqual } from '@ds/internal';
import type { SagaEvent } from '../../core/history.ts';
import type { RunCore } from '../../core/run-core.ts';
import type { RunId } from '../../core/run-identity.ts';
import { hasInbox, readsOnce } from '../../core/signal-rules.ts';
import { SagaError } from '../../definition/errors.ts';
import type { Ownership } from '../../run/ownership.ts';
import type { EventProducer, PendingEvent } from '../../run/run-contract.ts';
import type { HistoryStore } from '../../store/history-store.ts';
import type { Inbox } from '../../store/inbox.ts';
import { withTakeover } from '../membership/takeover.ts';

/** The events of an operator's or a parent's action; possibly none. */
export type Action<Tx> = (
  core: RunCore,
  inbox: Inbox<Tx>,
) => SagaEvent | readonly SagaEvent[] | undefined;

/** The event that stands for an action, and the run and round for which it was made. */
interface Proposal {
  readonly event: SagaEvent;
  readonly run: RunId;
  readonly round: number;
}

/** A failed append that may have stored a proposal after the version `after`. */
interface Doubt extends Proposal {
  readonly after: number;
  readonly error: unknown;
}

/** `unknown`: a new round or run has truncated the history since. */
type Verdict = 'stored' | 'absent' | 'unknown';

/**
 * Resolves when the action is durable. If the history cannot tell whether a failed append has stored
 * it, rejects with the error of that append, which leaves the outcome open.
 * @param submit hands the request to the saga's run
 */
export async function submitAction<Tx>(
  { histories, ownership }: { readonly histories: HistoryStore<Tx>; readonly ownership: Ownership },
  id: string,
  action: Action<Tx>,
  submit: (pending: PendingEvent<Tx>) => Promise<void>,
): Promise<void> {
  let proposal: Proposal | undefined;
  let doubt: Doubt | undefined;
  let verdict = 'absent' as Verdict;

  const produce: EventProducer<Tx> = (core, inbox) => {
    proposal = undefined;
    if (verdict === 'stored') return [];
    if (doubt && hasMovedOn(core, doubt)) throw doubt.error;

    const [first, ...rest] = [action(core, inbox!) ?? []].flat();
    if (first === undefined) return [];
    proposal = { event: first, run: core.run, round: core.round };
    return [...withTakeover(ownership, core, first), ...rest, ...refusalAfter(first, core, inbox!)];
  };

  try {
    await submit({
      produce,
      readsInbox: 'stored',
      prepare: () => doubt && verdictOn(histories, id, doubt).then((it) => void (verdict = it)),
      onUnknownOutcome(error, after) {
        if (proposal) doubt = { ...proposal, after, error };
      },
    });
  } catch (error) {
    throw verdict === 'unknown' && error instanceof SagaError ? doubt!.error : error;
  }
}

/**
 * Whether the run or round for which an action was made is over. No action is meant for the next saga
 * with this id. A retry or a skip is not meant for the next round either: that round may be parked at a
 * step of the same name, which one call would then skip as well. A cancellation is made again, because
 * no new round would have begun if it had been stored.
 */
function hasMovedOn(core: RunCore, { event, run, round }: Proposal): boolean {
  const isForOneRound = event.type === 'retried' || event.type === 'skipped';
  return core.run !== run || (isForOneRound && core.round !== round);
}

async function verdictOn<Tx>(
  histories: HistoryStore<Tx>,
  id: string,
  { event, after }: Doubt,
): Promise<Verdict> {
  // The round trip drops undefined fields, as the journal has.
  const wanted = JSON.parse(JSON.stringify(event));
  let isWhole: boolean | undefined;
  for await (const stored of histories.read(id, after)) {
    isWhole ??= stored.record.version === after + 1;
    if (!isWhole) return 'unknown';
    if (jsonEqual(stored.event, wanted)) return 'stored';
  }
  return 'absent';
}

/** A cancellation refuses the signals that are unread by then, so that no later run gets them. */
function refusalAfter<Tx>(event: SagaEvent, core: RunCore, inbox: Inbox<Tx>): SagaEvent[] {
  // See `cancellation` in run-core.ts, which records this case as a failure of the pivot.
  const isQueuedPivot = event.type === 'failed' && event.error.name === 'Cancelled';
  if (!hasInbox(core.definition) || (event.type !== 'cancelled' && !isQueuedPivot)) return [];
  const inHistory = readsOnce(core.definition) ? 0 : core.signals.pending().length;
  if (inbox.isEmpty && inHistory === 0) return [];
  const why = event.type === 'cancelled' ? event.reason : event.error.message;
  const reason = `saga '${core.id}' was cancelled before it read the signal: ${why}`;
  return [{ type: 'signals-refused', through: inbox.head, reason }];
}
