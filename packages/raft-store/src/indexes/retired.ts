/**
 * Writers stop maintaining an index that is dropped or replaced, so its entries no longer prove that
 * a range is unchanged. A transaction that has queried such a *retired* index must run again.
 *
 * The shards decide that (replica/validation.ts), but only once the configuration has a
 * `release`, because earlier log entries must replay as they first ran. Until then the
 * coordinator does the check instead:
 *
 * 1. After its last read, it fetches the configurations of the shards that it has queried. That
 *    suffices for a read-only transaction.
 * 2. A commit names the `indexEpoch` under which the index was still in use. Replicas
 *    refuse it under another, and that epoch rises when an index is retired.
 */
import type { Config } from '../format/config.ts';
import { SPACE, type Span } from '../format/keys.ts';
import { entryPrefix } from './entries.ts';

export function isOfIndex({ lower }: Span): boolean {
  return lower[0] === SPACE.globalIndex || lower[0] === SPACE.localIndex;
}

export function isOfRetiredIndex({ indexes }: Config, span: Span): boolean {
  if (!isOfIndex(span)) return false;
  return !indexes.some((index) => index.isReady && span.lower.startsWith(entryPrefix(index)));
}

/** Whether `spans` include a query whose index could be retired without the shards objecting. */
export function needsOwnCheck({ release }: Config, spans: readonly Span[] | undefined): boolean {
  return release === undefined && spans !== undefined && spans.some(isOfIndex);
}
