/** The part of a restore that concerns object stores. restore-stores.ts calls its steps in order. */
import { KvError } from '@ds/kv';
import type { ObjectPiece } from '../../stores/backup-source/object-pieces.ts';
import type { ObjectStorePlan, ObjectsTarget } from './restore-objects-target.ts';
import type { BackedUpObjectStore } from './verify-backup.ts';

/** One object store that {@link restoreStores} has filled. */
export interface RestoredObjectStore {
  /** Its name in the cluster. */
  readonly name: string;
  /** The copies of each chunk. A store that existed has kept its own number. */
  readonly replicas: number;
  /** The objects that were restored. */
  readonly objects: number;
}

export interface ObjectsRestoreParts {
  readonly target: ObjectsTarget;
  /** Maps a name in the backup to the name in the cluster. */
  readonly nameOf: (store: string) => string;
  readonly retrying: <T>(step: () => Promise<T>) => Promise<T>;
}

export class ObjectsRestore {
  readonly #parts: ObjectsRestoreParts;
  /** By name in the backup. */
  readonly #maxKeyBytes = new Map<string, number>();

  constructor(parts: ObjectsRestoreParts) {
    this.#parts = parts;
  }

  measure(store: string, pieces: readonly ObjectPiece[]): void {
    const lengths = pieces.map(({ key }) => Buffer.byteLength(key));
    const longest = lengths.reduce((a, b) => Math.max(a, b), this.#maxKeyBytes.get(store) ?? 0);
    this.#maxKeyBytes.set(store, longest);
  }

  plansOf(stores: readonly BackedUpObjectStore[]): ObjectStorePlan[] {
    return stores.map(({ name, replicas }) => ({
      name: this.#parts.nameOf(name),
      replicas,
      maxKeyBytes: this.#maxKeyBytes.get(name) ?? 0,
    }));
  }

  /** Those of `stores` that hold objects in the cluster, other than from this backup. */
  async occupied(
    digest: string,
    stores: readonly BackedUpObjectStore[],
  ): Promise<BackedUpObjectStore[]> {
    const occupied: BackedUpObjectStore[] = [];
    for (const store of stores) {
      // Without keys, existing objects are the only reason for a rejection.
      const plans = this.plansOf([store]).map((plan) => ({ ...plan, maxKeyBytes: 0 }));
      try {
        await this.#parts.target.check(digest, plans);
      } catch (error) {
        if ((error as { code?: unknown }).code !== 'CLUSTER_RESTORE_REJECTED') throw error;
        occupied.push(store);
      }
    }
    return occupied;
  }

  async check(digest: string, stores: readonly BackedUpObjectStore[]): Promise<void> {
    if (stores.length > 0) await this.#parts.target.check(digest, this.plansOf(stores));
  }

  async begin(
    digest: string,
    stores: readonly BackedUpObjectStore[],
  ): Promise<RestoredObjectStore[]> {
    if (stores.length === 0) return [];
    const plans = this.plansOf(stores);
    const replicas = await this.#parts.target.begin(digest, plans);
    return plans.map(({ name }, at) => ({
      name,
      replicas: replicas[at]!,
      objects: stores[at]!.objects,
    }));
  }

  /** Pages must be written one after another, because an object may span several. */
  async write(digest: string, store: string, pieces: readonly ObjectPiece[]): Promise<void> {
    const { target, nameOf, retrying } = this.#parts;
    const [interrupted] = await retrying(() => target.write(digest, nameOf(store), pieces));
    if (interrupted === undefined) return;
    const message = `the put of ${JSON.stringify(interrupted)} into '${nameOf(store)}' was interrupted, as by a failover; repeat the restore, which skips the objects that it has written`;
    throw new KvError('KV_UNAVAILABLE', message);
  }

  async finish(digest: string, restored: readonly RestoredObjectStore[]): Promise<void> {
    const { target, retrying } = this.#parts;
    for (const { name } of restored) await retrying(() => target.finish(digest, name));
  }
}
