/**
 * Does a journal keep the rules of the port? Run the suite on your own:
 *
 * ```ts
 * const { uncovered } = journalConformance({ describe, it, expect, create, crash });
 * ```
 *
 * Some rules speak of power cuts and of data beside the journal. What a subject can be put through
 * is declared by handing in the ability; a rule that needs an absent one is not registered, and its
 * title is listed in `uncovered`, so that nothing passes by silence.
 */
export type { Coverage } from '@ds/internal';
export {
  type JournalAbilities,
  type JournalConformance,
  type JournalUnderTest,
  journalConformance,
  type OwnNumbers,
} from './conformance/suite.ts';
