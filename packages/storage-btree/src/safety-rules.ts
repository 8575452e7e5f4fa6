/**
 * The rules on which crash safety and correctness depend. They are injectable so that mutation
 * tests can replace one with a plausible bug and confirm that the checkers catch it. Production
 * code always uses {@link SAFE_DECISIONS}.
 */
import { type LogDecisions, SAFE_LOG_DECISIONS } from '@ds/storage/engine';

export interface SafetyDecisions extends LogDecisions {
  /** Whether pages are synced before the meta page that references them is written. */
  readonly syncsPagesFirst: boolean;
  /** Whether the log is synced before the meta page that references it is written. */
  readonly syncsLogFirst: boolean;
  /** Returns the newest version whose freed pages may be reused. */
  reusableUpTo(facts: ReuseFacts): number;
  /** Whether opening loads the stored space map. If not, every page is considered free. */
  readonly readsSpaceMap: boolean;
}

export interface ReuseFacts {
  /** The version that is durable in both meta pages. */
  readonly settledVersion: number;
  /** The oldest version in use by a reader, or infinity if there is none. */
  readonly oldestReader: number;
}

export const SAFE_DECISIONS: SafetyDecisions = {
  ...SAFE_LOG_DECISIONS,
  syncsPagesFirst: true,
  syncsLogFirst: true,
  reusableUpTo: ({ settledVersion, oldestReader }) => Math.min(settledVersion, oldestReader),
  readsSpaceMap: true,
};
