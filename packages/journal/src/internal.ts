/**
 * What other `@ds` packages need from this one. It may change in any release.
 *
 * A process outside a cluster reaches its replicated journal through any member that serves it:
 *
 * ```ts
 * const served = serveReplicatedJournal({ machine, maxBytes }); // for `query` of serveClients
 * const journal = connectReplicatedJournal({ propose: client.propose, query: client.query });
 * ```
 */

export { listStreams } from './embedded/list-streams.ts';
export { skipLostPositions } from './embedded/lost-positions.ts';
export { DELETED } from './journal.ts';
export {
  decodeCommand as decodeJournalCommand,
  encodeOperation as encodeJournalOperation,
  isMaintenanceCommand,
  notLaterThan,
} from './replicated/commands.ts';
export { withEnforcedCondition } from './replicated/deletion-condition.ts';
export { journalTimeOf } from './replicated/machine-reads.ts';
export { decodeQuery as decodeJournalQuery, withoutContents } from './replicated/read-messages.ts';
export {
  type ConnectReplicatedJournalOptions,
  connectReplicatedJournal,
} from './replicated/replicated-journal.ts';
export {
  type ServedReads,
  type ServeReadsOptions,
  serveReplicatedJournal,
} from './replicated/serve-reads.ts';
export { checkWrites } from './validate.ts';
