/**
 * Who takes part in a group, and how that may change: pure data and the rules of joint consensus.
 *
 * A change of one voter keeps every majority of the old set in common with every majority of the
 * new one, so it is made in one step. A change of more goes through a joint configuration, in
 * which decisions need a majority of the `outgoing` voters and one of the incoming `voters`;
 * leaving it is a step of its own. Learners receive the log and have no vote. A voter that is to
 * become a learner keeps its outgoing vote until the joint configuration is left: until then it is
 * in `learnersNext`.
 *
 * Who is to get a vote comes in as a learner, and is in `votersNext` until it has the log: so each
 * later leader knows that it has to finish this.
 *
 * Invariants: there is a voter; `voters`, `learners` and `learnersNext` have no member in common;
 * `learnersNext` is part of `outgoing`, and no learner is; `outgoing` is empty unless the
 * configuration is joint, and then `learnersNext` and `autoLeave` may be set, else they are not;
 * `votersNext` is part of `learners`.
 * Each list is sorted, so that equal configurations have equal encodings.
 *
 * What a leader appends every member has to be able to take. So the member that takes the least
 * sets the limit for the group's messages, and nobody who takes less comes in: the limit never
 * falls, and everything in the log is within it.
 *
 * Cost: O(members) per change. Source: section 6 of the extended Raft paper; chapter 4 of Ongaro's
 * dissertation (2014).
 */
import type { NodeId } from '@ds/transport';
import { type ChangeRefusal, RaftError } from '../errors.ts';
import type { VoterSets } from './quorum.ts';

/** What the others know of a member beside its name. */
export interface MemberInfo {
  /** Tells the member's disk from any other that is given its name. 0: not known yet. */
  readonly disk: number;
  /** Where its transport is reached: opaque to Raft, for the transport. Empty: not told. */
  readonly address: string;
  /** The largest message that its transport takes. 0: not known yet. */
  readonly maxMessageBytes: number;
}

/** A group that was given up, and the last entry of it that went along. */
export interface FormerGroup {
  readonly group: number;
  readonly index: number;
  readonly term: number;
}

/** The most members a group has, those on their way in and out included. */
export const MAX_MEMBERS = 64;

export interface Configuration extends VoterSets {
  /** Those with a vote; while joint, those that will have one. */
  readonly voters: readonly NodeId[];
  /** While joint, those that had a vote before; else empty. */
  readonly outgoing: readonly NodeId[];
  /** Those that receive the log without a vote. */
  readonly learners: readonly NodeId[];
  /** Outgoing voters that become learners when the joint configuration is left. */
  readonly learnersNext: readonly NodeId[];
  /** Learners that get a vote as soon as they have the log. */
  readonly votersNext: readonly NodeId[];
  /** The leader leaves the joint configuration by itself as soon as it is committed. */
  readonly autoLeave: boolean;
  /** Tells this group from every other, whatever names they use. 0: not known yet. */
  readonly group: number;
  /** The group that this one goes on for, since a person has said so (force-new-cluster.ts). */
  readonly former?: FormerGroup | undefined;
  /** For those of whom something is known; see {@link memberInfo}. */
  readonly places: Readonly<Record<NodeId, MemberInfo>>;
}

/** One member's part in a change; of several for one member the last counts. */
export type MemberChange =
  | {
      readonly type: 'voter' | 'learner';
      readonly id: NodeId;
      /** Where the others reach it. @default what the member itself tells */
      readonly address?: string | undefined;
      /** Its disk, and the largest message it takes; the leader fills them in. */
      readonly disk?: number | undefined;
      readonly maxMessageBytes?: number | undefined;
      /** A learner that gets a vote as soon as it has the log; the leader fills it in. */
      readonly isVoterNext?: boolean;
    }
  /** It is reached elsewhere, and keeps its part. */
  | {
      readonly type: 'moved';
      readonly id: NodeId;
      readonly address?: string | undefined;
      readonly disk?: number | undefined;
      readonly maxMessageBytes?: number | undefined;
    }
  | { readonly type: 'remove'; readonly id: NodeId };

/** The configuration of a new group. */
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
 * Draws what tells a disk, or a group, from every other. It is small on purpose. It stands in each
 * message, and beside a larger number JavaScript engines keep all numbers there, and each index and
 * term that is read from them, as floating-point numbers with memory of their own.
 */
export function randomId(random: () => number): number {
  return 1 + Math.floor(random() * (2 ** 30 - 1));
}

/** What is known of a member. */
export function memberInfo({ places }: Pick<Configuration, 'places'>, id: NodeId): MemberInfo {
  return Object.hasOwn(places, id) ? places[id]! : UNKNOWN_MEMBER;
}

/** The places that are known, each once and in the order of their members. */
export function memberInfoTable(
  members: readonly NodeId[],
  of: (id: NodeId) => MemberInfo,
): Configuration['places'] {
  const all = members.map((id) => [id, of(id)] as const);
  return Object.fromEntries(all.filter(([, { disk, address }]) => disk > 0 || address !== ''));
}

/** The largest message that every member takes, as far as is known. */
export function commonMessageBytes({ places }: Pick<Configuration, 'places'>): number {
  const limits = Object.values(places).map(({ maxMessageBytes }) => maxMessageBytes);
  return Math.min(...limits.map((limit) => limit || Number.POSITIVE_INFINITY));
}

export function isJoint({ outgoing }: Configuration): boolean {
  return outgoing.length > 0;
}

/** Everybody who receives the log, sorted. */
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
    throw refused('joint-in-progress', 'a change is under way: wait until it is complete');
  }
  const changed = applied(configuration, changes, false);
  if (differing(configuration.voters, changed.voters) > 1) {
    throw refused(
      'too-many-voters',
      'more than one voter would change in one step: go through a joint configuration',
    );
  }
  return changed;
}

/**
 * The joint configuration on the way to `changes`, however many.
 * @throws {RaftError} `RAFT_UNSAFE_CHANGE`
 */
export function enterJoint(
  configuration: Configuration,
  changes: readonly MemberChange[],
  { autoLeave }: { readonly autoLeave: boolean },
): Configuration {
  if (isJoint(configuration)) {
    throw refused('already-joint', 'a change is under way: wait until it is complete');
  }
  if (configuration.voters.length === 0) {
    throw refused('no-voters', 'a group without voters cannot decide to change');
  }
  return applied({ ...configuration, outgoing: configuration.voters }, changes, autoLeave);
}

/**
 * The configuration after a joint one.
 * @throws {RaftError} `RAFT_UNSAFE_CHANGE`
 */
export function leaveJoint(configuration: Configuration): Configuration {
  if (!isJoint(configuration)) throw refused('not-joint', 'no change is under way');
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
 * The configuration to go to for `changes`: the one wanted when a single step is safe, else the
 * joint one on the way, which is left by itself.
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

/** Makes `changes` one after another. Changing what is so already changes nothing. */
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
    if (type === 'learner' && change.isVoterNext) votersNext.add(id);
    if (type === 'voter') voters.add(id);
    else if (type === 'learner') (outgoing.includes(id) ? learnersNext : learners).add(id);
  }
  if (voters.size === 0) throw refused('no-voters-left', 'no voter would be left');
  const members = sorted(new Set([...voters, ...learners, ...outgoing]));
  if (members.length > MAX_MEMBERS) {
    throw refused('too-many-members', `a group has at most ${MAX_MEMBERS} members`);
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

/** Where a member is after `changes`. */
function moved(
  id: NodeId,
  configuration: Configuration,
  changes: readonly MemberChange[],
): MemberInfo {
  let { disk, address, maxMessageBytes } = memberInfo(configuration, id);
  for (const change of changes) {
    if (change.id !== id || change.type === 'remove') continue;
    if (change.disk !== undefined && change.disk > 0) {
      // Another disk does not have what this member has acknowledged: it is another member.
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
    if (change.maxMessageBytes !== undefined && maxMessageBytes < neededBytes) {
      throw refused('small-messages', limitTooSmallMessage(id, maxMessageBytes, neededBytes));
    }
  }
  return { disk, address, maxMessageBytes };
}

/** Why a node cannot be a member: its transport would refuse what is in the log. */
export function limitTooSmallMessage(id: NodeId, takenBytes: number, neededBytes: number): string {
  return (
    `'${id}' takes messages of up to ${takenBytes} bytes, and the group's have up to ` +
    `${neededBytes}: raise the maxMessageBytes of its transport`
  );
}

/** How many are in one of the two and not in the other. */
function differing(before: readonly NodeId[], after: readonly NodeId[]): number {
  const removed = before.filter((id) => !after.includes(id)).length;
  return removed + after.filter((id) => !before.includes(id)).length;
}

/** In the order of their UTF-16 units, which is the same everywhere. */
function sorted(ids: ReadonlySet<NodeId>): NodeId[] {
  return [...ids].sort();
}

export function refused(refusal: ChangeRefusal, message: string): RaftError {
  return new RaftError('RAFT_UNSAFE_CHANGE', message, { refusal });
}
