/** Deprecated aliases of renamed exports. */
import type { CheckpointUpdate, JournalRecord } from './journal.ts';

/** @deprecated Use {@link JournalRecord}. */
export type Recorded = JournalRecord;

/** @deprecated Use {@link CheckpointUpdate}. */
export type Progress = CheckpointUpdate;
