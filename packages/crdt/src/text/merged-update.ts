/**
 * What merging the updates of a text and of a document have in common. An update is an optional base
 * snapshot, and runs of events by one author each.
 *
 * The merged runs are in causal order, so a receiver need not buffer any of them, however the updates
 * were ordered. Only runs with equal content count as duplicates: a receiver must still notice two
 * writers with one replica id.
 *
 * Cost: O(n log n) in the runs.
 */
import { argument, arrayOf, bytes } from '@ds/internal';
import { malformed } from '../errors.ts';
import { exceeds } from '../sync/version-vector.ts';
import type { EventId, VersionVector } from './update.ts';

/** Consecutive events of one author, starting at `sequence`. */
export interface Run extends EventId {
  /** The sequence after the last event. */
  readonly end: number;
  /** The dependencies of the first event. The author's previous event may be left out. */
  readonly parents: readonly EventId[];
  /** Equal for two runs with the same id exactly if they are duplicates. */
  readonly content: string;
  readonly checksum: number | undefined;
}

export class MergedUpdate<Each extends Run> {
  /** The newest base snapshot, framed as the start of an update. */
  base: { readonly framed: Uint8Array; readonly counts: VersionVector } | undefined;
  readonly #runs = new Map<string, Each>();

  /** The snapshots of one document are at critical versions, so one of any two covers the other. */
  addBase(framed: Uint8Array, counts: VersionVector): void {
    if (this.base !== undefined && !exceeds(counts, this.base.counts)) return;
    if (this.base !== undefined && exceeds(this.base.counts, counts)) {
      throw malformed('snapshots of different documents');
    }
    this.base = { framed, counts };
  }

  add(run: Each): void {
    const key = `${run.replica} ${run.sequence} ${run.content}`;
    if (this.#runs.get(key)?.checksum === undefined) this.#runs.set(key, run);
  }

  /** The runs that the base does not cover, each after those that it depends on. */
  *inCausalOrder(): Generator<Each> {
    const runs = [...this.#runs.values()].filter(
      ({ replica, end }) => end > (this.base?.counts.get(replica) ?? 0),
    );
    // Each author's remaining runs, with the next one last.
    const queues = new Map<number, Each[]>(runs.map(({ replica }) => [replica, []]));
    for (const run of runs.toSorted((a, b) => b.sequence - a.sequence)) {
      queues.get(run.replica)!.push(run);
    }
    const isDue = ({ replica, sequence }: EventId): boolean =>
      (queues.get(replica)?.at(-1)?.sequence ?? Number.POSITIVE_INFINITY) <= sequence;
    // A depth-first search. It enters an author only once, so it ends even if parents form a cycle.
    const entered = new Set<number>();
    for (const run of runs) {
      const path: EventId[] = [run];
      for (let wanted = path.at(-1); wanted !== undefined; wanted = path.at(-1)) {
        if (!isDue(wanted)) {
          entered.delete(path.pop()!.replica);
          continue;
        }
        entered.add(wanted.replica);
        const queue = queues.get(wanted.replica)!;
        const parent = queue.at(-1)!.parents.find((id) => !entered.has(id.replica) && isDue(id));
        if (parent === undefined) yield queue.pop()!;
        else path.push(parent);
      }
    }
  }
}

export function checkUpdates(updates: readonly Uint8Array[]): readonly Uint8Array[] {
  return argument('mergeUpdates: the updates', updates, arrayOf(bytes));
}
