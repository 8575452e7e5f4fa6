/**
 * The rules on which crash safety and correctness depend. They are injectable so that mutation
 * tests can replace one with a plausible bug and verify that the checkers catch it. Production code
 * always uses {@link SAFE_DECISIONS}.
 */
import { type LogDecisions, SAFE_LOG_DECISIONS } from '@ds/storage/engine';
import { checkedTables, isOfJob, type JobDecisions } from './compaction/compaction-result.ts';
import type { RetentionDecisions } from './compaction/retention.ts';

export interface SafetyDecisions extends LogDecisions, RetentionDecisions, JobDecisions {
  /** The sequence of the first operation after a recovery that ended at `lastSequence`. */
  firstSequenceAfterRecovery(lastSequence: number): number;
}

export const SAFE_DECISIONS: SafetyDecisions = {
  ...SAFE_LOG_DECISIONS,
  firstSequenceAfterRecovery: (lastSequence) => lastSequence + 1,
  mayDropTombstone: ({ seenByAllSnapshots, nothingBelow }) => seenByAllSnapshots && nothingBelow,
  mayDropRangeTombstone: ({ seenByAllSnapshots, nothingBelow }) =>
    seenByAllSnapshots && nothingBelow,
  isOfJob,
  checkResult: checkedTables,
};
