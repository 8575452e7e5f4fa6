/** The coordinator's check that the indexes of a transaction are still in use; see indexes/retired.ts. */
import { orAborted } from '@ds/internal';
import type { ShardSpan } from '../format/placement.ts';
import { isOfIndex, isOfRetiredIndex } from '../indexes/retired.ts';
import type { Call, Router } from './router.ts';
import { ShardRemoved } from './shard-link.ts';

/** Asks each shard whose index entries were read. A removed shard counts as a retired index. */
export async function hasReadRetiredIndex(
  router: Router,
  spans: readonly ShardSpan[],
  { signal }: Call,
): Promise<boolean> {
  const queried = spans.filter(isOfIndex);
  const shards = [...new Set(queried.map(({ shard }) => shard))];
  try {
    await orAborted(Promise.all(shards.map((shard) => router.describe(shard))), signal);
  } catch (error) {
    if (error instanceof ShardRemoved) return true;
    throw error;
  }
  return queried.some((span) => isOfRetiredIndex(router.config, span));
}
