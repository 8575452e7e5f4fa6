import { JournalError } from '@ds/journal';

/** Whether another writer has appended to the stream. */
export function isConflict(error: unknown): boolean {
  return error instanceof JournalError && error.code === 'JOURNAL_CONFLICT';
}
