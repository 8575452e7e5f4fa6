/** Notices the local replicas whose move has stopped making progress, for `status`. */
import type { Clock } from '@ds/clock';
import { isMoving, type StoreRecord } from '../records.ts';
import type { ReplicaStatus } from '../store.ts';

const SAMPLE_INTERVAL_MS = 2_000;
const IDLE_MS = 60_000;

export const shardKey = (store: string, shard: number): string => `${store}/${shard}`;

export class MoveProgress {
  readonly #clock: Clock;
  /** By `shardKey`: the replica's epoch and size, and since when they have been the same. */
  #samples = new Map<string, { readonly state: string; readonly sinceMs: number }>();
  #sampledMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The `shardKey` of each such replica. */
  idle(): string[] {
    const nowMs = this.#clock.monotonic();
    return [...this.#samples].flatMap(([key, { sinceMs }]) =>
      nowMs - sinceMs < IDLE_MS ? [] : key,
    );
  }

  tick(stores: ReadonlyMap<string, StoreRecord>, local: () => readonly ReplicaStatus[]): void {
    const nowMs = this.#clock.monotonic();
    if (nowMs - this.#sampledMs < SAMPLE_INTERVAL_MS) return;
    this.#sampledMs = nowMs;
    const earlier = this.#samples;
    this.#samples = new Map();
    if (![...stores.values()].some(({ shards }) => shards.some(isMoving))) return;
    for (const { store, shard, bytes } of local()) {
      const record = stores.get(store)?.shards[shard];
      if (record === undefined || !isMoving(record)) continue;
      const key = shardKey(store, shard);
      const state = `${record.epoch} ${bytes}`;
      const last = earlier.get(key);
      this.#samples.set(key, last?.state === state ? last : { state, sinceMs: nowMs });
    }
  }
}
