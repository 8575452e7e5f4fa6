/**
 * Repairs a member whose log is right and whose state is not, with the snapshot of another member.
 *
 * Raft's own snapshots replace a log that has fallen behind, so they cannot do this. The steps are:
 *
 * 1. The member stops compacting its log, and fetches a snapshot that is at least as new as its state.
 * 2. It stages that where the node stages its own. After a crash in step 3, the next start finds an empty
 *    state, and completes the repair from there (driver/storage/recovery.ts).
 * 3. Once its log has the snapshot's last entry, it replaces its state, and applies the entries after it.
 */
import { type Clock, sleep } from '@ds/clock';
import type { NodeId } from '@ds/transport';
import type { RaftLog, SnapshotStage } from '../log/raft-log.ts';
import type { RaftNodeHandle } from '../node/open-node.ts';
import type { PeerResponse } from '../peers/peer-protocol.ts';
import type { Peers } from '../peers/peers.ts';
import { IDLE_MS } from '../peers/snapshot-source.ts';
import type { GuardedMachine } from './guarded-machine.ts';

export interface RepairParts {
  readonly node: RaftNodeHandle;
  readonly machine: GuardedMachine;
  readonly log: RaftLog;
  readonly clock: Clock;
}

const POLL_MS = 20;
const ATTEMPTS_PER_PART = 4;

/**
 * Resolves with false if the state is unchanged, because the transfer has not completed.
 * @throws what the disk or `signal` does; the machine may then be left paused and without a state
 */
export async function repairFrom(
  peer: NodeId,
  peers: Peers,
  parts: RepairParts,
  signal: AbortSignal,
): Promise<boolean> {
  const { node, machine, log, clock } = parts;
  const { snapshotsInstalled } = node.status();
  /** The node may need the staging area for a snapshot of the leader, which repairs the state too. */
  const isOvertaken = (): boolean => node.status().snapshotsInstalled !== snapshotsInstalled;
  const index = machine.appliedIndex;
  machine.outcomes.pinnedIndex = index;
  const fetchPart = async (offset: number): Promise<PeerResponse | undefined> => {
    let response: PeerResponse | undefined;
    for (let attempt = 0; attempt < ATTEMPTS_PER_PART && response === undefined; attempt += 1) {
      response = await peers.ask(peer, { kind: 'snapshot', index, offset }, signal);
    }
    return response;
  };
  let stage: SnapshotStage | undefined;
  try {
    let part = await fetchPart(0);
    if (part?.kind !== 'part') return false;
    const position = { index: part.index, term: part.term };
    // While this member lags, the leader may send it a snapshot.
    for (let waitedMs = 0; machine.offeredIndex < position.index; waitedMs += POLL_MS) {
      if (waitedMs >= IDLE_MS / 2) return false;
      await sleep(clock, POLL_MS, signal);
    }
    if (isOvertaken()) return false;
    stage = log.stageSnapshot({ ...position, configuration: node.status().configuration });
    while (part.data.length > 0) {
      stage.append(part.data);
      part = await fetchPart(stage.bytes);
      // A delayed request for the first part makes the peer take another snapshot.
      if (part?.kind !== 'part' || part.index !== position.index || isOvertaken()) return false;
    }
    await stage.finish();
    signal.throwIfAborted();
    const staged = log.stagedSnapshot();
    if (staged?.index !== position.index || isOvertaken()) return false;
    await machine.repair(position, staged.chunks());
    await machine.sync();
    if (log.stagedSnapshot()?.index === position.index) log.discardSnapshot();
    await machine.resume(log);
    return true;
  } finally {
    stage?.abort();
    machine.outcomes.pinnedIndex = Number.POSITIVE_INFINITY;
  }
}
