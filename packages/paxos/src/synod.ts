/**
 * The rules of single-decree Paxos, from Lamport's "Paxos Made Simple" (2001), section 2.2. Both
 * protocols of this package are built on them.
 *
 *     proposer                                    acceptors
 *     1a  prepare(ballot)          ------------>
 *                                  <------------  1b  promise(ballot, last vote)
 *         a majority has promised
 *     2a  accept(ballot, value)    ------------>
 *                                  <------------  2b  accepted(ballot)
 *         a majority has accepted: the value is chosen
 *
 * Invariant (P2b): once a value is chosen in a ballot, every higher ballot proposes that value.
 *
 * Why it holds: the majority that promises the higher ballot shares an acceptor with the majority
 * that chose the value. That acceptor voted before it promised, since afterwards it would have
 * refused. So the proposer learns of a vote in the choosing ballot or a later one, and by induction
 * the highest of those votes is for the chosen value.
 */

/** The paper's proposal number. 0 precedes all ballots. */
export type Ballot = number;

/** An accepted proposal. */
export interface Vote {
  readonly ballot: Ballot;
  readonly value: Uint8Array;
}

/** An acceptor's state must be durable before it replies (section 2.5). */
export class Acceptor {
  /** `maxBal` in the TLA+ specification. */
  promised: Ballot;
  /** `maxVBal` and `maxVal`. */
  vote: Vote | null;

  constructor(promised: Ballot = 0, vote: Vote | null = null) {
    this.promised = promised;
    this.vote = vote;
  }

  /** Phase 1b: promises to accept nothing below `ballot`. Each ballot is promised at most once. */
  prepare(ballot: Ballot): boolean {
    if (ballot <= this.promised) return false;
    this.promised = ballot;
    return true;
  }

  /** Phase 2b: votes for `value`, unless that would break a promise. */
  accept(ballot: Ballot, value: Uint8Array): boolean {
    if (ballot < this.promised) return false;
    // The prepare may have been lost. Without this, a lower ballot could still replace the vote.
    this.promised = ballot;
    this.vote = { ballot, value };
    return true;
  }
}

/** Phase 2a (P2c): the vote whose value the proposer must adopt. With none, it is free to choose. */
export function highestVote(votes: Iterable<Vote | null>): Vote | null {
  let highest: Vote | null = null;
  for (const vote of votes) {
    if (vote !== null && vote.ballot > (highest?.ballot ?? 0)) highest = vote;
  }
  return highest;
}

/** A ballot above `known`. Proposers draw from disjoint sets: ballot mod `count` is the owner. */
export function ballotAbove(known: Ballot, position: number, count: number): Ballot {
  return (Math.floor(known / count) + 1) * count + position;
}
