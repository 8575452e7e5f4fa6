/**
 * Conformance suite for implementations of the journal port:
 *
 * ```ts
 * const { uncovered } = journalConformance({ describe, it, expect, create, crash });
 * ```
 *
 * Some rules concern power loss or the caller's data. Declare a capability by passing its function.
 * A test that needs a missing capability is not registered, and its title is listed in `uncovered`,
 * so that nothing passes silently.
 */
export type { Coverage } from '@ds/internal';
export {
  type JournalAbilities,
  type JournalConformance,
  type JournalUnderTest,
  journalConformance,
  type OwnNumbers,
} from './conformance/suite.ts';
