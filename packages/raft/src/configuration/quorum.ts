/**
 * Quorum arithmetic for votes and acknowledgements.
 *
 * A joint configuration has two voter sets, and a decision needs a majority of each. An empty set
 * wins every vote and has committed every index, so a simple configuration is a special case of a
 * joint one.
 *
 * Cost: an insertion sort of the voters for an index; no allocation.
 * Source: Ongaro and Ousterhout, section 6 of the extended Raft paper (2014).
 */
import type { NodeId } from '@ds/transport';

/** The voters: `outgoing` is empty unless the configuration is joint. */
export interface VoterSets {
  /** The voters; in a joint configuration, the incoming ones. */
  readonly voters: readonly NodeId[];
  /** The old voters of a joint configuration. */
  readonly outgoing: readonly NodeId[];
}

export type VoteResult = 'won' | 'lost' | 'pending';

/** Size of a majority among `voters` voters. */
export function majority(voters: number): number {
  return (voters >> 1) + 1;
}

/** The largest value that a majority has reached: the `majority`-th largest of `values`. */
export function reachedByMajority(values: number[]): number {
  // Clusters are small, so an insertion sort is faster than `sort` and allocates nothing.
  for (let i = 1; i < values.length; i += 1) {
    const value = values[i]!;
    let at = i;
    for (; at > 0 && values[at - 1]! < value; at -= 1) values[at] = values[at - 1]!;
    values[at] = value;
  }
  return values[majority(values.length) - 1] ?? 0;
}

/** Reused by each call, because this is the leader's hottest path. */
const scratch: number[] = [];

/**
 * The highest index that a majority of each set has acknowledged; infinite without voters.
 * `acknowledged` gives a voter's index, 0 when it is not known.
 */
export function quorumIndex(
  { voters, outgoing }: VoterSets,
  acknowledged: (voter: NodeId) => number,
): number {
  return Math.min(majorityIndex(voters, acknowledged), majorityIndex(outgoing, acknowledged));
}

function majorityIndex(voters: readonly NodeId[], acknowledged: (voter: NodeId) => number): number {
  if (voters.length === 0) return Number.POSITIVE_INFINITY;
  // Emptying the array would free its storage.
  if (scratch.length > voters.length) scratch.length = voters.length;
  for (let i = 0; i < voters.length; i += 1) scratch[i] = acknowledged(voters[i]!);
  return reachedByMajority(scratch);
}

/**
 * Tallies an election. `vote` returns a voter's response, or `undefined` if it is outstanding. The
 * election is lost if either set is lost, and won if both are won.
 */
export function quorumVote(
  { voters, outgoing }: VoterSets,
  vote: (voter: NodeId) => boolean | undefined,
): VoteResult {
  const ofVoters = majorityVote(voters, vote);
  const ofOutgoing = majorityVote(outgoing, vote);
  if (ofVoters === 'lost' || ofOutgoing === 'lost') return 'lost';
  return ofVoters === 'won' && ofOutgoing === 'won' ? 'won' : 'pending';
}

function majorityVote(
  voters: readonly NodeId[],
  vote: (voter: NodeId) => boolean | undefined,
): VoteResult {
  const needed = majority(voters.length);
  let granted = 0;
  let missing = 0;
  for (const voter of voters) {
    const said = vote(voter);
    if (said === undefined) missing += 1;
    else if (said) granted += 1;
  }
  if (voters.length === 0 || granted >= needed) return 'won';
  return granted + missing >= needed ? 'pending' : 'lost';
}
