/**
 * Decides how far a record may move the watermark of its source partition.
 *
 * A record is *ahead* if its event time is later than its append time. Either its producer's clock
 * is wrong, or the whole stream runs ahead of the wall clock, as in a test. Trusting a wrong clock
 * would make all correct records late, but distrusting a test would leave its windows open. The
 * partition's records therefore vote:
 *
 * 1. A record that is not ahead is trusted, and adds a vote.
 * 2. A record that is ahead takes one vote away. It moves the watermark as if it were as far behind
 *    its append time as it is ahead. A slightly fast producer then still closes windows.
 * 3. With no votes left, the partition is taken to run ahead. A record is trusted if it is an
 *    ordinary step after the previous record that was ahead. After a leap, the earlier of the two
 *    times counts, so one stray record has no effect, and a real gap is trusted one record later.
 *
 * Invariant: the result depends only on the partition's records, so a replay repeats it.
 */

/** Stored with the partition's cursor. */
export type ClockHistory = readonly [
  votes: number,
  /**
   * `aheadTime` is the event time of the last record that was ahead of its append time. `stepMs` is
   * the distance between that record and the previous one that was ahead.
   */
  aheadTime?: number,
  stepMs?: number,
];

export interface Judgement {
  /** The event time that the record proves to have been reached. */
  readonly credible: number;
  readonly clocks: ClockHistory | undefined;
}

/** The longest burst from a wrong clock that a partition with punctual records withstands. */
const MAX_VOTES = 1_000;
/** A step up to this long is ordinary in a partition that runs ahead. */
const ORDINARY_STEP_MS = 300_000;
/**
 * An ordinary step is also at most this many times the partition's lead over the clock. If a
 * partition is ahead only by a little clock skew, even a jump of a few minutes is then a leap.
 */
const STEP_PER_LEAD = 100;

export function judgeTime(
  eventTime: number,
  appendedAt: number | undefined,
  clocks: ClockHistory | undefined,
): Judgement {
  const time = Math.floor(eventTime);
  if (appendedAt === undefined) return { credible: time, clocks };
  const [votes, previous, previousStepMs = 0] = clocks ?? [0];
  if (time <= appendedAt) {
    if (votes === MAX_VOTES) return { credible: time, clocks };
    const next: ClockHistory =
      previous === undefined ? [votes + 1] : [votes + 1, previous, previousStepMs];
    return { credible: time, clocks: next };
  }

  const mirrored = Math.floor(2 * appendedAt - time);
  const stepMs = time - (previous ?? time);
  const next: ClockHistory = [Math.max(0, votes - 1), time, stepMs];
  if (votes > 0 || previous === undefined) return { credible: mirrored, clocks: next };

  const ordinaryMs = Math.min(ORDINARY_STEP_MS, STEP_PER_LEAD * (previous - appendedAt));
  const isLeap = stepMs > Math.max(0, ordinaryMs, 2 * previousStepMs);
  return { credible: isLeap ? Math.max(previous, mirrored) : time, clocks: next };
}
