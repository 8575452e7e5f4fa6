/**
 * Multi-step scenarios that random actions rarely produce. Each step is chosen from the current
 * state. They rely on the protocol but not on its implementation.
 */
import {
  figure8,
  lateAnswer,
  lateRefusal,
  lateSnapshot,
  learnerQuorum,
  overtakenWrite,
  replacedVoters,
  sessionExpiry,
  slowClock,
  splitVote,
  suspendedLeader,
  unconfirmedChange,
} from './directed-scenarios.ts';
import {
  exchange,
  once,
  pickOne,
  type Roles,
  type ScenarioContext,
  type Step,
  sometimes,
} from './scenario-steps.ts';

export type ScenarioKind =
  /** Some nodes exchange messages without faults. */
  | 'exchange'
  /** A leader, possibly with under-replicated entries, is cut off and another takes over. */
  | 'coup'
  /** Two nodes lead alternately, each with entries that the other lacks. */
  | 'turns'
  /** A node that the leader has not reached is elected by one that restarted. */
  | 'usurpation'
  /** Leadership is transferred, and the old leader does not learn the outcome. */
  | 'hand-over'
  /** Two candidates request votes in one term, and the voters restart between the requests. */
  | 'split-vote'
  /** Figure 8 of the paper: an older term's entry on a majority is overwritten. */
  | 'figure-8'
  /** A leader keeps only learners or a minority, and the other voters elect another leader. */
  | 'learner-quorum'
  /** A leader and the incoming voters decide without the outgoing voters. */
  | 'replaced-voters'
  /** A leader starts a membership change and is cut off; the next one makes a different change. */
  | 'unconfirmed-change'
  /** A leader with a slow clock serves a read after another has been elected. */
  | 'slow-clock'
  /** An entry is overwritten while an earlier write of that index completes. */
  | 'overtaken-write'
  /** A snapshot finishes staging after the follower's log has passed it. */
  | 'late-snapshot'
  /** A heartbeat response is delayed by a full lease period. */
  | 'late-answer'
  /** A follower learns of a new term just after hearing from the previous term's leader. */
  | 'late-refusal'
  /** A leader's host is suspended during an election and resumes with its lease. */
  | 'sleeper'
  /** Sessions expire, including on a member that has just restarted. */
  | 'crowd';

export function planScenario(kind: ScenarioKind, context: ScenarioContext): Step[] {
  const { random, world } = context;
  const nodes = [...world.nodes.keys()];
  if (kind === 'exchange') {
    const isLeftOut = pickOne(random, [0, 0.3, 0.5]);
    const talking = nodes.filter(() => random() >= isLeftOut);
    return [exchange(context, talking, pickOne(random, [5, 10, 30]))];
  }
  const leaders = nodes.filter((id) => world.nodes.get(id)!.core.role === 'leader');
  if (leaders.length === 0 || nodes.length < 2) return [];
  const leader = pickOne(random, leaders);
  const successor = pickOne(
    random,
    nodes.filter((id) => id !== leader),
  );
  const roles = { leader, successor, nodes };
  const planners = {
    coup: failover,
    turns: alternatingLeaders,
    usurpation: electionAfterRestart,
    'hand-over': leadershipTransfer,
    'split-vote': splitVote,
    'figure-8': figure8,
    'learner-quorum': learnerQuorum,
    'replaced-voters': replacedVoters,
    'unconfirmed-change': unconfirmedChange,
    'slow-clock': slowClock,
    'overtaken-write': overtakenWrite,
    'late-snapshot': lateSnapshot,
    'late-answer': lateAnswer,
    'late-refusal': lateRefusal,
    sleeper: suspendedLeader,
    crowd: sessionExpiry,
  };
  const steps = planners[kind](context, roles);
  if (steps.length === 0) return [];
  // Usually drain the network first, because queued messages are delivered before new ones.
  return [
    ...sometimes(random, 0.7, exchange({ ...context, isThorough: true }, nodes, 60)),
    ...steps,
  ];
}

function failover(context: ScenarioContext, { leader, successor, nodes }: Roles): Step[] {
  const { random, change } = context;
  const others = nodes.filter((id) => id !== leader && random() < 0.9);
  return [
    ...sometimes(random, 0.4, once({ do: 'propose', node: leader })),
    ...sometimes(random, 0.3, once(change(leader))),
    ...sometimes(random, 0.3, exchange(context, [leader, pickOne(random, nodes)], 3)),
    once({ do: 'cut', node: leader }),
    ...sometimes(random, 0.3, once({ do: 'crash', node: leader, kept: pickOne(random, [0, 9]) })),
    once({ do: 'wake', node: successor, random: 0 }),
    // Roughly the step counts needed to be elected, find the match point, or commit.
    exchange(context, [successor, ...others], pickOne(random, [4, 4, 5, 6, 8, 8, 9, 10, 12, 25])),
    ...sometimes(random, 0.3, once(change(successor))),
    ...sometimes(random, 0.3, exchange(context, [successor, ...others], 6)),
    ...sometimes(random, 0.7, once({ do: 'join', node: leader })),
  ];
}

function alternatingLeaders(context: ScenarioContext, { leader, successor, nodes }: Roles): Step[] {
  const { random, change } = context;
  const others = nodes.filter((id) => id !== leader && id !== successor && random() < 0.9);
  const act = (node: string): Step[] => [
    ...sometimes(random, 0.5, once({ do: 'propose', node })),
    ...sometimes(random, 0.2, once(change(node))),
  ];
  const steps = act(leader);
  let [from, to] = [leader, successor];
  for (let left = pickOne(random, [2, 3, 3, 4]); left > 0; left -= 1) {
    // An election takes four messages per peer, and replicating an entry takes ten.
    const exact = pickOne(random, [4, 4, 5, 10, 10, 11, 12]) * Math.max(1, others.length);
    steps.push(
      once({ do: 'cut', node: from }),
      // A restart makes it a follower.
      once({ do: 'crash', node: to, kept: 9 }),
      once({ do: 'join', node: to }),
      once({ do: 'wake', node: to, random: 0 }),
      exchange(context, [to, ...others], exact),
      ...act(to),
    );
    [from, to] = [to, from];
  }
  return steps;
}

function electionAfterRestart(
  context: ScenarioContext,
  { leader, successor, nodes }: Roles,
): Step[] {
  const { random } = context;
  const followers = [leader, ...nodes.filter((id) => id !== leader && id !== successor)];
  const electors = nodes.filter((id) => id !== leader);
  const beats = Array.from({ length: pickOne(random, [2, 5, 12]) }, () => [
    once({ do: 'wake', node: leader, random: 0 } as const),
    exchange(context, followers, 4),
  ]);
  return [
    ...beats.flat(),
    ...followers.map((node) => once({ do: 'crash', node, kept: 9 })).slice(1),
    once({ do: 'wake', node: successor, random: 0 }),
    exchange(context, electors, 12),
    once({ do: 'propose', node: successor }),
    exchange(context, electors, 6),
    once({ do: 'read', node: leader }),
  ];
}

function leadershipTransfer(context: ScenarioContext, { leader, successor, nodes }: Roles): Step[] {
  const { random } = context;
  const others = nodes.filter((id) => id !== leader);
  return [
    once({ do: 'wake', node: leader, random: 0 }),
    exchange(context, nodes, 8),
    once({ do: 'transfer', node: leader }),
    exchange(context, [leader, successor], pickOne(random, [1, 2, 4])),
    exchange(context, others, 12),
    once({ do: 'propose', node: successor }),
    exchange(context, others, 6),
    once({ do: 'read', node: leader }),
  ];
}
