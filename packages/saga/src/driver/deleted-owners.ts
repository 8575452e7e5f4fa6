/**
 * Finds the sagas whose owner has no stream, which no worker would scan or take over.
 *
 * The stream of a dead worker is deleted once it owns no saga. But a process that was cut off from the
 * journal may later assign a saga to that worker, and then crash. So every worker compares the owners
 * in the index with the workers that it knows. It records a missing one again, as a worker that has
 * left, and the usual takeover follows. The check uses only stored data, so any worker can repeat it.
 *
 * Cost: one query of the index, and one read for each saga of a missing owner.
 */
import { runPolling } from '@ds/internal';
import type { Journal } from '@ds/journal';
import { STATES } from '../core/index-entry.ts';
import { isConflict } from '../journal-errors.ts';
import type { Entry, RunIndex } from './run-index.ts';
import { workerStreamOf } from './stream-names.ts';

/** Where the owners of sagas are recorded. */
export interface OwnerRecords<Tx> {
  readonly journal: Journal<Tx>;
  readonly index: RunIndex<Tx>;
  /** The title of a saga's definition; undefined if its history is gone. */
  readonly definitionOf: (id: string) => Promise<string | undefined>;
}

/** Index entries per read. */
const PAGE = 1_000;

/** @param isKnown whether the caller has seen the named worker's stream */
export async function restoreDeletedOwners<Tx>(
  { journal, index, definitionOf }: OwnerRecords<Tx>,
  isKnown: (name: string) => boolean,
  signal: AbortSignal,
): Promise<void> {
  for (const name of (await runPolling(() => index.distinctOwners?.())) ?? []) {
    if (signal.aborted) return;
    const stream = workerStreamOf(name);
    // The caller may not yet have read of a worker that has just joined.
    if (isKnown(name) || (await journal.head(stream)) > 0) continue;
    // The definitions decide who may take over, so that another service does not.
    const definitions = new Set<string | undefined>();
    for await (const { id } of sagasOwnedBy(index, name)) {
      if (signal.aborted) return;
      definitions.add(await definitionOf(id));
    }
    if (definitions.size === 0) continue;
    definitions.delete(undefined);
    const records = [
      { type: 'joined', data: { sagas: [...definitions] } },
      { type: 'left', data: { isCutOff: true } },
    ];
    try {
      await journal.append([{ stream, expectedVersion: 0, records }], { signal });
    } catch (error) {
      // Another worker was first.
      if (!isConflict(error)) throw error;
    }
  }
}

/** Whether the named worker owns any saga, even an ended one. */
export async function ownsSagas<Tx>(index: RunIndex<Tx>, name: string): Promise<boolean> {
  return !(await sagasOwnedBy(index, name, 1).next()).done;
}

async function* sagasOwnedBy<Tx>(
  index: RunIndex<Tx>,
  name: string,
  limit = PAGE,
): AsyncGenerator<Entry> {
  for (const state of STATES) {
    let after: Entry | undefined;
    do {
      const page: readonly Entry[] = await index.list({ state, owners: [name], after, limit });
      yield* page;
      after = page.length === limit ? page.at(-1) : undefined;
    } while (after);
  }
}
