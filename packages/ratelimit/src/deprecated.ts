/** Names that earlier releases exported. */
import type { CustomFallback } from './fallback.ts';

/** @deprecated Use `WhenUnavailable`, with `'local'` for `'alone'` and `'deny'` for `'refuse'`. */
export type WhenAway = 'alone' | 'refuse' | 'allow' | CustomFallback;
