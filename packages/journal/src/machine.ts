/**
 * The journal that a group keeps together: its decisions as a deterministic function, for a
 * replicated state machine, and the journal that each member makes of that.
 *
 * ```ts
 * const machine = await openStoreMachine({ store, apply: applyJournal }); // of @ds/raft
 * const journal = openReplicatedJournal({
 *   machine,
 *   propose: client.propose, // of a RaftClient
 *   readIndex: (options) => node.readIndex(options),
 * });
 * ```
 *
 * A process that is no member has the same journal, through any member that serves it:
 *
 * ```ts
 * const served = serveReplicatedJournal({ machine, maxBytes }); // for `query` of serveClients
 * const journal = connectReplicatedJournal({ propose: client.propose, query: client.query });
 * ```
 */
export { applyJournal } from './replicated/apply-journal.ts';
export type { JournalMachine } from './replicated/machine-reads.ts';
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
