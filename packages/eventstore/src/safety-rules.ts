/**
 * The decisions on which the safety of the event store rests, one function each. Tests replace one
 * at a time and have to notice.
 */
import type { JournalRecord } from '@ds/journal';

/** What is known of an aggregate: its state, and the last event that is part of it. */
export interface VersionedState<State> {
  readonly state: State;
  /** The version of that event; 0 before the first one. */
  readonly version: number;
  /** The position of that event in the journal. */
  readonly position: number;
}

export const eventRules = {
  /** A snapshot is only used by the functions that have made it. */
  isMadeBy: (snapshot: { readonly by: string }, functions: string): boolean => {
    return snapshot.by === functions;
  },

  /** What was kept of a state counts only while its last event is where it was. */
  isLastEventOf: (versioned: VersionedState<unknown>, found: JournalRecord): boolean => {
    return found.version === versioned.version && found.position === versioned.position;
  },

  /** A rebuilt read model takes over when it has seen all that the running one has. */
  mayTakeOver: (rebuilt: number, running: number): boolean => rebuilt >= running,
};

export type EventRules = typeof eventRules;
