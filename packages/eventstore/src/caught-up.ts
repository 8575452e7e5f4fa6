import type { Journal, ReadOptions } from '@ds/journal';

/**
 * Whether the journal is reachable and has no record after the cursor. A projection uses this to
 * clear its error after an outage: a live read yields nothing until a new record arrives, so it
 * would not show that the journal is back.
 */
export async function isCaughtUp(
  journal: Pick<Journal<never>, 'read'>,
  cursor: ReadOptions,
): Promise<boolean> {
  for await (const _ of journal.read({ ...cursor, limit: 1 })) return false;
  return true;
}
