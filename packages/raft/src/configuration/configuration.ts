/**
 * Cluster membership as immutable data, and the rules of joint consensus for changing it.
 *
 * If one voter changes, every old majority intersects every new one, so the change takes one step.
 * A larger change goes through a joint configuration, in which decisions need a majority of both
 * `outgoing` and `voters`; leaving it is a second step. Learners receive the log but do not vote. A
 * voter that is being demoted keeps its outgoing vote, and is listed in `learnersNext`, until the
 * joint configuration is left.
 *
 * A future voter joins as a learner and is listed in `votersNext` until it has caught up, so that
 * any later leader can finish the promotion.
 *
 * Invariants: there is at least one voter; `voters`, `learners` and `learnersNext` are disjoint;
 * `learnersNext` is a subset of `outgoing`, and `learners` is disjoint from it; `outgoing`,
 * `learnersNext` and `autoLeave` are set only in a joint configuration; `votersNext` is a subset of
 * `learners`. Each list is sorted, so that the encoding is canonical.
 *
 * Every member must be able to receive every entry. The cluster's message size limit is therefore
 * the minimum over its members, and a node with a lower limit cannot join. The limit never
 * decreases, so all entries in the log fit it.
 *
 * Cost: O(members) per change. Source: section 6 of the extended Raft paper; chapter 4 of Ongaro's
 * dissertation (2014).
 */
import type { NodeId } from '@ds/transport';
import { type ChangeRefusal, RaftError } from '../errors.ts';
import type { VoterSets } from './quorum.ts';

/** Metadata that the configuration records for each member. */
export interface MemberInfo {
  /** Disk id, which distinguishes this disk from a replacement. 0 if not known yet. */
  readonly disk: number;
  /** The member's transport address, opaque to Raft. Empty if none was given. */
  readonly address: string;
  /** The message size limit of the member's transport. 0 if not known yet. */
  readonly maxMessageBytes: number;
}

/** A cluster replaced by `forceNewCluster`, and the last entry inherited from it. */
export interface FormerGroup {
  /** The group id of the replaced cluster. */
  readonly group: number;
  /** The index of the last inherited entry. */
  readonly index: number;
  /** The term of that entry. */
  readonly term: number;
}

/** Maximum cluster size, including members that are joining or leaving. */
export const MAX_MEMBERS = 64;

/**
 * The membership of a cluster, as stored in its log.
 * @advanced For inspecting the membership in detail.
 */
export interface Configuration extends VoterSets {
  /** The voters; in a joint configuration, the incoming voters. */
  readonly voters: readonly NodeId[];
  /** The old voters in a joint configuration; otherwise empty. */
  readonly outgoing: readonly NodeId[];
  /** Members that receive the log but do not vote. */
  readonly learners: readonly NodeId[];
  /** Outgoing voters that become learners when the joint configuration is left. */
  readonly learnersNext: readonly NodeId[];
  /** Learners that are promoted to voters once they have caught up. */
  readonly votersNext: readonly NodeId[];
  /** The leader leaves the joint configuration automatically once it is committed. */
  readonly autoLeave: boolean;
  /**
   * Group id: a random number that identifies the cluster regardless of names. 0 if not known yet.
   */
  readonly group: number;
  /** The predecessor, if `forceNewCluster` formed this cluster. */
  readonly former?: FormerGroup | undefined;
  /** Metadata by member id. A member with no known disk or address has no entry. */
  readonly places: Readonly<Record<NodeId, MemberInfo>>;
}

/** A change for one member. If several name the same member, the last wins. */
export type MemberChange =
  | {
      /** The role that the node gets. A node that is not a member is added. */
      readonly type: 'voter' | 'learner';
      /** The node that the change concerns. */
      readonly id: NodeId;
      /** The member's transport address. @default the `address` that the node reports */
      readonly address?: string | undefined;
      /** The node's disk id. Set by the leader. */
      readonly disk?: number | undefined;
      /** The node's message size limit. Set by the leader. */
      readonly maxMessageBytes?: number | undefined;
      /** Marks a learner for promotion once it has caught up. Set by the leader. */
      readonly isVoterNext?: boolean;
    }
  /** Changes a member's address but not its role. */
  | {
      /** Changes the address and keeps the role. */
      readonly type: 'moved';
      /** The node that the change concerns. */
      readonly id: NodeId;
      /** The new transport address. @default the `address` that the node reports */
      readonly address?: string | undefined;
      /** The node's disk id. Set by the leader. */
      readonly disk?: number | undefined;
      /** The node's message size limit. Set by the leader. */
      readonly maxMessageBytes?: number | undefined;
    }
  | {
      readonly type: 'remove';
      /** The node that the change concerns. */
      readonly id: NodeId;
    };

/** The configuration of a new cluster. */
export function initialConfiguration(
  voters: readonly NodeId[],
  group = 0,
  places: Configuration['places'] = {},
): Configuration {
  return {
    voters: sorted(new Set(voters)),
    outgoing: [],
    learners: [],
    learnersNext: [],
    votersNext: [],
    autoLeave: false,
    group,
    places,
  };
}

const UNKNOWN_MEMBER: MemberInfo = { disk: 0, address: '', maxMessageBytes: 0 };

/**
 * Generates a disk id or group id, deliberately below 2^30. Every message carries these ids, and
 * one larger number would make V8 store the message's entire array, and each index and term read
 * from it, as heap-allocated doubles.
 */
export function randomId(random: () => number): number {
  return 1 + Math.floor(random() * (2 ** 30 - 1));
}

/** A member's metadata, with zero values for an unknown member. */
export function memberInfo({ places }: Pick<Configuration, 'places'>, id: NodeId): MemberInfo {
  return Object.hasOwn(places, id) ? places[id]! : UNKNOWN_MEMBER;
}

/** Builds the metadata table in member order, omitting members with no disk id or address. */
export function memberInfoTable(
  members: readonly NodeId[],
  of: (id: NodeId) => MemberInfo,
): Configuration['places'] {
  const all = members.map((id) => [id, of(id)] as const);
  return Object.fromEntries(all.filter(([, { disk, address }]) => disk > 0 || address !== ''));
}

/** The smallest known message size limit among the members. */
export function commonMessageBytes({ places }: Pick<Configuration, 'places'>): number {
  const limits = Object.values(places).map(({ maxMessageBytes }) => maxMessageBytes);
  return Math.min(...limits.map((limit) => limit || Number.POSITIVE_INFINITY));
}

export function isJoint({ outgoing }: Configuration): boolean {
  return outgoing.length > 0;
}

/** All voters and learners, sorted. */
export function membersOf(configuration: Configuration): NodeId[] {
  const { voters, outgoing, learners } = configuration;
  return sorted(new Set([...voters, ...outgoing, ...learners]));
}

export function isVoter({ voters, outgoing }: VoterSets, id: NodeId): boolean {
  return voters.includes(id) || outgoing.includes(id);
}

/**
 * A change of any number of learners and at most one voter, in one step.
 * @throws {RaftError} `RAFT_UNSAFE_CHANGE`
 */
export function changeSimply(
  configuration: Configuration,
  changes: readonly MemberChange[],
): Configuration {
  if (isJoint(configuration)) {
    throw refused(
      'joint-in-progress',
      'a membership change is in progress: wait until it is complete',
    );
  }
  const changed = applied(configuration, changes, false);
  if (differing(configuration.voters, changed.voters) > 1) {
    throw refused(
      'too-many-voters',
      'more than one voter would change in one step: use a joint configuration',
    );
  }
  return changed;
}

/**
 * Returns the joint configuration for any number of `changes`.
 * @throws {RaftError} `RAFT_UNSAFE_CHANGE`
 */
export function enterJoint(
  configuration: Configuration,
  changes: readonly MemberChange[],
  { autoLeave }: { readonly autoLeave: boolean },
): Configuration {
  if (isJoint(configuration)) {
    throw refused('already-joint', 'a membership change is in progress: wait until it is complete');
  }
  if (configuration.voters.length === 0) {
    throw refused('no-voters', 'a cluster without voters cannot change its membership');
  }
  return applied({ ...configuration, outgoing: configuration.voters }, changes, autoLeave);
}

/**
 * The configuration after a joint one.
 * @throws {RaftError} `RAFT_UNSAFE_CHANGE`
 */
export function leaveJoint(configuration: Configuration): Configuration {
  if (!isJoint(configuration)) throw refused('not-joint', 'no membership change is in progress');
  const { voters, learners, learnersNext, votersNext, group, former } = configuration;
  const left = {
    voters,
    outgoing: [],
    learners: sorted(new Set([...learners, ...learnersNext])),
    learnersNext: [],
    votersNext,
    autoLeave: false,
    group,
    former,
    places: configuration.places,
  };
  return {
    ...left,
    places: memberInfoTable(membersOf(left), (id) => memberInfo(configuration, id)),
  };
}

/**
 * Returns the target configuration if a single step is safe, otherwise a joint configuration with
 * `autoLeave`.
 * @throws {RaftError} `RAFT_UNSAFE_CHANGE`
 */
export function nextConfiguration(
  configuration: Configuration,
  changes: readonly MemberChange[],
): Configuration {
  if (!isJoint(configuration)) {
    const changed = applied(configuration, changes, false);
    if (differing(configuration.voters, changed.voters) <= 1) return changed;
  }
  return enterJoint(configuration, changes, { autoLeave: true });
}

/** Applies `changes` in order. Each change is idempotent. */
function applied(
  configuration: Configuration,
  changes: readonly MemberChange[],
  autoLeave: boolean,
): Configuration {
  const { outgoing } = configuration;
  const voters = new Set(configuration.voters);
  const learners = new Set(configuration.learners);
  const learnersNext = new Set(configuration.learnersNext);
  const votersNext = new Set(configuration.votersNext);

  for (const change of changes) {
    const { type, id } = change;
    if (type === 'moved') continue;
    voters.delete(id);
    learners.delete(id);
    learnersNext.delete(id);
    votersNext.delete(id);

    // An outgoing voter becomes a learner only when the joint configuration is left.
    if (type === 'learner' && change.isVoterNext) votersNext.add(id);
    if (type === 'voter') voters.add(id);
    else if (type === 'learner') (outgoing.includes(id) ? learnersNext : learners).add(id);
  }

  if (voters.size === 0) throw refused('no-voters-left', 'no voter would be left');
  const members = sorted(new Set([...voters, ...learners, ...outgoing]));
  if (members.length > MAX_MEMBERS) {
    throw refused('too-many-members', `a cluster must have at most ${MAX_MEMBERS} members`);
  }

  return {
    voters: sorted(voters),
    outgoing,
    learners: sorted(learners),
    learnersNext: sorted(learnersNext),
    votersNext: sorted(votersNext),
    autoLeave,
    group: configuration.group,
    former: configuration.former,
    places: memberInfoTable(members, (id) => moved(id, configuration, changes)),
  };
}

/** A member's metadata after `changes`. */
function moved(
  id: NodeId,
  configuration: Configuration,
  changes: readonly MemberChange[],
): MemberInfo {
  let { disk, address, maxMessageBytes } = memberInfo(configuration, id);
  for (const change of changes) {
    if (change.id !== id || change.type === 'remove') continue;
    if (change.disk !== undefined && change.disk > 0) {
      // A different disk lacks the entries that this member has acknowledged.
      if (disk > 0 && disk !== change.disk) {
        throw refused(
          'other-disk',
          `'${id}' is a member with another disk: remove it first, then add it again`,
        );
      }
      disk = change.disk;
    }
    address = change.address ?? address;
    maxMessageBytes = change.maxMessageBytes ?? maxMessageBytes;
    const neededBytes = commonMessageBytes(configuration);
    // The common limit is infinite while no member's limit is known.
    const isTooSmall = Number.isFinite(neededBytes) && maxMessageBytes < neededBytes;
    if (change.maxMessageBytes !== undefined && isTooSmall) {
      throw refused('small-messages', limitTooSmallMessage(id, maxMessageBytes, neededBytes));
    }
  }
  return { disk, address, maxMessageBytes };
}

/** Explains that a node's message size limit is too small for the cluster's entries. */
export function limitTooSmallMessage(id: NodeId, takenBytes: number, neededBytes: number): string {
  return (
    `'${id}' accepts messages of up to ${takenBytes} bytes, but the cluster sends up to ` +
    `${neededBytes}: raise the maxMessageBytes of its transport`
  );
}

/** Size of the symmetric difference. */
function differing(before: readonly NodeId[], after: readonly NodeId[]): number {
  const removed = before.filter((id) => !after.includes(id)).length;
  return removed + after.filter((id) => !before.includes(id)).length;
}

/** Sorts by UTF-16 code units, which is independent of locale. */
function sorted(ids: ReadonlySet<NodeId>): NodeId[] {
  return [...ids].sort();
}

export function refused(refusal: ChangeRefusal, message: string): RaftError {
  return new RaftError('RAFT_UNSAFE_CHANGE', message, { refusal });
}
