/**
 * Removes what stopped workers have left in the journal. Only the worker that has taken them over does this.
 *
 * Every worker reads all these streams when it starts, and adds a takeover to each. So a stream is
 * deleted once its worker owns no saga, and until then it is compacted whenever it has grown. What is
 * due follows from the streams alone, so a worker that lives for a second continues the work of the
 * last one.
 */
import type { Clock } from '@ds/clock';
import { isConflict } from '../../store/journal-errors.ts';
import { mailboxOf, workerStreamOf } from '../../store/stream-names.ts';
import { type OwnerRecords, ownsSagas } from './deleted-owners.ts';
import type { WorkerLiveness } from './worker-liveness.ts';

/** The name prefix of nominal owners; see `Ownership.queueFor`. */
export const QUEUE = 'queue of ';
/** A stream is not deleted for this many leases after its first takeover. */
const SETTLING_LEASES = 10;
const CONCURRENCY = 4;

export interface PastWorkersOptions<Tx> extends OwnerRecords<Tx> {
  readonly clock: Clock;
  readonly leaseMs: number;
}

export interface Pruning {
  /** Whether a further stream may be begun. */
  readonly mayContinue: () => boolean;
  /** Ends the wait for an append. */
  readonly signal: AbortSignal;
  /** Looks at every stream again, however recent its takeover. */
  readonly isFull?: boolean;
}

export class PastWorkers<Tx> {
  readonly #options: PastWorkersOptions<Tx>;
  /** The workers that have been considered for deletion since the last full pruning. */
  readonly #checked = new Set<string>();

  constructor(options: PastWorkersOptions<Tx>) {
    this.#options = options;
  }

  /** Makes no call of the journal unless something is due. */
  async prune(members: WorkerLiveness, { mayContinue, signal, isFull }: Pruning): Promise<void> {
    const { index, clock, leaseMs } = this.#options;
    if (isFull) this.#checked.clear();

    // Just after a takeover, a worker with an outdated view may still start a saga for that name.
    const settledMs = clock.now() - SETTLING_LEASES * leaseMs;
    const { prunable } = members;
    const due = prunable.filter(
      ({ name, sinceMs }) => !this.#checked.has(name) && (isFull || sinceMs <= settledMs),
    );
    const unused = await this.#unused(
      members,
      due.map(({ name }) => name),
    );

    // If time runs out, the next worker finds the longest streams done, and goes on with the others.
    const isUnused = ({ name }: { readonly name: string }): number => Number(unused.has(name));
    const queue = prunable
      .sort((a, b) => isUnused(b) - isUnused(a) || b.growth - a.growth)
      .values();
    const work = async (): Promise<void> => {
      for (const { name } of queue) {
        if (!mayContinue()) return;
        if (unused.has(name)) this.#checked.add(name);
        const mayDelete = unused.has(name) && !(await ownsSagas(index, name));
        if (mayDelete) await this.#delete(name);
        else await this.#compact(members, name, signal);
      }
    };
    const loops = Array.from({ length: CONCURRENCY }, work);
    await Promise.allSettled(loops);
    await Promise.all(loops);
  }

  /** Those of `names` that nothing seems to need. One query rules out the many that own a saga. */
  async #unused(members: WorkerLiveness, names: readonly string[]): Promise<Set<string>> {
    const unused = new Set<string>();
    if (names.length === 0) return unused;
    const owners = new Set(await this.#options.index.distinctOwners?.());
    const { retentions } = members;
    for (const name of names) {
      const isNeeded = owners.has(name) || name.startsWith(QUEUE) || retentions.dependsOn(name);
      (isNeeded ? this.#checked : unused).add(name);
    }
    return unused;
  }

  /** The mailbox goes first, because only the worker's stream leads to it. */
  async #delete(name: string): Promise<void> {
    await this.#deleteMailbox(name);
    await this.#options.journal.deleteStream(workerStreamOf(name));
  }

  /** Many workers were never notified, and a read is cheaper than a deletion. */
  async #deleteMailbox(name: string): Promise<void> {
    const { journal } = this.#options;
    if ((await journal.head(mailboxOf(name))) > 0) await journal.deleteStream(mailboxOf(name));
  }

  /** Drops a stream's heartbeats, notifications and earlier takeovers, if it has enough of them. */
  async #compact(members: WorkerLiveness, name: string, signal: AbortSignal): Promise<void> {
    const summary = members.summaryOf(name);
    if (summary === undefined) return;
    const { journal } = this.#options;
    const stream = workerStreamOf(name);
    const records = summary.events.map(({ type, ...data }) => ({ type, data }));
    try {
      await journal.append([{ stream, expectedVersion: summary.version, records }], { signal });
    } catch (error) {
      // The summary is outdated, as after the next takeover. The stream stays due.
      if (isConflict(error)) return;
      throw error;
    }
    await journal.retain(stream, { fromVersion: summary.version + 1 });
    await this.#deleteMailbox(name);
  }
}
