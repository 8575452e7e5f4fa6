/**
 * The rules on which log safety depends. They are injectable so that mutation tests can replace one
 * with a plausible bug and verify that the checkers catch it. Production code always uses
 * {@link SAFE_LOG_DECISIONS}.
 */
export interface LogDecisions {
  /** Whether the data passes its checksum. */
  checksumMatches(stored: number, computed: number): boolean;
  /** Whether a record found in a log was written to this log and comes next. */
  isNextRecord(facts: RecordFacts): boolean;
}

export interface RecordFacts {
  /**
   * The number of the log, and the number in the record. They differ for stale records in a
   * recycled file.
   */
  readonly logNumber: number;
  readonly recordNumber: number;
  /** The expected sequence, and the record's actual first sequence. */
  readonly nextSequence: number;
  readonly firstSequence: number;
}

export const SAFE_LOG_DECISIONS: LogDecisions = {
  checksumMatches: (stored, computed) => stored === computed,
  isNextRecord: ({ logNumber, recordNumber, nextSequence, firstSequence }) =>
    recordNumber === logNumber && firstSequence === nextSequence,
};
