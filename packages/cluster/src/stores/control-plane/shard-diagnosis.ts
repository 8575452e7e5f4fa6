/** Diagnoses the shards that cannot serve and the moves that cannot finish, and names the remedy. */

import type { ReplicaStatus, ShardInfo } from '../../interfaces/store.ts';
import { type Definition, hasLeader } from '../definition.ts';

/** What is known of one shard. */
export interface ShardView {
  readonly store: string;
  readonly definition: Definition;
  readonly shard: number;
  /** The intended replicas, and those of the last placement that settled. */
  readonly members: ShardInfo['members'];
  readonly settled: readonly string[];
  /** Whether an alteration has added it, and it has no data yet. */
  readonly isNew: boolean;
  readonly isMoving: boolean;
  /** Whether its move has made no progress for a minute. */
  readonly isIdle: boolean;
  /** A former member whose handover has made none. */
  readonly idleLeaver: string | undefined;
  /** The reports of the members that answered. */
  readonly replicas: readonly ReplicaStatus[];
  readonly hasAnswered: (member: string) => boolean;
  readonly isRemoved: (member: string) => boolean;
}

export interface Diagnosis {
  readonly store: string;
  readonly shard: number;
  /** Completes "shard 0 ...", and ends with the remedy. */
  readonly text: string;
  readonly isUnavailable: boolean;
  /** Whether `settle` waits for it. */
  readonly blocksMove: boolean;
  /** An election or a start ends by itself, and an outage when a member starts. A loss needs a decision. */
  readonly cause: 'transient' | 'outage' | 'loss';
}

const IDLE_REMEDY = 'start or remove the members that are down, and free the disks that are full';
const EMPTY_ROLES = ['opening', 'starting', 'bootstrapping', 'rebuilding', 'joining', 'failed'];

/** Whether the replica has the shard's data, and counts towards its quorum. */
export function isIntact({ role, isServing, problems }: ReplicaStatus): boolean {
  const own = problems.filter(({ node }) => !node).map(({ kind }) => kind);
  const isUp = isServing || own.includes('disk-full');
  return isUp && !EMPTY_ROLES.includes(role) && !own.includes('stale-data');
}

/** How many of a shard's replicas its calls need. */
export function quorumOf({ topology, mode }: Definition, replicas: number): number {
  if (topology === 'multi-leader') return 1;
  if (topology === 'chain') return Math.min(2, replicas);
  return mode === 'synchronous' ? replicas : Math.floor(replicas / 2) + 1;
}

export function diagnose(view: ShardView): Diagnosis | undefined {
  const { store, shard, definition, settled, members, replicas, isMoving } = view;
  const intact = replicas.filter(isIntact).map(({ member }) => member);
  const hasQuorum = (group: readonly string[]): boolean =>
    group.filter((id) => intact.includes(id)).length >= quorumOf(definition, group.length);
  const leader = replicas.find(({ role }) => role === 'leader');
  const found = (text: string, cause: Diagnosis['cause'], isUnavailable: boolean): Diagnosis => {
    return { store, shard, text, cause, isUnavailable, blocksMove: isMoving };
  };

  // During a move, a leader commits with the new replicas before the record has settled.
  const isLedByNew = leader !== undefined && hasLeader(definition) && hasQuorum(members);
  if (!hasQuorum(settled) && !isLedByNew) {
    const missing = settled.filter((id) => !intact.includes(id));
    const starting = replicas.filter(({ role }) => role === 'starting' || role === 'opening');
    const soon = missing.filter((id) => starting.some(({ member }) => member === id));
    const isStarting =
      settled.length - missing.length + soon.length >= quorumOf(definition, settled.length);
    const mayReturn = settled.length - missing.filter(view.isRemoved).length;
    const isLost = mayReturn < quorumOf(definition, settled.length);
    // The leader of a synchronous store drops a removed replica automatically.
    const lasting = isLost && leader === undefined ? 'loss' : 'outage';
    const isDropping =
      definition.mode === 'synchronous' && leader !== undefined && missing.every(view.isRemoved);
    const cause = isStarting || isDropping ? 'transient' : lasting;
    if (view.isNew) return found(describeStart(view, missing), cause, true);
    const up = settled.length - missing.length;
    const text = `cannot serve with ${up} of its replicas on ${settled.join(', ')}`;
    return found(`${text}; ${recoveryOf(view, missing, intact)}`, cause, true);
  }
  if (hasLeader(definition) && leader === undefined) {
    if (view.isNew) return found(describeStart(view, []), 'transient', true);
    const remedy = 'check the connections between its members, and that most voters are up';
    return found(`cannot serve, because no leader is elected; ${remedy}`, 'transient', true);
  }
  if (!isMoving) return diagnoseHandover(view);
  const silent = members.find((id) => !settled.includes(id) && !view.hasAnswered(id));
  if (silent !== undefined) {
    const remedy = `start it, or run \`ds-cluster members remove ${silent}\``;
    return found(`cannot move, because '${silent}' does not answer; ${remedy}`, 'outage', false);
  }
  if (!view.isIdle) return undefined;
  const failed = replicas.find(({ error }) => error !== undefined);
  const why = failed ? ` ('${failed.member}': ${failed.error})` : '';
  return found(
    `cannot move: it has made no progress for a minute${why}; ${IDLE_REMEDY}`,
    'outage',
    false,
  );
}

/** A new shard has nothing to recover, so none of the last resorts applies. */
function describeStart(view: ShardView, missing: readonly string[]): string {
  const down = missing.filter((id) => !view.hasAnswered(id));
  const cancel = `run \`ds-cluster stores cancel-alteration ${view.store}\``;
  const remedy = down.length > 0 ? `start ${down.join(', ')}, or ${cancel}` : `wait, or ${cancel}`;
  return `must first start on ${view.settled.join(', ')}; ${remedy}`;
}

function diagnoseHandover({
  store,
  shard,
  idleLeaver,
  replicas,
}: ShardView): Diagnosis | undefined {
  if (idleLeaver === undefined) return undefined;
  const error = replicas.find(({ member }) => member === idleLeaver)?.error;
  const why = error === undefined ? '' : ` (${error})`;
  const text = `cannot leave '${idleLeaver}': its handover has made no progress for a minute${why}; ${IDLE_REMEDY}`;
  return { store, shard, text, cause: 'outage', isUnavailable: false, blocksMove: true };
}

function recoveryOf(
  view: ShardView,
  missing: readonly string[],
  intact: readonly string[],
): string {
  const { store, definition } = view;
  const down = missing.filter((id) => !view.isRemoved(id) && !view.hasAnswered(id));
  // A leaderless replica that has restarted is 'starting' until a majority has confirmed its disk.
  const unconfirmed = view.replicas
    .filter(({ role, member }) => role === 'starting' && view.settled.includes(member))
    .map(({ member }) => member);
  const survivor = view.members.find((id) => intact.includes(id)) ?? intact[0] ?? unconfirmed[0];

  let command = `promote ${store} ${survivor} --force`;
  if (definition.topology === 'leaderless') command = `repair ${store} --accept-data-loss`;
  // Every replica of a synchronous store has every acknowledged write.
  const risk = definition.mode === 'synchronous' ? 'loses no' : 'may lose';
  let lastResort = `run \`ds-cluster ${command}\`, which ${risk} acknowledged writes`;
  if (definition.topology === 'leaderless' && missing.some(view.isRemoved) && !view.isMoving) {
    lastResort = `add new members, and ${lastResort}`;
  }
  if (survivor === undefined) lastResort = 'drop the store, and restore it from a backup';
  const failed = missing.filter((id) =>
    view.replicas.some(({ member, role }) => member === id && role === 'failed'),
  );
  if (down.length === 0 && failed.length > 0) {
    return `fix the cause of the failure on ${failed.join(', ')}. Only if that data is lost, ${lastResort}`;
  }
  if (down.length === 0) return `if the others are lost, ${lastResort}`;
  // The last replica is given up only with its store.
  if (survivor === undefined) return `start ${down.join(', ')}. If they are lost, ${lastResort}`;
  const removals = down.map((id) => `\`ds-cluster members remove ${id} --no-wait\``).join(' and ');
  return `start ${down.join(', ')}. If they are lost, run ${removals}, and then ${lastResort}`;
}

/** One line for each finding, with the shards that share it. */
export function describeDiagnoses(diagnoses: readonly Diagnosis[]): string[] {
  const shardsByText = new Map<string, number[]>();
  for (const { text, shard } of diagnoses) {
    shardsByText.set(text, [...(shardsByText.get(text) ?? []), shard]);
  }
  return [...shardsByText].map(([text, shards]) => {
    return `${shards.length > 1 ? 'shards' : 'shard'} ${shards.join(', ')} ${text}`;
  });
}
