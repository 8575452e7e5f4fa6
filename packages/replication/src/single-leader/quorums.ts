/**
 * The quorum rules, as pure functions.
 *
 * Invariants:
 * - An election quorum overlaps every write quorum, so a new leader finds every committed write.
 *   Asynchronous mode gives this up.
 * - An election quorum is at least a majority, so it overlaps every other election quorum, also in
 *   a configuration that differs by one voter.
 *
 * Source: H. Howard et al., "Flexible Paxos: Quorum Intersection Revisited", OPODIS 2016.
 */
import type { NodeId } from '@ds/transport';
import { compareLogs } from '../log/epochs.ts';
import type { ReplicationMode } from './api.ts';
import type { Report } from './messages.ts';

export type Reports = ReadonlyMap<NodeId, Report>;

export class Quorums {
  readonly mode: ReplicationMode;
  readonly writeQuorum: number | undefined;

  constructor(mode: ReplicationMode, writeQuorum: number | undefined) {
    this.mode = mode;
    this.writeQuorum = writeQuorum;
  }

  /** Names the rule, on which all nodes must agree. */
  toString(): string {
    return this.writeQuorum === undefined ? this.mode : `${this.mode} (${this.writeQuorum} copies)`;
  }

  /** The copies that commit a write. Only a forced promotion leaves fewer voters than `writeQuorum`. */
  write(voters: number): number {
    if (this.mode === 'asynchronous') return 1;
    if (this.mode === 'synchronous') return voters;
    return Math.min(voters, this.writeQuorum ?? majority(voters));
  }

  /**
   * The size of an election quorum: the number of voters that must promise to elect a leader. The
   * first entry of an epoch, and a change of voters, must also be synced on this many.
   */
  election(voters: number): number {
    if (this.mode === 'asynchronous') return majority(voters);
    return Math.max(this.write(voters), voters - this.write(voters) + 1);
  }

  /** The node with the most recent consistent log. The first one wins a tie. */
  mostRecent(reports: Reports): [NodeId, Report] | undefined {
    let best: [NodeId, Report] | undefined;
    for (const [id, report] of reports) {
      if (report.ready && (!best || compareLogs(report, best[1]) > 0)) best = [id, report];
    }
    return best;
  }

  /**
   * Whether a voter's report counts towards electing a leader that adopts the log `best`.
   * - The voter must not have lost its disk, since it could have forgotten promises.
   * - If it is replacing its log with a snapshot, `best` must be at least as recent as the log that
   *   it discarded, since that log may have held committed entries.
   */
  counts(report: Report | undefined, best: Report): boolean {
    return report?.voting === true && (report.ready || compareLogs(report, best) <= 0);
  }

  /**
   * Whether a report comes from the disk that node `id` had when it was added as a voter, or from a
   * later disk. A report from an earlier disk, such as a restored backup, must not count, because
   * the leader ignored that disk's promises when it added the node.
   */
  isCurrentDisk(id: NodeId, report: Report | undefined, best: Report): boolean {
    const diskIn = (each: Report | undefined) => each?.disks?.find(([voter]) => voter === id)?.[1];
    const added = diskIn(best);
    if (added === undefined || report?.replicaId === added) return true;
    // A later disk counts only once it holds the log, and with it the record of the addition.
    return diskIn(report) === added;
  }

  /** Whether `reports` form an election quorum under the configuration of their most recent log. */
  elects(reports: Reports): boolean {
    const best = this.mostRecent(reports)?.[1];
    if (best === undefined) return false;
    const { voters } = best;
    // All logs are empty. That proves a new cluster only if every voter says so, because the empty
    // ones could be wiped nodes of an existing cluster.
    if (best.position === 0) return voters.every((id) => reports.get(id)?.ready);
    const votes = voters.filter(
      (id) => this.counts(reports.get(id), best) && this.isCurrentDisk(id, reports.get(id), best),
    );
    return votes.length >= this.election(voters.length);
  }
}

function majority(voters: number): number {
  return Math.floor(voters / 2) + 1;
}
