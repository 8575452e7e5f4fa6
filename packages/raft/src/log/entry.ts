/**
 * Entries of the replicated log.
 *
 * An entry is immutable once its leader has created it: `index` and `term` identify it across the
 * cluster (log matching, extended paper section 5.3).
 */

/**
 * `'no-op'` starts a leader's term, so that it can commit earlier entries (section 8).
 * `'configuration'` defines the membership from this entry on (section 6).
 */
export type EntryKind = 'command' | 'register-session' | 'no-op' | 'configuration';

/** Identifies a command within a client session, to deduplicate retries (thesis section 6.3). */
export interface SessionTag {
  /** The session id. Inside the log it is the index of the session's registration. */
  readonly session: number;
  /** 1, 2, ... within the session. A retry reuses the number of the first attempt. */
  readonly sequence: number;
  /** The client has the results of all sequences up to this one, so members may discard them. */
  readonly acknowledged: number;
}

/**
 * A log entry. `command` holds the user's bytes for `'command'`, an encoded configuration for
 * `'configuration'`, and is otherwise empty.
 */
export interface LogEntry {
  /** The entry's position in the log, counted from 1. */
  readonly index: number;
  /** The term of the leader that appended the entry. */
  readonly term: number;
  /** Only a `'command'` reaches the user's `apply`. */
  readonly kind: EntryKind;
  /** The payload, which depends on `kind`. */
  readonly command: Uint8Array;
  /** Present if the command was proposed in a client session. */
  readonly tag?: SessionTag | undefined;
}

/** An entry passed to the state machine: committed, and durable on this node. */
export type CommittedEntry = LogEntry;

/**
 * The bytes that size limits count for each entry, in addition to its command. This covers the
 * entry's other fields in a message. The entry may take more than this in memory.
 */
export const ENTRY_OVERHEAD_BYTES = 48;

/** The size of an entry for the purpose of all byte limits. */
export function entryBytes(entry: Pick<LogEntry, 'command'>): number {
  return entry.command.length + ENTRY_OVERHEAD_BYTES;
}
