/**
 * The clock of one version of a value: a dot that identifies the write, and the version vector
 * (context) that its client had read. A version supersedes another exactly if its context covers
 * the other's dot.
 *
 * A plain per-server version vector cannot express this: of two concurrent writes to one server,
 * the second would appear to supersede the first.
 *
 * Invariant: the context never covers the dot. Cost: `compare` takes two lookups. Source: N.
 * Preguiça et al., "Dotted Version Vectors: Logical Clocks for Optimistic Replication", 2010.
 */

import { assertArgument, assertInstance } from '@ds/internal';
import { ClockError } from '../errors.ts';
import { checkCounter, checkReplicaId, nextCounter } from '../replica-id.ts';
import type { Causality } from './causality.ts';
import { type Dot, equalDots } from './dot.ts';
import type { VersionVector } from './version-vector.ts';

/**
 * The immutable clock of one version of a value: the dot of its write, and the vector that the
 * writer had read. It tells concurrent writes apart even if they went through the same server.
 */
export class DottedVersionVector {
  /** The write that created this version. */
  readonly dot: Dot;
  readonly #context: VersionVector;

  private constructor(dot: Dot, context: VersionVector) {
    assertArgument(
      typeof dot?.id === 'string' && typeof context?.covers === 'function',
      'use DottedVersionVector.write(id, context)',
    );
    this.dot = dot;
    this.#context = context;
  }

  /**
   * Creates the clock of a write at server `id`.
   * @param context the {@link join} of the version that the client read, or an empty vector for a
   *   blind write
   * @param stored the clock of the version that the server holds
   * @throws {ClockError} `CLOCK_AMNESIA` if the context includes writes of this server that the
   *   server has no record of
   */
  static write(
    id: string,
    context: VersionVector,
    stored?: DottedVersionVector,
  ): DottedVersionVector {
    checkContext(context);
    if (stored !== undefined) checkVersion(stored);
    const last = stored?.counterOf(id) ?? 0;
    if (stored && context.get(id) > last) {
      const read = `the writer has read write ${context.get(id)} of ${JSON.stringify(id)}`;
      throw new ClockError('CLOCK_AMNESIA', `${read}, whose own counter is only ${last}`);
    }
    const counter = nextCounter(Math.max(last, context.get(id)));
    return new DottedVersionVector({ id: checkReplicaId(id), counter }, context.clone());
  }

  /** Creates a clock from its parts. @throws {RangeError} if the context covers the dot */
  static from({ id, counter }: Dot, context: VersionVector): DottedVersionVector {
    if (checkContext(context).covers(checkReplicaId(id), checkCounter(counter))) {
      throw new RangeError('the context must not cover the dot');
    }
    return new DottedVersionVector({ id, counter }, context.clone());
  }

  /** A copy of the vector that the writer had read. */
  get context(): VersionVector {
    return this.#context.clone();
  }

  /** The largest counter of `id` in dot and context. */
  counterOf(id: string): number {
    const { dot } = this;
    return dot.id === id ? dot.counter : this.#context.get(id);
  }

  /** Returns the context plus the dot, which a reader passes to its next write. */
  join(): VersionVector {
    const read = this.context;
    read.advance(this.dot.id, this.dot.counter);
    return read;
  }

  /**
   * Returns `before` if `other` supersedes this version, that is, if its writer had read this one.
   */
  compare(other: DottedVersionVector): Causality {
    checkVersion(other);
    if (equalDots(this.dot, other.dot)) return 'equal';
    const theirs = #context in other ? other.#context : (other as DottedVersionVector).context;
    if (theirs.covers(this.dot.id, this.dot.counter)) return 'before';
    return this.#context.covers(other.dot.id, other.dot.counter) ? 'after' : 'concurrent';
  }

  /** Returns the dot and the context as plain data. */
  toJSON(): { dot: Dot; context: Record<string, number> } {
    return { dot: this.dot, context: this.#context.toJSON() };
  }
}

export function checkVersion(version: DottedVersionVector): void {
  assertInstance(version, 'DottedVersionVector', 'counterOf');
}

/** Checks the methods and not the class, so that the class is not bundled where it is not used. */
function checkContext(context: VersionVector): VersionVector {
  assertArgument(typeof context?.covers === 'function', 'expected a VersionVector');
  return context;
}
