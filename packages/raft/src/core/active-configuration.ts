/**
 * Keeps the active configuration in step with the log (paper section 6) when a configuration entry
 * is appended or truncated.
 */

import { memberInfo } from '../configuration/configuration.ts';
import { decodeConfiguration } from '../configuration/configuration-codec.ts';
import type { LogEntry } from '../log/entry.ts';
import { Progress } from './progress.ts';
import type { RaftState } from './raft-state.ts';

/** Activates the configuration in a newly appended entry, if it holds one. */
export function onEntryAppended(raft: RaftState, { kind, index, command }: LogEntry): void {
  if (kind !== 'configuration') return;
  raft.configurations.append({ index, configuration: decodeConfiguration(command) });
  refreshConfiguration(raft);
}

/** Recomputes the active configuration after the log has changed. */
export function refreshConfiguration(raft: RaftState): void {
  if (!raft.updateConfiguration()) return;
  if (raft.role === 'leader') syncProgress(raft);
  else if (raft.mayCampaign !== Number.isFinite(raft.electionDeadlineMs)) raft.resetElectionTimer();
}

/** Makes the leader's progress map hold exactly the other members. */
export function syncProgress(raft: RaftState): void {
  const { peers, progress } = raft;
  for (const peer of progress.keys()) if (!peers.includes(peer)) progress.delete(peer);
  for (const peer of peers) {
    const { disk } = memberInfo(raft.configuration, peer);
    // Reset progress when the disk id changes: earlier acks may have come from a disk now lost.
    if (progress.get(peer)?.disk === disk) continue;
    progress.set(peer, new Progress({ peer, disk }, raft.log.lastIndex + 1, raft.nowMs));
  }
  raft.missedCommits = undefined;
  if (raft.transfer !== undefined && !progress.has(raft.transfer.to)) raft.transfer = undefined;
  raft.commitMayAdvance = true;
}
