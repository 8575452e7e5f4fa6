/** Appends entries to the leader's own log, which is append-only (invariant 2 in core.ts). */

import type { Configuration } from '../configuration/configuration.ts';
import { encodeConfiguration } from '../configuration/configuration-codec.ts';
import { entryBytes, type LogEntry } from '../log/entry.ts';
import { onEntryAppended } from './active-configuration.ts';
import type { Proposal } from './events.ts';
import type { RaftState } from './raft-state.ts';

export function leaderAppend(raft: RaftState, { kind, command, tag }: Proposal): void {
  const entry: LogEntry = { index: raft.log.lastIndex + 1, term: raft.term, kind, command, tag };
  raft.log.append(entry);
  const bytes = entryBytes(entry);
  raft.unappliedBytes += bytes;
  raft.appendedBytes += bytes;
  onEntryAppended(raft, entry);
}

export function appendConfiguration(raft: RaftState, configuration: Configuration): void {
  const command = encodeConfiguration(configuration);
  leaderAppend(raft, { kind: 'configuration', command, tag: undefined });
}
