/** Remote access to a journal: `serveJournal` on the server, `connectJournal` on the client. */
export { type ConnectJournalOptions, connectJournal } from './remote/connect-journal.ts';
export {
  type ServedJournal,
  type ServeJournalOptions,
  serveJournal,
} from './remote/serve-journal.ts';
