/**
 * Leader side of log replication (paper 5.3) and commitment (5.4).
 *
 * The leader sends entries in parallel with its own sync, and counts itself only up to its durable
 * index. It probes each follower one message at a time until the logs match, then pipelines within
 * a window. Ordered or reliable delivery is not required: heartbeats carry the last index sent,
 * responses the last index received, and gaps are retransmitted.
 */

import type { NodeId } from '@ds/transport';
import { quorumIndex } from '../configuration/quorum.ts';
import { RaftError } from '../errors.ts';
import { entryBytes, type LogEntry } from '../log/entry.ts';
import { chooseDeferred, isWithheld } from './deferred-appends.ts';
import type { Proposal, Proposed } from './events.ts';
import { leaderAppend } from './leader-append.ts';
import { sendTimeoutNow } from './leadership-transfer.ts';
import { changeMembers } from './membership.ts';
import type { AppendMessage, RaftMessage } from './message.ts';
import type { Progress } from './progress.ts';
import { invariant, type RaftState } from './raft-state.ts';
import { mayCommit } from './safety-rules.ts';

type Message<K extends RaftMessage['kind']> = Extract<RaftMessage, { kind: K }>;

/** Probes are small because they are likely to be rejected. */
const PROBE_BYTES = 4096;

/** Appends proposals in order until one is rejected, and reports the outcome as an effect. */
export function propose(raft: RaftState, proposals: readonly Proposal[]): void {
  const firstIndex = raft.log.lastIndex + 1;
  let accepted = 0;
  let refusal: Proposed['refusal'];
  for (const proposal of proposals) {
    if (raft.role !== 'leader' || raft.transfer !== undefined) {
      refusal = 'RAFT_NOT_LEADER';
      break;
    }

    // An empty pipeline admits any entry, or one above the limit could never be proposed.
    const full = raft.unappliedBytes + entryBytes(proposal) > raft.options.maxUncommittedBytes;
    if (full && raft.unappliedBytes > 0) {
      refusal = 'RAFT_OVERLOADED';
      break;
    }

    const { kind, changes, tag } = proposal;
    const command = changes === undefined ? proposal.command : changeMembers(raft, changes);
    if (command instanceof RaftError) {
      refusal = command;
      break;
    }
    leaderAppend(raft, { kind, command, tag });
    accepted += 1;
  }

  const proposed: Proposed = { proposals, accepted, firstIndex, term: raft.term, refusal };
  raft.effects.proposed = [...raft.effects.proposed, proposed];
}

/** Sends each follower as many entries as its flow control allows. */
export function replicate(raft: RaftState): void {
  const made: AppendMessage[] = [];
  for (const progress of raft.progress.values()) replicateTo(raft, progress, made);
  sendTimeoutNow(raft);
}

/**
 * Followers at the same index share one message object, so that it is built and encoded once.
 * `made` holds the messages built in this pass.
 */
function replicateTo(raft: RaftState, progress: Progress, made: AppendMessage[]): void {
  const { maxInFlightMessages, maxInFlightBytes } = raft.options;
  const { log } = raft;
  while (progress.state !== 'snapshot' && !progress.loading) {
    const probing = progress.state === 'probe';
    if (probing && progress.probeSent) return;
    if (!probing) {
      if (progress.nextIndex > log.lastIndex || isWithheld(raft, progress)) return;
      // Released entries must not be withheld again after waiting for the window or the disk.
      progress.deferredUntilMs = Math.min(progress.deferredUntilMs, raft.nowMs);
      if (progress.inFlight >= maxInFlightMessages) return;
      if (progress.inFlightBytes >= maxInFlightBytes) return;
    }

    const first = progress.nextIndex;
    if (first <= raft.replayBaseIndex) {
      wantSnapshot(raft, progress);
      return;
    }

    const same = probing ? undefined : made.find((append) => append.previousIndex === first - 1);
    if (same !== undefined) {
      sendAppend(raft, progress, same);
      continue;
    }

    let entries: LogEntry[] = [];
    if (first <= log.lastIndex) {
      const { maxBatchBytes } = raft;
      const maxBytes = probing ? Math.min(PROBE_BYTES, maxBatchBytes) : maxBatchBytes;
      const cached = log.slice(first, log.lastIndex, maxBytes);
      if (cached === undefined) {
        progress.loading = true;
        const lastIndex = Math.min(log.lastIndex, log.cachedFrom - 1);
        const load = { peer: progress.peer, firstIndex: first, lastIndex };
        raft.effects.loads = [...raft.effects.loads, load];
        return;
      }
      entries = cached;
    }

    const append = appendAfter(raft, first - 1, entries);
    if (!probing) made.push(append);
    sendAppend(raft, progress, append);
  }
}

function appendAfter(
  { term, log, commitIndex }: RaftState,
  previousIndex: number,
  entries: readonly LogEntry[],
): AppendMessage {
  const previousTerm = log.term(previousIndex)!;
  return { kind: 'append', term, previousIndex, previousTerm, commitIndex, entries };
}

function sendAppend(raft: RaftState, progress: Progress, append: AppendMessage): void {
  const { previousIndex, entries } = append;
  raft.send(progress.peer, append);
  if (progress.state === 'probe') {
    progress.probeSent = true;
    return;
  }
  let bytes = 0;
  for (const entry of entries) bytes += entryBytes(entry);
  progress.sent(previousIndex + entries.length, bytes);
  if (progress.nextIndex > raft.log.lastIndex) {
    progress.deferredUntilMs = raft.nowMs + (raft.options.deferredAppendIntervalMs ?? 0);
    progress.caughtUpAtBytes = raft.appendedBytes;
  }
}

/** Sends entries that were read from disk for a follower. */
export function receiveLoaded(raft: RaftState, peer: NodeId, entries: readonly LogEntry[]): void {
  const progress = raft.progress.get(peer);
  if (progress === undefined || !progress.loading) return;
  progress.loading = false;
  const first = entries[0];
  // Since the load was requested, `nextIndex` may have changed or been compacted.
  if (first === undefined || first.index !== progress.nextIndex) return;
  if (progress.state === 'snapshot' || progress.nextIndex <= raft.log.baseIndex) return;
  if (raft.log.term(first.index) !== first.term) return;
  sendAppend(raft, progress, appendAfter(raft, progress.nextIndex - 1, entries));
}

function wantSnapshot(raft: RaftState, progress: Progress): void {
  // The leader cannot take a snapshot while its own state machine is being restored.
  if (raft.restoring !== undefined) return;
  progress.become('snapshot', progress.nextIndex);
  progress.snapshotIndex = raft.replayBaseIndex;
  raft.effects.snapshotsWanted = [...raft.effects.snapshotsWanted, progress.peer];
}

export function receiveAppendResponse(
  raft: RaftState,
  progress: Progress,
  { matchIndex, matchTerm }: Message<'append-response'>,
): void {
  noteContact(raft, progress);
  if (!isOwnEntry(raft, progress, matchIndex, matchTerm)) return;
  noteMatch(raft, progress, matchIndex);
  if (progress.state === 'probe') progress.become('replicate', progress.matchIndex + 1);
}

export function receiveAppendRejected(
  raft: RaftState,
  progress: Progress,
  { rejectedIndex, hintIndex, hintTerm }: Message<'append-rejected'>,
): void {
  noteContact(raft, progress);
  if (progress.state === 'snapshot' || rejectedIndex <= progress.matchIndex) return;
  // A rejection that does not name the current probe's `previousIndex` is stale.
  if (progress.state === 'probe' && rejectedIndex !== progress.nextIndex - 1) return;
  const hint = Math.min(hintIndex, rejectedIndex - 1);
  const { log } = raft;
  const meet = hint > log.baseIndex ? log.lastPossibleMatch(hint, hintTerm).index : hint;
  progress.become('probe', meet + 1);
}

export function receiveHeartbeatResponse(
  raft: RaftState,
  progress: Progress,
  message: Message<'heartbeat-response'>,
): void {
  const { round, sentIndex, receivedIndex, matchIndex, matchTerm } = message;
  noteContact(raft, progress);
  if (!isOwnEntry(raft, progress, matchIndex, matchTerm)) return;
  if (round > raft.reads.round) {
    raft.refuse();
    return;
  }
  progress.round = Math.max(progress.round, round);
  noteMatch(raft, progress, matchIndex);
  // Entries sent before the heartbeat had not arrived before it: they were lost or reordered.
  const isMissing = receivedIndex < sentIndex && receivedIndex < progress.nextIndex - 1;
  if (progress.state === 'replicate' && isMissing) progress.become('probe', receivedIndex + 1);
}

/**
 * Whether the entry that a follower acknowledged is in the leader's log. The follower assumes that
 * the leader has all entries committed there. A mismatch means that acknowledged data was lost, and
 * the next probe reveals the divergence to the follower.
 */
function isOwnEntry(raft: RaftState, progress: Progress, index: number, term: number): boolean {
  const { log } = raft;
  const own = log.term(index);
  if (index <= log.lastIndex && (own === undefined || own === term)) return true;
  raft.refuse();
  // A follower that is ahead of this log is probed at its end, which is of the current term.
  if (progress.state !== 'snapshot') progress.become('probe', Math.min(index, log.lastIndex) + 1);
  return false;
}

function noteContact(raft: RaftState, progress: Progress): void {
  progress.lastContactMs = raft.nowMs;
  progress.answered = true;
}

function noteMatch(raft: RaftState, progress: Progress, matchIndex: number): void {
  if (progress.matched(matchIndex)) raft.commitMayAdvance = true;
  // If the log has been compacted further meanwhile, the probe triggers another snapshot.
  const reached = Math.min(progress.snapshotIndex, raft.replayBaseIndex);
  if (progress.state === 'snapshot' && progress.matchIndex >= reached) {
    progress.become('probe', progress.matchIndex + 1);
  }
}

/** The transport rejected an append, so later pipelined appends cannot match: return to probing. */
export function receiveUndelivered(raft: RaftState, peer: NodeId): void {
  const progress = raft.progress.get(peer);
  if (progress === undefined || progress.state === 'snapshot') return;
  progress.become('probe', progress.matchIndex + 1);
  // Pause until the transport drains or reconnects, or until the next heartbeat.
  progress.probeSent = true;
}

/** Commits the entries durable on a quorum, if the last one is of the current term (5.4.2). */
export function advanceCommit(raft: RaftState): void {
  raft.commitMayAdvance = false;
  const { self, durableIndex, progress } = raft;
  const index = quorumIndex(raft.configuration, (id) =>
    id === self ? durableIndex : (progress.get(id)?.matchIndex ?? 0),
  );
  if (index <= raft.commitIndex) return;
  const term = raft.log.term(index);
  invariant(term !== undefined, 3, 'a majority holds entries that the leader does not');
  if (!mayCommit(term, raft.term)) return;
  raft.commitIndex = index;
  chooseDeferred(raft);
}
