/**
 * Disaster recovery after permanent loss of quorum: one surviving member becomes the only voter of
 * a new cluster, keeping its entire log.
 *
 * The lost members may have committed further entries, so this can lose data. An operator must run
 * it, once, on a stopped node. The new cluster has a new group id, rejects members of the old one,
 * and records the old group id and its last inherited entry. An old member that contacts it stops,
 * unless it has entries that the new cluster lacks (superseded-cluster.ts).
 */
import { callable, checkOptions, type Fields, object, required } from '@ds/internal';
import type { NodeId } from '@ds/transport';
import { initialConfiguration, memberInfo, randomId } from '../../configuration/configuration.ts';
import { encodeConfiguration } from '../../configuration/configuration-codec.ts';
import { LogView } from '../../core/log-view.ts';
import { RaftError } from '../../errors.ts';
import type { DurableWatermark, RaftLog } from '../../log/raft-log.ts';
import { count, nodeId } from '../../validators.ts';

/** Options of {@link forceNewCluster}. */
export interface ForceNewClusterOptions {
  /** The surviving member's log. No node may be using it. */
  readonly log: RaftLog;
  /** The id of the surviving voter. */
  readonly self: NodeId;
  /** The state machine's applied index, which can raise the reported `keptIndex`. @default 0 */
  readonly appliedIndex?: number;
  /** The source of the new group id. @default Math.random */
  readonly random?: (() => number) | undefined;
}

/** What the new cluster inherited. */
export interface ForceNewClusterResult {
  /** All committed entries up to this index are guaranteed to be kept. */
  readonly keptIndex: number;
  /**
   * Number of committed entries that this member knows it lacks. If it is not 0, another surviving
   * member may have them.
   */
  readonly lostEntries: number;
}

const FIELDS: Fields<ForceNewClusterOptions> = {
  log: required(object<RaftLog>('a RaftLog', 'recovered', 'write', 'sync')),
  self: required(nodeId),
  appliedIndex: count,
  random: callable,
};

/**
 * Durably makes `self` the only member of a new cluster that inherits this log. Then open the node
 * with the log, and add members with empty directories. First make sure that the lost members
 * cannot restart: a majority of them, out of reach of the new cluster, would cause a split brain.
 * This can lose acknowledged writes: read [the runbook](../../../docs/runbook.md#continue-from-a-survivor)
 * first.
 *
 * @throws {RaftError} `RAFT_UNSAFE_CHANGE` if `self` is not a voter in this log.
 * @advanced For recovery after a majority is lost for good.
 */
export async function forceNewCluster(
  options: ForceNewClusterOptions,
): Promise<ForceNewClusterResult> {
  checkOptions('forceNewCluster', options, FIELDS);
  const { log, self, appliedIndex = 0, random = Math.random } = options;
  const { hardState, lastIndex, configurations } = log.recovered();
  const before = configurations.at(-1)?.configuration;
  if (before === undefined || ![...before.voters, ...before.outgoing].includes(self)) {
    const text = `'${self}' has no vote in this log's configuration: run forceNewCluster on a voter`;
    throw new RaftError('RAFT_UNSAFE_CHANGE', text, { refusal: 'no-such-member' });
  }
  const group = randomId(random);
  const places = { [self]: memberInfo(before, self) };
  const end = new LogView(log.recovered());
  const isNamed = before.group > 0;
  const former = isNamed
    ? { group: before.group, index: end.lastIndex, term: end.lastTerm }
    : undefined;
  const configuration = { ...initialConfiguration([self], group, places), former };
  const command = encodeConfiguration(configuration);
  const term = hardState.term + 1;
  log.write({
    // The old members' watermarks no longer apply.
    hardState: { ...hardState, term, votedFor: undefined, holdings: undefined },
    entries: [{ index: lastIndex + 1, term, kind: 'configuration', command }],
  });
  await log.sync();
  const { holdings = [] } = hardState;
  // By log matching, a matching watermark also covers all entries before it.
  const isKept = ({ index, term }: DurableWatermark): boolean => end.term(index) === term;
  const kept = holdings.filter(isKept).map(({ index }) => index);
  const lost = holdings.filter(
    (watermark) => !isKept(watermark) && watermark.index > end.baseIndex,
  );
  return {
    keptIndex: Math.max(end.baseIndex, Math.min(appliedIndex, lastIndex), ...kept),
    // If a different entry has that index, at least one entry is lost; the exact count is unknown.
    lostEntries: Math.max(0, ...lost.map(({ index }) => Math.max(1, index - lastIndex))),
  };
}
