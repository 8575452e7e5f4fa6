/** Counts the sagas in the journal of a cluster, without joining their workers. */
import { argument, object } from '@ds/internal';
import type { Journal } from '@ds/journal';
import { JournalIndex } from '../driver/journal-index.ts';

/**
 * Returns a function that counts the sagas by state. Each call reads only what is new.
 * @private
 */
export function sagaCounter<Tx>(journal: Journal<Tx>): () => Promise<Record<string, number>> {
  argument('sagaCounter: the journal', journal, object<Journal<Tx>>('a Journal', 'read', 'retain'));
  const index = new JournalIndex(journal);
  return () => index.counts();
}
