/** What the callers of a `Tier` check: its optional methods, and whether an error is an outage. */
import { CacheError } from '../errors.ts';
import type { EntryOptions } from '../loader.ts';
import type { Tier } from './tier.ts';

export const NO_TAGS: readonly string[] = [];

export function requireMethod(tier: Tier, method: keyof Tier, feature: string): void {
  if (typeof tier[method] !== 'function') {
    throw new TypeError(`TieredCache: the tier must implement ${method} to support ${feature}`);
  }
}

/** Returns a copy of the caller's tags, or throws if the tier does not support tags. */
export function checkedTags(tier: Tier, { tags }: EntryOptions): readonly string[] {
  if (tags === undefined || tags.length === 0) return NO_TAGS;
  requireMethod(tier, 'stamp', 'tags');
  return [...tags];
}

export function ignoreUnavailable(error: unknown): undefined {
  if (error instanceof CacheError && error.code === 'CACHE_TIER_AWAY') return undefined;
  throw error;
}
