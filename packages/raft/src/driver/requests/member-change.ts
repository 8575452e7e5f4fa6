/**
 * A change of members from beginning to end, as its leader carries it out (thesis 4.2.1): whoever
 * is to get a vote receives the log as a learner first, until it keeps up, since a voter that
 * lags holds up every commit; then the change itself, and the wait until it is complete. A change
 * that would leave a group without a majority that answers is refused: it could not be committed,
 * nor taken back.
 *
 * What is in the log stays there when the caller gives up or leadership is lost: whoever leads then
 * gives the learner its vote as soon as it has the log, and leaves a joint configuration.
 */
import type { Clock } from '@ds/clock';
import type { NodeId } from '@ds/transport';
import type { RaftCore } from '../../core/core.ts';
import { notLeader, RaftError } from '../../errors.ts';
import {
  type Configuration,
  isJoint,
  type MemberChange,
  memberInfo,
  membersOf,
  nextConfiguration,
  refused,
} from '../../members/configuration.ts';
import type { ConditionWaiters } from './condition-waiters.ts';

export interface MemberChangeContext {
  readonly core: RaftCore;
  readonly clock: Clock;
  readonly conditions: ConditionWaiters;
  readonly electionTimeoutMs: number;
  /** Whom calls of this function are giving a vote: nobody else has to finish that. */
  readonly promoting: Set<readonly NodeId[]>;
  /** Resolves when the change has been committed and applied here. */
  readonly propose: (changes: readonly MemberChange[], signal?: AbortSignal) => Promise<unknown>;
}

/** Resolves with the configuration once it is committed and no joint one is left. */
export async function changeMembers(
  context: MemberChangeContext,
  changes: readonly MemberChange[],
  signal: AbortSignal | undefined,
): Promise<Configuration> {
  const { core, conditions } = context;
  const { voters } = core.configuration;
  const promoted = newVoters(changes).filter((id) => !voters.includes(id));
  const arriving = (): MemberChange[] =>
    promoted
      .filter((id) => !isExpected(core.configuration, id))
      .map((id) => ({ type: 'learner', id, isVoterNext: true }));
  const staying = (): MemberChange[] =>
    promoted
      .filter((id) => core.configuration.votersNext.includes(id))
      .map((id) => ({ type: 'learner', id }));
  const isNew = arriving().length > 0;
  context.promoting.add(promoted);
  try {
    if (isNew) await proposeWhenIdle(context, arriving, signal);
    for (const id of promoted) await caughtUp(context, id, signal);
    const checked = (): readonly MemberChange[] => {
      for (const id of promoted) checkExpected(core, id);
      checkMajority(core, changes);
      return changes;
    };
    await proposeWhenIdle(context, checked, signal);
  } catch (error) {
    // What is refused must not happen later by itself.
    if (isNew && error instanceof RaftError && error.refusal === 'no-majority') {
      await proposeWhenIdle(context, staying, signal);
    }
    throw error;
  } finally {
    context.promoting.delete(promoted);
  }
  const isComplete = (): boolean =>
    !isJoint(core.configuration) && core.configurationIndex <= core.commitIndex;
  await conditions.wait(isComplete, signal);
  return core.configuration;
}

function isExpected({ voters, votersNext }: Configuration, id: NodeId): boolean {
  return voters.includes(id) || votersNext.includes(id);
}

/**
 * Somebody may have removed a member while it was being added, or made it a learner: then it does
 * not come back, and gets no vote.
 */
function checkExpected({ configuration }: RaftCore, id: NodeId): void {
  if (isExpected(configuration, id)) return;
  const isLearner = membersOf(configuration).includes(id);
  throw isLearner
    ? refused('stays-learner', `'${id}' was made a learner while it was to get a vote`)
    : refused('no-such-member', `'${id}' was removed while it was being added`);
}

/** Enough of those who would vote have to answer now. */
function checkMajority(core: RaftCore, changes: readonly MemberChange[]): void {
  const { voters } = nextConfiguration(core.configuration, changes);
  if (String(voters) === String(core.configuration.voters)) return;
  const { self, peers } = core.status();
  const silent = voters.filter((id) => id !== self && !peers[id]?.active);
  if (silent.length * 2 < voters.length) return;
  const text = `of the voters ${voters.join(', ')} these do not answer: ${silent.join(', ')}`;
  throw refused('no-majority', `${text}; no majority would be left`);
}

/**
 * Another change may be under way, as when a member has moved: this one waits for its turn. Only
 * then does `decide` say what to change, or throw when it must not be done any more.
 */
async function proposeWhenIdle(
  { core, conditions, propose }: MemberChangeContext,
  decide: () => readonly MemberChange[],
  signal: AbortSignal | undefined,
): Promise<void> {
  const isFree = (): boolean => {
    if (core.role !== 'leader') throw notLeader(core);
    return !isJoint(core.configuration) && core.configurationIndex <= core.commitIndex;
  };
  for (;;) {
    await conditions.wait(isFree, signal);
    try {
      const changes = decide();
      if (changes.length > 0) await propose(changes, signal);
      return;
    } catch (error) {
      if (!(error instanceof RaftError && CHANGE_IN_PROGRESS.has(error.refusal))) throw error;
    }
  }
}

const CHANGE_IN_PROGRESS: ReadonlySet<string | undefined> = new Set([
  'uncommitted',
  'already-joint',
  'joint-in-progress',
]);

/** Of several changes for one member the last counts. */
function newVoters(changes: readonly MemberChange[]): NodeId[] {
  const last = new Map(changes.map((change) => [change.id, change.type]));
  return [...last].flatMap(([id, type]) => (type === 'voter' ? [id] : []));
}

/**
 * Waits in rounds: in each the learner is to reach what the log held when the round began. One that
 * takes no longer than an election timeout shows that it keeps up.
 */
async function caughtUp(
  { core, clock, conditions, electionTimeoutMs }: MemberChangeContext,
  id: NodeId,
  signal: AbortSignal | undefined,
): Promise<void> {
  for (;;) {
    const target = core.end.index;
    const startedMs = clock.monotonic();
    const hasReached = (): boolean => {
      if (core.role !== 'leader') throw notLeader(core);
      checkExpected(core, id);
      const matchIndex = core.matchIndex(id) ?? 0;
      // Nobody gets a vote whose disk is not known: it could come back with another one.
      return matchIndex >= target && memberInfo(core.configuration, id).disk > 0;
    };
    await conditions.wait(hasReached, signal);
    if (clock.monotonic() - startedMs <= electionTimeoutMs) return;
  }
}
