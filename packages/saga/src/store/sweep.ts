/**
 * One pass over the sagas that had ended by some time. retention-sweeps.ts decides when it runs.
 *
 * It lists them in *batches*, and removes one *slice* of a batch at a time. The rule: the calls of a
 * live saga wait for at most one slice, and every removal ends long before its lease does. A slice is
 * large enough to share its commits, which lets a sweep outpace the sagas that end meanwhile.
 */
import type { Entry, ListOptions, RunIndex } from './run-index.ts';

/** What a sweep needs of its worker. */
export interface Sweeper {
  readonly index: Pick<RunIndex<never>, 'list'>;
  /** Resolves to false if the saga must be kept for now. */
  remove(entry: Entry): Promise<boolean>;
  onError(error: unknown): void;
  /** Whether a further slice may begin. */
  mayContinue(): boolean;
  /** Called after a full batch that has freed something. Returns whether the next one is wanted. */
  onProgress(): boolean;
  /** Lets other work run, if that is due. */
  pause(): Promise<void>;
}

const BATCH_SIZE = 1_000;
const SLICE_SIZE = 250;

export async function sweepUntil(
  sweeper: Sweeper,
  expired: Pick<ListOptions, 'untilMs' | 'owners'>,
): Promise<void> {
  let after: Entry | undefined;
  let hasRemovedAny = false;
  while (sweeper.mayContinue()) {
    const batch = await sweeper.index.list({
      ...expired,
      state: 'ended',
      limit: BATCH_SIZE,
      after,
    });
    const kept = await removeInSlices(sweeper, batch);
    const hasRemoved = kept.length < batch.length;
    // Second pass: a choreography can be removed only after its service sagas.
    if (hasRemoved) await removeInSlices(sweeper, kept);

    if (batch.length < BATCH_SIZE) return;
    if (hasRemoved && !sweeper.onProgress()) return;
    // Old sagas that must be kept are passed over. A later batch of such sagas is probably too young
    // (inbox-retention.ts), as are all after it. If not, the next sweep passes over it.
    if (hasRemovedAny && !hasRemoved) return;

    hasRemovedAny ||= hasRemoved;
    after = batch.at(-1);
    await sweeper.pause();
  }
}

/** @returns the sagas that must be kept for now */
async function removeInSlices(sweeper: Sweeper, entries: readonly Entry[]): Promise<Entry[]> {
  const kept: Entry[] = [];
  for (let at = 0; at < entries.length && sweeper.mayContinue(); at += SLICE_SIZE) {
    const slice = entries.slice(at, at + SLICE_SIZE);
    const outcomes = await Promise.allSettled(slice.map((entry) => sweeper.remove(entry)));

    // One saga that cannot be removed must not keep the others. If all fail, the journal is down.
    const errors = outcomes.flatMap((each) => (each.status === 'rejected' ? [each.reason] : []));
    if (errors.length === SLICE_SIZE) throw errors[0];
    if (errors.length > 0) sweeper.onError(errors[0]);
    for (const [nth, outcome] of outcomes.entries()) {
      if (outcome.status === 'fulfilled' && !outcome.value) kept.push(slice[nth]!);
    }

    if (at + SLICE_SIZE < entries.length) await sweeper.pause();
  }
  return kept;
}
