/**
 * Vector clock: one event happened before another exactly if its vector is smaller, and two events
 * are concurrent exactly if their vectors are incomparable.
 *
 * Invariants: a process's own entry counts its events, and no other process advances it. Returned
 * timestamps are copies, which later events do not modify. Cost: O(n) for n processes. Sources: C.
 * Fidge, "Timestamps in Message-Passing Systems That Preserve the Partial Ordering", 1988; F.
 * Mattern, "Virtual Time and Global States of Distributed Systems", 1989.
 */
import { checkNames } from '@ds/internal';
import { ClockError } from '../errors.ts';
import { checkReplicaId } from '../replica-id.ts';
import { checkVector, VersionVector } from './version-vector.ts';

/** Options of {@link VectorClock}. */
export interface VectorClockOptions {
  /** Unique id of this process, 1 to 128 bytes. */
  readonly id: string;
  /**
   * The last timestamp before a restart. Without it, counters would be reused.
   *
   * @default an empty vector
   */
  readonly resume?: VersionVector;
}

/**
 * Issues vectors that capture happened-before exactly: two events are concurrent if and only if
 * their vectors are incomparable.
 *
 * @example
 * ```ts
 * const [a, b] = [new VectorClock({ id: 'a' }), new VectorClock({ id: 'b' })];
 * const sent = a.tick();
 * sent.compare(b.tick()); // 'concurrent'
 * sent.compare(b.receive(sent)); // 'before'
 * ```
 */
export class VectorClock {
  /** The id of this process. */
  readonly id: string;
  readonly #vector: VersionVector;

  constructor(options: VectorClockOptions) {
    checkNames('VectorClock', options, 'id resume');
    const { id, resume = new VersionVector() } = options;
    this.id = checkReplicaId(id);
    this.#vector = checkVector(resume).clone();
  }

  /** Timestamp of the last event. Persist it to resume after a restart. */
  get timestamp(): VersionVector {
    return this.#vector.clone();
  }

  /** Returns the timestamp of a local or send event. */
  tick(): VersionVector {
    this.#vector.increment(this.id);
    return this.timestamp;
  }

  /**
   * Returns the timestamp of a receive event, after `remote` and all earlier local events.
   * @throws {ClockError} `CLOCK_AMNESIA` if `remote` includes events of this process that this
   *   clock lacks, or `CLOCK_LIMIT` for too many processes. The clock is then unchanged.
   */
  receive(remote: VersionVector): VersionVector {
    checkVector(remote);
    const ours = this.#vector.get(this.id);
    const theirs = remote.get(this.id);
    if (theirs > ours) {
      const seen = `the remote has seen event ${theirs} of ${JSON.stringify(this.id)}`;
      throw new ClockError('CLOCK_AMNESIA', `${seen}, whose own counter is only ${ours}`);
    }
    this.#vector.merge(remote);
    return this.tick();
  }
}
