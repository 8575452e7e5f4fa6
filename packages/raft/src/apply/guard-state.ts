/**
 * The states of the divergence guard (divergence-guard.ts), which alone changes them.
 *
 *                 differs from the leader               elected               no better state
 *     differing <------------------------- following -----------> verifying -----------------> answering
 *         |                                  ^  ^                     |                            |
 *         +----------------------------------+  +---------------------+----------------------------+
 *          copied, or the leader is gone          deposed, state replaced, or checksum restarted
 *
 * Any state becomes `blocked`, which ends in `following` once the member has copied another.
 */
import { invariant } from '../core/raft-state.ts';

export type GuardState =
  /** It answers queries from its own state, as far as the leader has confirmed that. */
  | 'following'
  /** The current leader has another state, and answers this member's queries. It may still be elected. */
  | 'differing'
  /** It has been elected, and asks the others whether one has a better state. Commands wait. */
  | 'verifying'
  /** It leads, and its outcomes are the ones that callers get. */
  | 'answering'
  /**
   * Its machine has paused, or its outcomes contradict those of other code. It only votes and stores
   * the log. This state is not entered by a transition: it holds while the machine has such a fact.
   */
  | 'blocked';

const PREDECESSORS = {
  following: ['following', 'differing', 'verifying', 'answering', 'blocked'],
  differing: ['following', 'differing', 'blocked'],
  verifying: ['following'],
  answering: ['verifying'],
};

/** A state that the guard has entered. It ends with its term at the latest. */
export interface Entered {
  readonly state: Exclude<GuardState, 'blocked'>;
  readonly term: number;
}

export function transition(from: GuardState, to: Entered['state'], term: number): Entered {
  invariant(PREDECESSORS[to].includes(from), 5, `the guard went from ${from} to ${to}`);
  return { state: to, term };
}
