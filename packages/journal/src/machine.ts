/**
 * The parts of a replicated journal: a deterministic `apply` function for a replicated state machine,
 * and the `Journal` that each member builds on it. `openRaftJournal` of `@ds/raft/journal` puts them
 * together, so only a program with a consensus protocol of its own needs them.
 */
export { applyJournal } from './replicated/apply-journal.ts';
export type { JournalMachine } from './replicated/machine-reads.ts';
export {
  openReplicatedJournal,
  type ReplicatedJournal,
  type ReplicatedJournalOptions,
} from './replicated/replicated-journal.ts';
