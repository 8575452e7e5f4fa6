/**
 * The way back when a majority of a group is lost for good: one member that is left goes on alone,
 * with all that its log holds, as the first of a new group.
 *
 * Nothing can tell for certain whether the lost members had acknowledged more. So a person decides,
 * once, for a node that is not running. The new group has an identity of its own, refuses members
 * of the old one, and remembers which group it goes on for, and from where. A member of the old one
 * that meets it stops, unless it has entries that the new group lacks: then a person has to see to
 * it (superseded-cluster.ts).
 */
import { callable, checkOptions, type Fields, object, required } from '@ds/internal';
import type { NodeId } from '@ds/transport';
import { LogView } from '../../core/log-view.ts';
import { RaftError } from '../../errors.ts';
import type { DurableWatermark, RaftLog } from '../../log/raft-log.ts';
import { initialConfiguration, memberInfo, randomId } from '../../members/configuration.ts';
import { encodeConfiguration } from '../../members/configuration-codec.ts';
import { count, nodeId } from '../../validators.ts';

export interface ForceNewClusterOptions {
  /** Of the member that goes on. No node has it open. */
  readonly log: RaftLog;
  readonly self: NodeId;
  /** That of the member's machine: so it can tell more exactly what is kept. @default not known */
  readonly appliedIndex?: number;
  /** A number in [0, 1). @default Math.random */
  readonly random?: () => number;
}

export interface ForceNewClusterResult {
  /** Everything that was acknowledged up to this entry is kept, for certain. */
  readonly keptIndex: number;
  /**
   * Acknowledged entries that are lost now, as far as this member had heard: where it is not 0,
   * another member that is left may have them.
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
 * Makes `self` the only member of a new group that begins with this log, durably. Open the node
 * with the log afterwards, then add new members, with new or emptied disks. Make sure before that
 * the lost members cannot start again: a majority of them that does not reach the new group would
 * be a second group of these names.
 * @throws {RaftError} `RAFT_UNSAFE_CHANGE` when the log does not belong to a member with a vote.
 */
export async function forceNewCluster(
  options: ForceNewClusterOptions,
): Promise<ForceNewClusterResult> {
  checkOptions('forceNewCluster', options, FIELDS);
  const { log, self, appliedIndex = 0, random = Math.random } = options;
  const { hardState, lastIndex, configurations } = log.recovered();
  const before = configurations.at(-1)?.configuration;
  if (before === undefined || ![...before.voters, ...before.outgoing].includes(self)) {
    const text = `'${self}' has no vote in the group of this log: nothing can go on from here`;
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
    // What the others had counts no more.
    hardState: { ...hardState, term, votedFor: undefined, holdings: undefined },
    entries: [{ index: lastIndex + 1, term, kind: 'configuration', command }],
  });
  await log.sync();
  const { holdings = [] } = hardState;
  // A committed entry that is here has all before it here, too.
  const isKept = ({ index, term }: DurableWatermark): boolean => end.term(index) === term;
  const kept = holdings.filter(isKept).map(({ index }) => index);
  const lost = holdings.filter((holding) => !isKept(holding) && holding.index > end.baseIndex);
  return {
    keptIndex: Math.max(end.baseIndex, Math.min(appliedIndex, lastIndex), ...kept),
    // Where there is another entry in its place, nobody knows how many before it are lost, too.
    lostEntries: Math.max(0, ...lost.map(({ index }) => Math.max(1, index - lastIndex))),
  };
}
