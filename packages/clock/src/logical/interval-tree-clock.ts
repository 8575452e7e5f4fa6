/**
 * Interval tree clock: causality tracking for a changing set of processes without global ids. Each
 * process owns a share of the interval [0, 1), forks it for a new process, and joins it into
 * another when it retires.
 *
 * A stamp is an id tree (the owned share) and an event tree (an event count for each part of the
 * interval). Both are normalized, so their size depends on the current number of processes instead
 * of all that ever existed.
 *
 * Stamps are immutable. Do not reuse the inputs of `fork` or `join`, because a share must have one
 * owner at a time.
 *
 * Invariant: the trees are in normal form, so equal stamps have equal encodings. An id contains no
 * (0, 0) or (1, 1); an event tree contains no (n, m, m), and one child of each node has base 0.
 * Cost: O(tree nodes) per operation; `compare` does not allocate.
 *
 * Source: P. S. Almeida, C. Baquero, V. Fonte, "Interval Tree Clocks: A Logical Clock for Dynamic
 * Systems", 2008, section 5.
 */
import { assertArgument, assertInstance } from '@ds/internal';
import { type Causality, causalityOf } from './causality.ts';
import {
  compareEvents,
  type Events,
  eventsAfter,
  type Id,
  joinEvents,
  splitId,
  sumIds,
} from './interval-tree.ts';

/**
 * An immutable stamp that tracks causality among a changing set of processes without ids. Do not
 * reuse the inputs of `fork` or `join`, because a share must have one owner at a time.
 *
 * @example
 * ```ts
 * let [a, b] = IntervalTreeClock.seed().fork(); // add a process
 * a = a.event();
 * b = b.join(a.peek()).event(); // b receives a message from a
 * a.compare(b); // 'before'
 * a = a.join(b); // b retires
 * ```
 */
export class IntervalTreeClock {
  /** The id tree in the paper's notation, such as `[[1, 0], 0]`. */
  readonly id: Id;
  /** The event tree in the paper's notation, such as `[0, 1, 0]`. */
  readonly events: Events;

  /** Prefer {@link seed} and {@link fork}. Trees passed here must be in normal form. */
  constructor(id: Id, events: Events) {
    const isTree = (tree: unknown): boolean => typeof tree === 'number' || Array.isArray(tree);
    assertArgument(isTree(id) && isTree(events), 'use IntervalTreeClock.seed() or fork()');
    this.id = id;
    this.events = events;
  }

  /** Returns the initial stamp, which owns the whole interval. Create one and fork all others. */
  static seed(): IntervalTreeClock {
    return new IntervalTreeClock(1, 0);
  }

  /** Whether the stamp owns no share, and so cannot record events. */
  get isAnonymous(): boolean {
    return this.id === 0;
  }

  /**
   * Splits the share into two stamps with the same causal history.
   * @throws {ClockError} `CLOCK_LIMIT` after 256 nested splits
   */
  fork(): [ours: IntervalTreeClock, newcomer: IntervalTreeClock] {
    const [left, right] = splitId(this.id);
    return [new IntervalTreeClock(left, this.events), new IntervalTreeClock(right, this.events)];
  }

  /** Returns an anonymous stamp with the same history, to attach to a message. */
  peek(): IntervalTreeClock {
    return new IntervalTreeClock(0, this.events);
  }

  /**
   * Returns the stamp after one local event.
   * @throws {RangeError} if the stamp is anonymous
   * @throws {ClockError} `CLOCK_EXHAUSTED`
   */
  event(): IntervalTreeClock {
    return new IntervalTreeClock(this.id, eventsAfter(this.id, this.events));
  }

  /**
   * Merges histories and shares, to receive a message or to absorb a retiring process.
   * @throws {ClockError} `CLOCK_AMNESIA` if the shares overlap, which means that a stamp was reused
   */
  join(other: IntervalTreeClock): IntervalTreeClock {
    checkStamp(other);
    const id = sumIds(this.id, other.id);
    return new IntervalTreeClock(id, joinEvents(this.events, other.events));
  }

  /** Compares the causal histories of the two stamps. */
  compare(other: IntervalTreeClock): Causality {
    checkStamp(other);
    return causalityOf(compareEvents(this.events, 0, other.events, 0));
  }

  /** Returns the stamp in the paper's notation, such as `[[1, 0], [0, 1, 0]]`. */
  toJSON(): [id: Id, events: Events] {
    return [this.id, this.events];
  }
}

export function checkStamp(stamp: IntervalTreeClock): IntervalTreeClock {
  assertInstance(stamp, 'IntervalTreeClock', 'fork');
  return stamp;
}
