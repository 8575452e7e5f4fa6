/** The errors of a journal that are expected where several workers share it. */
import { JournalError } from '@ds/journal';

/** Whether a stream did not have the version that an append expected. */
export function isConflict(error: unknown): boolean {
  return error instanceof JournalError && error.code === 'JOURNAL_CONFLICT';
}

/** Whether a read needed records that have been trimmed or deleted. */
export function isRemoved(error: unknown): boolean {
  return error instanceof JournalError && error.code === 'JOURNAL_REMOVED';
}
