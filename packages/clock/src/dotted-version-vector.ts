/**
 * The clock of one version of a value: a dot that names the write, and the vector of what its
 * writer had read. A version replaces another exactly if its writer had read the other.
 *
 * A plain version vector cannot say this: the second of two writes that were sent to one server
 * without reading each other would seem to replace the first.
 *
 * Invariant: the context never covers the dot. Cost: `compare` is two lookups, whatever the size.
 * Source: N. Preguiça et al., "Dotted Version Vectors: Logical Clocks for Optimistic Replication",
 * 2010.
 */

import { assertSameCopy } from '@ds/internal';
import type { Causality } from './causality.ts';
import { type Dot, equalDots } from './dot.ts';
import { ClockError } from './errors.ts';
import { checkCounter, checkReplicaId, nextCounter } from './replica-id.ts';
import type { VersionVector } from './version-vector.ts';

export class DottedVersionVector {
  readonly dot: Dot;
  readonly #context: VersionVector;

  private constructor(dot: Dot, context: VersionVector) {
    this.dot = dot;
    this.#context = context;
  }

  /**
   * The clock of a write at server `id`.
   *
   * @param context what the writer had read: the {@link join} of the version it read, or an empty
   * vector for one that has read nothing
   * @param stored the clock of the version that the server holds
   * @throws {ClockError} `CLOCK_AMNESIA` when the writer has read writes of this server that the
   * server has no record of.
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
      throw new ClockError('CLOCK_AMNESIA', `${read}, which itself knows of ${last}`);
    }
    const counter = nextCounter(Math.max(last, context.get(id)));
    return new DottedVersionVector({ id: checkReplicaId(id), counter }, context.clone());
  }

  /**
   * From its parts. @throws {RangeError} for a context that covers the dot.
   */
  static from({ id, counter }: Dot, context: VersionVector): DottedVersionVector {
    if (checkContext(context).covers(checkReplicaId(id), checkCounter(counter))) {
      throw new RangeError('no writer has read its own write: the context covers the dot');
    }
    return new DottedVersionVector({ id, counter }, context.clone());
  }

  /** What the writer had read, as a copy. */
  get context(): VersionVector {
    return this.#context.clone();
  }

  /** The largest counter of `id` in dot and context. */
  counterOf(id: string): number {
    const { dot } = this;
    return dot.id === id ? dot.counter : this.#context.get(id);
  }

  /** What a reader of this version has read: the context of its next write. */
  join(): VersionVector {
    const read = this.context;
    read.advance(this.dot.id, this.dot.counter);
    return read;
  }

  /** `before` when the writer of `other` had read this version, so that `other` replaces it. */
  compare(other: DottedVersionVector): Causality {
    checkVersion(other);
    if (equalDots(this.dot, other.dot)) return 'equal';
    if (other.#context.covers(this.dot.id, this.dot.counter)) return 'before';
    return this.#context.covers(other.dot.id, other.dot.counter) ? 'after' : 'concurrent';
  }

  toJSON(): { dot: Dot; context: Record<string, number> } {
    return { dot: this.dot, context: this.#context.toJSON() };
  }
}

export function checkVersion(version: DottedVersionVector): void {
  assertSameCopy(version instanceof DottedVersionVector, 'DottedVersionVector');
}

/** Checks the methods and not the class, so that the class is not bundled where it is not used. */
function checkContext(context: VersionVector): VersionVector {
  assertSameCopy(typeof context?.covers === 'function', 'VersionVector');
  return context;
}
