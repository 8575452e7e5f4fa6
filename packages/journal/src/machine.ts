/**
 * The replicated journal: a deterministic `apply` function for a replicated state machine, and the
 * `Journal` that each cluster member builds on it.
 *
 * ```ts
 * const machine = await openKvStateMachine({ store, apply: applyJournal }); // from @ds/raft
 * const journal = openReplicatedJournal({
 *   machine,
 *   propose: client.propose, // of a RaftClient
 *   readIndex: (options) => node.readIndex(options),
 * });
 * ```
 *
 * A process outside the cluster reaches the same journal through any member that serves it:
 *
 * ```ts
 * const served = serveReplicatedJournal({ machine, maxBytes }); // for `query` of serveClients
 * const journal = connectReplicatedJournal({ propose: client.propose, query: client.query });
 * ```
 */
export { applyJournal } from './replicated/apply-journal.ts';
/** @private */
export {
  decodeCommand as decodeJournalCommand,
  isMaintenanceCommand,
  notLaterThan,
} from './replicated/commands.ts';
export type { JournalMachine } from './replicated/machine-reads.ts';
/** @private */
export { journalTimeOf } from './replicated/machine-reads.ts';
/** @private */
export { decodeQuery as decodeJournalQuery, withoutContents } from './replicated/read-messages.ts';
export {
  type ConnectReplicatedJournalOptions,
  connectReplicatedJournal,
  openReplicatedJournal,
  type ReplicatedJournal,
  type ReplicatedJournalOptions,
} from './replicated/replicated-journal.ts';
export {
  type ServedReads,
  type ServeReadsOptions,
  serveReplicatedJournal,
} from './replicated/serve-reads.ts';
/** @private */
export { checkWrites } from './validate.ts';
