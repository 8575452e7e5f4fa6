/** What other `@ds` packages need of the journal's adapter. Unlike internal.ts, it loads `@ds/journal`. */

export { throwAsJournalError } from './journal/journal-errors.ts';
