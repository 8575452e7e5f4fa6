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
 */
export { applyJournal } from './replicated/apply-journal.ts';
export type { JournalMachine } from './replicated/machine-reads.ts';
export {
  openReplicatedJournal,
  type ReplicatedJournal,
  type ReplicatedJournalOptions,
} from './replicated/replicated-journal.ts';
