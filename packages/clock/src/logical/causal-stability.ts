/**
 * Causal stability: tracks the updates that every member is known to have. No concurrent update can
 * arrive after that point, so their metadata (tombstones, contexts) can be garbage-collected.
 *
 * A matrix clock holds the latest vector observed from each member. The stable vector is the
 * minimum of each column.
 *
 * Invariants: the stable vector never decreases, and an update is stable only after every member
 * has reported it. A silent member therefore blocks stability until it is removed, and a removed
 * member must not rejoin with its old state. A new member must start from an existing member's
 * state. Cost for n members: `observe` O(n); `stable` O(n^2) after a change and cached otherwise.
 *
 * Sources: C. Baquero, P. S. Almeida, A. Shoker, "Making Operation-Based CRDTs Operation-Based",
 * 2014, section 4; G. Wuu, A. Bernstein, 1984, for matrix clocks.
 */
import { checkList } from '@ds/internal';
import { ClockError } from '../errors.ts';
import { checkReplicaId, MAX_REPLICAS } from '../replica-id.ts';
import { checkVector, VersionVector } from './version-vector.ts';

/**
 * Tracks the updates that every member is known to have, whose metadata can be garbage-collected. A
 * silent member blocks stability until it is removed, and a removed member must not rejoin with its
 * old state.
 */
export class CausalStability {
  readonly #rows = new Map<string, VersionVector>();
  readonly #stable = new VersionVector();
  #isCurrent = true;

  /** @param members all replicas that may still send updates, including this one */
  constructor(members: Iterable<string>) {
    for (const member of checkList(members)) this.add(member);
  }

  /** The ids of the current members. */
  get members(): string[] {
    return [...this.#rows.keys()];
  }

  /**
   * Adds a member, which must already have all stable updates. Does nothing if it is a member.
   * @throws {ClockError} `CLOCK_LIMIT` beyond 65,536 members
   */
  add(member: string): void {
    if (this.#rows.has(member)) return;
    if (this.#rows.size >= MAX_REPLICAS) {
      throw new ClockError('CLOCK_LIMIT', `there are at most ${MAX_REPLICAS} members`);
    }
    this.#refresh();
    this.#rows.set(checkReplicaId(member), this.#stable.clone());
  }

  /** Removes a member. Updates that only this member lacked become stable. */
  remove(member: string): void {
    if (this.#rows.delete(member)) this.#isCurrent = false;
  }

  /**
   * Records that `member` has the updates in `vector`. Pass the vector of each message received,
   * and the local vector for the local member.
   * @returns whether anything was new; vectors of non-members are ignored
   */
  observe(member: string, vector: VersionVector): boolean {
    const changed = this.#rows.get(member)?.merge(checkVector(vector)) ?? false;
    if (changed) this.#isCurrent = false;
    return changed;
  }

  /** Whether every member is known to have the update `counter` of `id`. */
  isStable(id: string, counter: number): boolean {
    this.#refresh();
    return this.#stable.covers(id, counter);
  }

  /** A copy of the vector of updates that every member is known to have. */
  get stable(): VersionVector {
    this.#refresh();
    return this.#stable.clone();
  }

  #refresh(): void {
    if (this.#isCurrent) return;
    this.#isCurrent = true;
    const [first, ...others] = this.#rows.values();
    if (first === undefined) return;
    this.#stable.merge(others.reduce((common, row) => common.meet(row), first));
  }
}
