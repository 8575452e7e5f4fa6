/**
 * The part of a backup that is one instant: all Raft stores, and the cluster's own state, which has
 * its keys, its journal and the records of its objects. Their snapshots are taken together, before anything
 * is read (cut.ts of `@ds/raft-store`).
 */
import { KvError } from '@ds/kv';
import type { CoordinationSnapshot } from '@ds/raft/coordination';
import { type CutSource, takeCut } from '@ds/raft-store/internal';
import type { Cut } from '@ds/shard';
import type { StoreInfo } from '../../interfaces/store.ts';
import { infoOf } from '../catalog-records.ts';
import type { StoreHost } from '../host/host.ts';
import { cutOf, StoreView } from './committed-records.ts';
import type { ReplicaReader } from './replica-readers.ts';

/** A replica releases a snapshot that has not been read for five minutes. */
const KEEP_ALIVE_MS = 30_000;

export class Instant {
  /** The cluster's own state, if it was asked for. */
  state: CoordinationSnapshot | undefined;
  readonly #host: StoreHost;
  /** By the name of a store that has not been read yet. */
  readonly #waiting = new Map<
    string,
    { store: StoreInfo; cut: Cut; readers: readonly ReplicaReader[] }
  >();
  #keptAliveMs: number;

  private constructor(host: StoreHost) {
    this.#host = host;
    this.#keptAliveMs = host.parts.clock.monotonic();
  }

  /** Covers those of `stores` that are Raft stores and have been created. */
  static async take(
    host: StoreHost,
    stores: readonly StoreInfo[],
    hasState: boolean,
    signal: AbortSignal,
  ): Promise<Instant> {
    const { node, machine } = host.parts;
    const snapshotState = async (until: AbortSignal) => {
      await node.readIndex({ signal: until });
      const snapshot = machine.snapshot();
      return { snapshot, close: async () => snapshot.release() };
    };
    const covered = stores.filter(
      ({ name, state }) => state !== 'creating' && host.catalog.stores.get(name)?.config,
    );
    const instant = new Instant(host);
    if (covered.length === 0) {
      if (hasState) instant.state = (await snapshotState(signal)).snapshot;
      return instant;
    }
    const sources = covered.map((store) => sourceOf(host, store, signal));
    const taken = await takeCut(sources, signal, hasState ? snapshotState : undefined);
    instant.state = taken.journal?.snapshot;
    for (const [position, store] of covered.entries()) {
      const { snapshots: readers, shardOf } = taken.stores[position]!;
      const cut = cutOf(readers, shardOf, taken.pausedMs);
      instant.#waiting.set(store.name, { store, cut, readers });
    }
    return instant;
  }

  /** Hands over the snapshots of a store, which the caller must close. Undefined if it is not covered. */
  claim(name: string): { store: StoreInfo; cut: Cut } | undefined {
    const found = this.#waiting.get(name);
    this.#waiting.delete(name);
    return found;
  }

  /** Call it as the backup advances, so that the stores whose turn comes later keep their snapshots. */
  async keepAlive(): Promise<void> {
    const nowMs = this.#host.parts.clock.monotonic();
    if (nowMs < this.#keptAliveMs + KEEP_ALIVE_MS) return;
    this.#keptAliveMs = nowMs;
    const readers = [...this.#waiting.values()].flatMap((each) => each.readers);
    await Promise.all(readers.map((reader) => reader.range({ lt: Uint8Array.of(1), limit: 1 })));
  }

  releaseState(): void {
    this.state?.release();
    this.state = undefined;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.releaseState();
    await Promise.all([...this.#waiting.keys()].map((name) => this.claim(name)!.cut.close()));
  }
}

function sourceOf(
  host: StoreHost,
  store: StoreInfo,
  signal: AbortSignal,
): CutSource<ReplicaReader> {
  const hosted = host.hosted(store.id);
  const changing = (): KvError =>
    new KvError('KV_UNAVAILABLE', `store '${store.name}' is being altered; repeat the backup`);
  if (hosted?.raft === undefined) throw changing();
  const { readers, parts } = host;
  const view = new StoreView(store, { readers, clock: parts.clock, router: undefined, signal });
  return {
    router: hosted.raft.store.router,
    async snapshotOf(shard, until) {
      // The latest placement, which an alteration may have extended.
      const info = infoOf(hosted.record).shards[shard];
      if (info === undefined) throw changing();
      return view.snapshotOf(info, until);
    },
  };
}
