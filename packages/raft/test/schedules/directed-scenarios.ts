/**
 * Directed scenarios that drive a cluster to a state in which one safety rule matters. Each comes
 * from the paper, the thesis or a published bug. They rely on the protocol but not on its
 * implementation, and are skipped if the cluster lacks the required roles.
 */
import type { MemberChange } from '../../src/configuration/configuration.ts';
import { majority } from '../../src/configuration/quorum.ts';
import {
  cut,
  exchange,
  join,
  once,
  persist,
  pickOne,
  type Roles,
  restart,
  rounds,
  type ScenarioContext,
  type Step,
  takeOver,
  wake,
} from './scenario-steps.ts';

function votersOf({ world }: ScenarioContext, leader: string): readonly string[] {
  return world.nodes.get(leader)!.core.configuration.voters;
}

function nonMembers({ world }: ScenarioContext, leader: string): string[] {
  const { core } = world.nodes.get(leader)!;
  const { voters, learners } = core.configuration;
  return [...world.nodes.keys()].filter((id) => ![...voters, ...learners].includes(id));
}

export function splitVote(_context: ScenarioContext, { leader, successor, nodes }: Roles): Step[] {
  const voters = nodes.filter((id) => id !== leader && id !== successor);
  return [
    // After a restart no node knows a leader, so both candidates win their pre-vote.
    ...nodes.map(restart),
    ...[successor, leader].flatMap((id) => [wake(id), ...rounds(id, voters)]),
    ...rounds(successor, voters),
    ...voters.map(restart),
    ...rounds(leader, voters),
  ];
}

/** Figure 8 of the paper, adapted to the number of members. */
export function figure8(_context: ScenarioContext, { leader, successor, nodes }: Roles): Step[] {
  const others = nodes.filter((id) => id !== leader && id !== successor);
  return [
    ...cut(...others),
    once({ do: 'propose', node: leader }),
    persist(leader),
    ...cut(leader),
    ...join(...others),
    ...takeOver(successor, others),
    persist(successor),
    // Drop its outgoing messages.
    ...cut(successor),
    ...join(leader),
    ...takeOver(leader, others, 2),
    wake(leader),
    // Enough rounds to be elected, find the match point and replicate the older term's entry.
    ...rounds(leader, others, 5),
    ...cut(leader),
    ...join(successor),
    ...takeOver(successor, others, 2),
    wake(successor),
    ...rounds(successor, others, 3),
  ];
}

/** Two learners and a leader are three of five, but not a majority of three voters. */
export function learnerQuorum(context: ScenarioContext, roles: Roles): Step[] {
  const outsiders = nonMembers(context, roles.leader);
  const changes = outsiders.map((id) => ({ type: 'learner', id }) as const);
  return outsiders.length < 2
    ? minorityRead(context, roles)
    : withoutTheOld(context, roles, changes);
}

/** A deposed leader and one follower are two of five, so the follower's read must wait. */
function minorityRead(context: ScenarioContext, { leader, successor }: Roles): Step[] {
  const voters = votersOf(context, leader).filter((id) => id !== leader && id !== successor);
  const [reader, ...others] = voters;
  if (reader === undefined || others.length < 2) return [];
  return [
    wake(leader),
    ...rounds(leader, [reader]),
    ...cut(leader, reader),
    ...takeOver(successor, others),
    ...rounds(successor, others, 2),
    once({ do: 'propose', node: successor }),
    ...rounds(successor, others, 2),
    ...join(leader, reader),
    once({ do: 'read', node: reader }),
    ...rounds(reader, [leader], 2),
  ];
}

/** Replaces all voters but the leader. The old voters count until the change is complete. */
export function replacedVoters(context: ScenarioContext, roles: Roles): Step[] {
  const outsiders = nonMembers(context, roles.leader);
  const old = votersOf(context, roles.leader).filter((id) => id !== roles.leader);
  const changes = [
    ...outsiders.map((id) => ({ type: 'voter', id }) as const),
    ...old.map((id) => ({ type: 'remove', id }) as const),
  ];
  return outsiders.length < 2 ? [] : withoutTheOld(context, roles, changes);
}

/** A leader makes a change with only the new members, while the old voters elect another leader. */
function withoutTheOld(
  context: ScenarioContext,
  { leader, successor }: Roles,
  changes: readonly MemberChange[],
): Step[] {
  const voters = votersOf(context, leader).filter((id) => id !== leader);
  if (!voters.includes(successor)) return [];
  const others = voters.filter((id) => id !== successor);
  const newcomers = [leader, ...nonMembers(context, leader)];
  const thorough = { ...context, isThorough: true };
  return [
    ...cut(...voters),
    once({ do: 'change', node: leader, changes }),
    exchange(thorough, newcomers, 30),
    once({ do: 'propose', node: leader }),
    exchange(thorough, newcomers, 20),
    ...cut(leader),
    ...join(...voters),
    ...takeOver(successor, others),
    wake(successor),
    ...rounds(successor, others, 3),
  ];
}

/**
 * Two leaders change the same configuration and reach disjoint quorums (Ongaro, "bug in
 * single-server membership changes", raft-dev, 2015).
 */
export function unconfirmedChange(context: ScenarioContext, { leader, successor }: Roles): Step[] {
  const voters = votersOf(context, leader).filter((id) => id !== leader && id !== successor);
  const [outsider] = nonMembers(context, leader);
  const [loyal, ...others] = voters;
  if (outsider === undefined || loyal === undefined || others.length !== 1) return [];
  return [
    once({ do: 'change', node: leader, changes: [{ type: 'voter', id: outsider }] }),
    persist(leader),
    ...cut(leader),
    ...[successor, ...others, loyal].map(restart),
    wake(successor),
    ...rounds(successor, [...others, loyal]),
    // Reconnect just long enough to learn of the new leader.
    ...join(leader),
    ...rounds(successor, [...others, loyal]),
    once({ do: 'deliver', from: successor, to: leader }),
    once({ do: 'change', node: successor, changes: [{ type: 'remove', id: leader }] }),
    ...cut(loyal),
    ...rounds(successor, others, 5),
    ...cut(successor, ...others),
    ...join(loyal),
    ...takeOver(leader, [loyal, outsider]),
  ];
}

/** A quorum's clocks run faster than the clock that times the leader's lease. */
export function slowClock(context: ScenarioContext, { leader }: Roles): Step[] {
  const { world } = context;
  const voters = votersOf(context, leader);
  const quick = voters
    .filter((id) => id !== leader)
    .sort((a, b) => world.rateOf(b) - world.rateOf(a))
    .slice(0, majority(voters.length));
  const successor = quick.at(-1);
  if (quick.length < majority(voters.length) || successor === undefined) return [];
  if (world.rateOf(leader) >= world.rateOf(successor)) return [];
  const others = quick.filter((id) => id !== successor);
  return [
    // Use the shortest possible timeout.
    restart(successor),
    wake(leader),
    ...rounds(leader, quick, 2),
    wake(leader),
    ...rounds(leader, quick, 2),
    ...cut(leader),
    wake(successor),
    ...rounds(successor, others, 4),
    once({ do: 'propose', node: successor }),
    ...rounds(successor, others, 3),
    once({ do: 'read', node: leader }),
  ];
}

/**
 * A new leader replaces an entry on a follower with a slow disk. When the earlier write completes,
 * the disk has an entry at that index, but it is the old one.
 */
export function overtakenWrite(context: ScenarioContext, { leader, successor }: Roles): Step[] {
  const voters = votersOf(context, leader).filter((id) => id !== leader && id !== successor);
  const slow = voters.find((id) => context.world.isSlow(id));
  const [first, second] = voters.filter((id) => id !== slow);
  if (slow === undefined || first === undefined || second === undefined) return [];
  return [
    once({ do: 'propose', node: leader }),
    once({ do: 'deliver', from: leader, to: slow }),
    ...[leader, slow].map((id) => persist(id)),
    ...cut(leader, slow),
    ...[successor, first, second].map(restart),
    wake(successor),
    ...rounds(successor, [first, second]),
    // Reconnect in time to learn of the new leader.
    ...join(leader, slow),
    ...rounds(successor, [first, second]),
    once({ do: 'deliver', from: successor, to: leader }),
    // Deliver the new term and the replacement entry; only one of the two writes completes.
    ...[1, 2].map(() => once({ do: 'deliver', from: successor, to: slow })),
    persist(slow, 1),
    ...[1, 2, 3].map(() => once({ do: 'deliver', from: slow, to: successor })),
    ...rounds(successor, [first], 3),
    once({ do: 'crash', node: slow, kept: 0 }),
    ...takeOver(leader, [slow, second]),
  ];
}

/**
 * While a follower is staging a snapshot, the next term's leader sends it later entries and counts
 * them as replicated.
 */
export function lateSnapshot(context: ScenarioContext, { leader, successor }: Roles): Step[] {
  const { world } = context;
  const voters = votersOf(context, leader).filter((id) => id !== leader && id !== successor);
  const [late, ...others] = voters;
  if (late === undefined || others.length > 0 || !world.isSlow(late)) return [];
  return [
    ...cut(late),
    once({ do: 'propose', node: leader }),
    ...rounds(leader, [successor]),
    once({ do: 'compact', node: leader }),
    ...cut(successor),
    ...join(late),
    wake(leader),
    ...rounds(leader, [late], 5),
    ...cut(leader),
    ...join(successor),
    restart(successor),
    wake(successor),
    ...rounds(successor, [late]),
    // Reconnect just long enough to learn of the new leader.
    ...join(leader),
    ...rounds(successor, [late]),
    once({ do: 'deliver', from: successor, to: leader }),
    // Replicate from the match point.
    ...rounds(successor, [late], 6),
    once({ do: 'stage', node: late }),
    persist(late),
    ...cut(successor),
    ...takeOver(leader, [late]),
  ];
}

/** A heartbeat response is delayed, so the lease it grants began long before it arrives. */
export function lateAnswer(context: ScenarioContext, { leader, successor }: Roles): Step[] {
  const others = votersOf(context, leader).filter((id) => id !== leader);
  if (!others.includes(successor)) return [];
  const voters = others.filter((id) => id !== successor);
  const silence = pickOne(context.random, [1, 5, 8]);
  const each = (action: 'deliver' | 'drop') =>
    others.map((to) => once({ do: action, from: leader, to }));
  return [
    wake(leader),
    ...each('deliver'),
    // Time passes while the leader's messages are dropped.
    ...Array.from({ length: silence }, () => [wake(leader), ...each('drop')]).flat(),
    ...others.map((from) => once({ do: 'deliver', from, to: leader })),
    ...cut(leader),
    wake(successor),
    ...rounds(successor, voters, 4),
    once({ do: 'propose', node: successor }),
    ...rounds(successor, voters, 3),
    once({ do: 'read', node: leader }),
  ];
}

/** A leader with a fresh lease is suspended until another leader has committed. */
export function suspendedLeader(context: ScenarioContext, { leader, successor }: Roles): Step[] {
  const others = votersOf(context, leader).filter((id) => id !== leader);
  if (!others.includes(successor)) return [];
  const voters = others.filter((id) => id !== successor);
  return [
    wake(leader),
    ...rounds(leader, others),
    once({ do: 'sleep', node: leader }),
    wake(successor),
    ...rounds(successor, voters, 4),
    once({ do: 'propose', node: successor }),
    ...rounds(successor, voters, 3),
    once({ do: 'rise', node: leader }),
    once({ do: 'read', node: leader }),
  ];
}

/**
 * Two followers pre-vote concurrently. One wins and campaigns. The other hears from its leader
 * again, and only then learns the candidate's term from a delayed rejection.
 */
export function lateRefusal(context: ScenarioContext, { leader, successor }: Roles): Step[] {
  const [voter, ...more] = votersOf(context, leader).filter(
    (id) => id !== leader && id !== successor,
  );
  if (voter === undefined || more.length > 0) return [];
  const deliver = (from: string, to: string): Step => once({ do: 'deliver', from, to });
  const drop = (from: string, to: string): Step => once({ do: 'drop', from, to });
  const delay = (from: string, to: string): Step => once({ do: 'delay', from, to });
  return [
    wake(leader),
    deliver(leader, voter),
    deliver(leader, successor),
    wake(voter),
    deliver(voter, leader),
    deliver(successor, leader),
    wake(successor),
    ...[voter, successor].map((from) => drop(from, leader)),
    deliver(successor, voter),
    // The grant overtakes the earlier request.
    delay(voter, successor),
    deliver(voter, successor),
    persist(successor),
    drop(successor, leader),
    deliver(voter, successor),
    delay(successor, voter),
    wake(leader),
    deliver(leader, voter),
    deliver(voter, leader),
    deliver(successor, voter),
    persist(voter),
    deliver(successor, voter),
    persist(voter),
    ...cut(leader),
    ...rounds(successor, [voter], 3),
    once({ do: 'propose', node: successor }),
    ...rounds(successor, [voter], 3),
    once({ do: 'read', node: leader }),
  ];
}

/** More clients than `maxSessions`, with a member restarting between registrations. */
export function sessionExpiry(
  context: ScenarioContext,
  { leader, successor, nodes }: Roles,
): Step[] {
  const thorough = { ...context, isThorough: true };
  const act = (what: 'visit' | 'propose'): Step[] => [
    once({ do: what, node: leader }),
    exchange(thorough, nodes, 20),
    // Only now do the followers learn of the commit.
    wake(leader),
    exchange(thorough, nodes, 20),
  ];
  return [
    ...act('propose'),
    ...act('visit'),
    ...act('visit'),
    ...act('propose'),
    restart(successor),
    ...act('visit'),
    ...act('propose'),
  ];
}
