/**
 * Finds the sagas whose owner has no stream, which no worker would scan or take over.
 *
 * The stream of a dead worker is deleted once it owns no saga. But a process that was cut off from the
 * journal may later assign a saga to that worker, and then crash. So every worker compares the owners
 * in the index with the workers that it knows. It records a missing one again, as a *restored* worker
 * that has left. The check uses only stored data, so any worker can repeat it.
 *
 * The definitions of a restored worker are lost, so every worker scans its sagas for those it can run.
 */
import { runPolling } from '@ds/internal';
import type { Journal } from '@ds/journal';
import { STATES } from '../../core/index-entry.ts';
import { isConflict } from '../../store/journal-errors.ts';
import type { RunIndex } from '../../store/run-index.ts';
import { workerStreamOf } from '../../store/stream-names.ts';

/** Where the owners of sagas are recorded. */
export interface OwnerRecords<Tx> {
  readonly journal: Journal<Tx>;
  readonly index: RunIndex<Tx>;
}

const RESTORED = [
  { type: 'joined', data: { sagas: [], restored: true } },
  { type: 'left', data: { isCutOff: true } },
];

/** @param isKnown whether the caller has seen the named worker's stream */
export async function restoreDeletedOwners<Tx>(
  { journal, index }: OwnerRecords<Tx>,
  isKnown: (name: string) => boolean,
  signal: AbortSignal,
): Promise<void> {
  for (const name of (await runPolling(() => index.distinctOwners?.())) ?? []) {
    if (isKnown(name)) continue;
    const write = { stream: workerStreamOf(name), expectedVersion: 0, records: RESTORED };
    try {
      await journal.append([write], { signal });
    } catch (error) {
      // The named worker has only just joined, or another has restored it.
      if (!isConflict(error)) throw error;
    }
  }
}

/** Whether the named worker owns any saga, even an ended one. */
export async function ownsSagas<Tx>(index: RunIndex<Tx>, name: string): Promise<boolean> {
  for (const state of STATES) {
    if ((await index.list({ state, owners: [name], limit: 1 })).length > 0) return true;
  }
  return false;
}
