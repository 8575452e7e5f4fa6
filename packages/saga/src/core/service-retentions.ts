/**
 * How long the ended sagas of a stopped worker are kept, where several services share a journal.
 *
 * Services with a definition in common inherit each other's workers, and an heir removes sagas by owner,
 * because the index does not know their names. So it must respect the other services' `retentionMs`.
 *
 * A *service* is the workers that have the same saga names, in any version. The retention of a saga name
 * is the longest among the services that have it. A service without a live worker counts for another
 * day, because it may be restarting. After that it is taken to be replaced, and counts only for the
 * names that no later worker has.
 */

/** What a worker's stream says about it. */
export interface RecordedWorker {
  readonly name: string;
  /** Sorted, and without versions. */
  readonly sagaNames: readonly string[];
  /** Workers before 0.8.0 do not record it. */
  readonly retentionMs?: number | undefined;
  /** The journal's time of its last heartbeat. */
  readonly heardAtMs: number;
  /** Whether its definitions are lost, so that it may own sagas of any. */
  readonly isRestored?: boolean;
}

const REPLACED_AFTER_MS = 86_400_000;

function serviceOf({ sagaNames }: RecordedWorker): string {
  return JSON.stringify(sagaNames);
}

export class ServiceRetentions {
  /** By saga name, the longest retention that counts, and the worker that recorded it. */
  readonly #longest = new Map<string, { readonly worker: string; readonly retentionMs: number }>();
  /** By saga name, the shortest retention of any worker. */
  readonly #shortestMs = new Map<string, number>();

  constructor(live: readonly RecordedWorker[], stopped: readonly RecordedWorker[]) {
    const nowMs = live.reduce((latest, { heardAtMs }) => Math.max(latest, heardAtMs), 0);
    const latestFirst = [...stopped].reverse().sort((a, b) => b.heardAtMs - a.heardAtMs);
    const services = new Set<string>();
    for (const [at, worker] of [...live, ...latestFirst].entries()) {
      const service = serviceOf(worker);
      const mayRestart = !services.has(service) && nowMs - worker.heardAtMs < REPLACED_AFTER_MS;
      if (worker.retentionMs !== undefined) services.add(service);
      for (const saga of worker.sagaNames) this.#add(saga, worker, at < live.length || mayRestart);
    }
  }

  #add(saga: string, { name, retentionMs }: RecordedWorker, isCurrent: boolean): void {
    const shortestMs = this.#shortestMs.get(saga) ?? Number.POSITIVE_INFINITY;
    this.#shortestMs.set(saga, Math.min(shortestMs, retentionMs ?? 0));
    if (retentionMs === undefined) return;
    const longest = this.#longest.get(saga);
    if (longest === undefined || (isCurrent && retentionMs > longest.retentionMs))
      this.#longest.set(saga, { worker: name, retentionMs });
  }

  /**
   * The retentions that `heir` must respect, besides its own, for the sagas of `former`. An entry is
   * undefined if it was not recorded.
   */
  requiredFor(former: RecordedWorker, heir: RecordedWorker): readonly (number | undefined)[] {
    if (!former.isRestored && serviceOf(former) === serviceOf(heir)) return [];
    const names = former.isRestored ? [...this.#longest.keys()] : former.sagaNames;
    const isForeign = former.isRestored || names.some((saga) => !heir.sagaNames.includes(saga));
    const longest = names.map((saga) => this.#longest.get(saga)?.retentionMs ?? 0);
    return isForeign ? [former.retentionMs, ...longest] : longest;
  }

  /** Whether deleting the named worker's stream could shorten the retention of other workers' sagas. */
  dependsOn(name: string): boolean {
    return [...this.#longest].some(
      ([saga, { worker, retentionMs }]) =>
        worker === name && retentionMs > this.#shortestMs.get(saga)!,
    );
  }
}
