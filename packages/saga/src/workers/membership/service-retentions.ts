/**
 * How long the ended sagas of a stopped worker are kept, where several services share a journal.
 *
 * Services with a definition in common take over each other's workers. A worker removes sagas by owner,
 * because the index does not know their names. So it must respect the other services' `retentionMs`.
 *
 * A *service* is the workers that have the same saga names, in any version. Within one, the longest
 * retention of the live workers counts, so that a deploy can lower it. A worker of another service keeps
 * the sagas for at least the retention that their owner had.
 *
 * That may have been raised since, so such a worker also respects every service that has one of the
 * owner's saga names. A service without a live worker counts for another week, because it may restart.
 * After that it is taken to be replaced, and counts only for the names that no later worker has.
 */

/** What a worker's stream says about it. */
export interface RecordedWorker {
  readonly name: string;
  /** Sorted, and without versions. */
  readonly sagaNames: readonly string[];
  /** A stored stream may lack it. */
  readonly retentionMs?: number | undefined;
  /** False for the placeholder that owns queued sagas. */
  readonly admits: boolean;
  /** The journal's time of its last heartbeat. */
  readonly heardAtMs: number;
  /** Whether its definitions are lost, so that it may own sagas of any. */
  readonly isRestored?: boolean;
}

const REPLACED_AFTER_MS = 7 * 86_400_000;
/** Stands in for the retention of a service that has not recorded one yet. */
const UNLIMITED_MS = Number.MAX_SAFE_INTEGER;

function serviceOf({ sagaNames }: RecordedWorker): string {
  return JSON.stringify(sagaNames);
}

export class ServiceRetentions {
  /** By saga name, the longest retention that counts, and the worker that recorded it. */
  readonly #longest = new Map<string, { readonly worker: string; readonly retentionMs: number }>();
  /** By saga name, the shortest retention of any worker. */
  readonly #shortestMs = new Map<string, number>();
  /** By service, the longest retention of its live workers. */
  readonly #liveMs = new Map<string, number>();

  constructor(live: readonly RecordedWorker[], stopped: readonly RecordedWorker[]) {
    for (const worker of live) {
      const service = serviceOf(worker);
      this.#liveMs.set(service, Math.max(this.#liveMs.get(service) ?? 0, worker.retentionMs ?? 0));
    }
    const nowMs = live.reduce((latest, { heardAtMs }) => Math.max(latest, heardAtMs), 0);
    // The sort is stable, so after the reversal a tie goes to the worker that is listed later.
    const latestFirst = [...stopped].reverse().sort((a, b) => b.heardAtMs - a.heardAtMs);
    // The services for which a live or later worker has recorded a retention, which supersedes
    // those of their earlier workers.
    const services = new Set<string>();
    for (const [at, worker] of [...live, ...latestFirst].entries()) {
      const service = serviceOf(worker);
      const mayRestart = !services.has(service) && nowMs - worker.heardAtMs < REPLACED_AFTER_MS;
      if (worker.retentionMs !== undefined) services.add(service);
      for (const saga of worker.sagaNames) this.#add(saga, worker, at < live.length || mayRestart);
    }
  }

  /**
   * Must be called for live workers first, and then for stopped ones from the latest to the
   * earliest.
   * @param isCurrent whether the worker is alive, or stands for a service that may restart
   */
  #add(saga: string, worker: RecordedWorker, isCurrent: boolean): void {
    const shortestMs = this.#shortestMs.get(saga) ?? Number.POSITIVE_INFINITY;
    this.#shortestMs.set(saga, Math.min(shortestMs, worker.retentionMs ?? 0));
    // A current worker that has not recorded its retention may have any, so assume the longest.
    const retentionMs =
      worker.retentionMs ?? (isCurrent && worker.admits ? UNLIMITED_MS : undefined);
    if (retentionMs === undefined) return;
    const longest = this.#longest.get(saga);
    // A replaced worker counts only for a name that has no retention yet.
    if (longest === undefined || (isCurrent && retentionMs > longest.retentionMs)) {
      this.#longest.set(saga, { worker: worker.name, retentionMs });
    }
  }

  /**
   * The retentions that `remover` must respect, besides its own, for the sagas of `former`. An entry is
   * undefined if it was not recorded.
   */
  requiredFor(former: RecordedWorker, remover: RecordedWorker): readonly (number | undefined)[] {
    const service = serviceOf(remover);
    if (!former.isRestored && serviceOf(former) === service) {
      return [this.#liveMs.get(service) ?? 0];
    }
    const names = former.isRestored ? [...this.#longest.keys()] : former.sagaNames;
    const isForeign = former.isRestored || names.some((saga) => !remover.sagaNames.includes(saga));
    const longest = names.map((saga) => this.#longest.get(saga)?.retentionMs ?? 0);
    // An undefined entry makes the remover respect the default retention. A placeholder has no
    // retention of its own, so it gets no entry if the remover has all of its saga names.
    return former.admits || isForeign ? [former.retentionMs, ...longest] : longest;
  }

  /** Whether deleting the named worker's stream could shorten the retention of other workers' sagas. */
  dependsOn(name: string): boolean {
    return [...this.#longest].some(
      ([saga, { worker, retentionMs }]) =>
        worker === name && retentionMs > this.#shortestMs.get(saga)!,
    );
  }
}
