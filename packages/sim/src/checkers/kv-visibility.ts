/**
 * Checks the reads of one key against the writes that they must see.
 *
 * Versions are opaque and concurrent writes have no known order, so the check uses two relations: a
 * write *certainly* supersedes another, or *may* have. A read is wrong if its result needs a write
 * that is certainly superseded, or lacks a write that nothing may have superseded. Both err towards
 * accepting, so a reported violation is real. An uncertain write may take effect at any later time
 * (its `returnAt` is infinite), and no read is obliged to see it.
 */
import type { KvEntry, KvGuarantees } from './kv-history.ts';

interface Access {
  /** Index in the history. */
  readonly index: number;
  readonly callAt: number;
  readonly returnAt: number;
  readonly session: number | undefined;
  readonly node: number | undefined;
}

export interface KeyWrite extends Access {
  /** `undefined` for a delete. */
  readonly value: string | undefined;
  readonly version: string | undefined;
  readonly replaces: string | undefined;
  readonly ack: string;
}

export interface KeyRead extends Access {
  readonly entry: KvEntry | undefined;
  readonly consistency: string;
  /** Whether the replicas had converged before the call. */
  readonly isSettled: boolean;
}

export interface Finding {
  readonly kind: 'invented-value' | 'lost-write' | 'deleted-value' | 'stale-read';
  readonly message: string;
}

export type Merge = (a: string, b: string) => string;

export function valuesOf({ entry }: KeyRead): readonly string[] {
  return entry === undefined ? [] : (entry.siblings ?? [entry.value]);
}

export class KeyChecker {
  readonly #writes: readonly KeyWrite[];
  readonly #reads: readonly KeyRead[];
  readonly #guarantees: KvGuarantees;
  readonly #merge: Merge | undefined;
  /** The puts whose values each read contains. */
  readonly #sources = new Map<KeyRead, Set<KeyWrite>>();
  /** The reads that certainly returned each put, because no other put has its value. */
  readonly #witnesses = new Map<KeyWrite, KeyRead[]>();
  /** The puts that each version certainly covers, and those that it may cover. */
  readonly #covers = new Map<string, { certainly: Set<KeyWrite>; possibly: Set<KeyWrite> }>();
  readonly #replaceableFrom = new Map<KeyWrite, number>();

  constructor(
    writes: readonly KeyWrite[],
    reads: readonly KeyRead[],
    guarantees: KvGuarantees,
    merge: Merge | undefined,
  ) {
    this.#writes = writes;
    this.#reads = reads;
    this.#guarantees = guarantees;
    this.#merge = merge;
    for (const read of reads) this.#findSources(read);
    if (this.#keepsConcurrentWrites) this.#findCoveredPuts();
  }

  get #keepsConcurrentWrites(): boolean {
    return this.#guarantees.conflicts === 'siblings' || this.#guarantees.conflicts === 'merge';
  }

  /** The writes that `read` must reflect (rules 2 and 7 of the port). */
  dueWrites(read: KeyRead): KeyWrite[] {
    const { consistency, session, callAt, isSettled } = read;
    const isEarlierInSession = (other: Access): boolean =>
      consistency === 'session' &&
      session !== undefined &&
      other.session === session &&
      other.returnAt < callAt;
    return this.#writes.filter((write) => {
      if (write.returnAt < callAt) {
        if (consistency === 'linearizable') return true;
        if ((consistency === 'quorum' || isSettled) && write.ack !== 'one') return true;
      }
      return isEarlierInSession(write) || this.#witnesses.get(write)?.some(isEarlierInSession);
    });
  }

  check(read: KeyRead, due: readonly KeyWrite[]): Finding | undefined {
    const sources = [...this.#sources.get(read)!];
    const found = read.entry === undefined ? 'no value' : JSON.stringify(valuesOf(read));
    if (!this.#explains(sources, read))
      return {
        kind: 'invented-value',
        message: `found ${found}, which no put that took effect wrote`,
      };
    const isLive = (write: KeyWrite): boolean =>
      !due.some((later) => this.#supersedes(later, write));
    if (!this.#explains(sources.filter(isLive), read)) {
      const later = due.filter((write) =>
        sources.some((source) => this.#supersedes(write, source)),
      );
      const deletion = later.find(({ value }) => value === undefined);
      return deletion === undefined
        ? {
            kind: 'stale-read',
            message: `found ${found}, which operation ${later[0]!.index} had replaced`,
          }
        : {
            kind: 'deleted-value',
            message: `found ${found}, which operation ${deletion.index} had deleted`,
          };
    }
    const puts = due.filter(({ value }) => value !== undefined);
    let lost: KeyWrite | undefined;
    if (this.#keepsConcurrentWrites) {
      lost = puts.find(
        (put) =>
          !this.#sources.get(read)!.has(put) && this.#earliestReplacement(put) > read.returnAt,
      );
    } else if (read.entry === undefined) {
      const isDeleted = this.#writes.some(
        (write) => write.value === undefined && write.callAt <= read.returnAt && isLive(write),
      );
      lost = isDeleted ? undefined : puts.at(-1);
    }
    return (
      lost && {
        kind: 'lost-write',
        message: `found ${found}, without ${JSON.stringify(lost.value)} of operation ${lost.index}`,
      }
    );
  }

  #findSources(read: KeyRead): void {
    const { entry, returnAt } = read;
    const merge = this.#merge;
    const values = valuesOf(read);
    const sources = this.#writes.filter(
      ({ value, callAt }) =>
        entry !== undefined &&
        value !== undefined &&
        callAt <= returnAt &&
        (values.includes(value) ||
          (merge !== undefined && merge(entry.value, value) === entry.value)),
    );
    this.#sources.set(read, new Set(sources));
    if (merge !== undefined) return;
    for (const value of values) {
      const [put, another] = sources.filter((source) => source.value === value);
      if (put === undefined || another !== undefined) continue;
      if (!this.#witnesses.has(put)) this.#witnesses.set(put, []);
      this.#witnesses.get(put)!.push(read);
    }
  }

  #findCoveredPuts(): void {
    const cover = (version: string, certainly: KeyWrite[], possibly: Iterable<KeyWrite>): void => {
      const covered = this.#covers.getOrInsertComputed(version, () => ({
        certainly: new Set(),
        possibly: new Set(),
      }));
      for (const put of certainly) covered.certainly.add(put);
      for (const put of possibly) covered.possibly.add(put);
    };
    for (const write of this.#writes)
      if (write.version !== undefined) cover(write.version, [write], [write]);
    for (const read of this.#reads) {
      if (read.entry === undefined) continue;
      const sources = this.#sources.get(read)!;
      const due = new Set(this.dueWrites(read));
      const seen = [...sources].filter(
        (put) => due.has(put) || this.#witnesses.get(put)?.includes(read),
      );
      cover(read.entry.version, seen, sources);
    }
  }

  /** Whether `puts` suffice to produce the result of `read`. */
  #explains(puts: readonly KeyWrite[], read: KeyRead): boolean {
    if (read.entry === undefined) return true;
    const values = puts.map(({ value }) => value!);
    const merge = this.#merge;
    if (merge === undefined) return valuesOf(read).every((value) => values.includes(value));
    const { value } = read.entry;
    return (
      values.includes(value) ||
      (values.length > 0 && values.reduce((a, b) => merge(a, b)) === value)
    );
  }

  /** Whether every replica that has applied `later` certainly hides `earlier`. */
  #supersedes(later: KeyWrite, earlier: KeyWrite): boolean {
    if (later === earlier) return false;
    const { conflicts, reads } = this.#guarantees;
    if (this.#keepsConcurrentWrites) {
      if (later.replaces !== undefined)
        return this.#covers.get(later.replaces)?.certainly.has(earlier) ?? false;
      // A delete without `replaces` removes what a read at its level sees.
      return (
        later.value === undefined &&
        reads.includes('quorum') &&
        later.ack !== 'one' &&
        earlier.ack !== 'one' &&
        earlier.returnAt < later.callAt
      );
    }
    // Under last-wins, clock skew can reverse real-time order, except on a single node.
    const precedes = ({ returnAt, node }: Access): boolean =>
      returnAt < later.callAt &&
      (conflicts === 'none' || (node !== undefined && node === later.node));
    return precedes(earlier) || (this.#witnesses.get(earlier)?.some(precedes) ?? false);
  }

  /** The earliest call of a write that may have replaced `put`, or infinity. */
  #earliestReplacement(put: KeyWrite): number {
    let earliest = this.#replaceableFrom.get(put);
    if (earliest !== undefined) return earliest;
    earliest = Number.POSITIVE_INFINITY;
    for (const write of this.#writes) {
      if (write === put || write.returnAt < put.callAt) continue;
      const mayReplace =
        write.replaces === undefined
          ? write.value === undefined
          : (this.#covers.get(write.replaces)?.possibly.has(put) ?? true);
      if (mayReplace) earliest = Math.min(earliest, write.callAt);
    }
    this.#replaceableFrom.set(put, earliest);
    return earliest;
  }
}
