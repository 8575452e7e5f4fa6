/**
 * Takes a consistent cut: snapshots of all shards that together show the store at one instant.
 *
 * 1. Take over the map's plan, so that no data moves. List every shard in the map as unsettled,
 *    which means that its ownership keys may differ from the map.
 * 2. Freeze every ownership key. A frozen shard accepts no write from a router.
 * 3. When all shards are frozen, take a snapshot of each.
 * 4. Thaw the shards, and check that each snapshot contains the frozen keys of this attempt.
 *
 * Invariant: a snapshot that passes step 4 was taken after the last freeze and before its shard
 * thawed. So it equals its shard at the instant of the last freeze.
 *
 * If the process dies, a waiting router takes over the plan and makes the unsettled shards agree
 * with the map, which thaws them. The same can happen to a process that is only slow. Step 4
 * detects that.
 *
 * Cost: calls wait for two writes, one snapshot and one read per shard, all shards in parallel.
 */
import { deadline } from '@ds/clock';
import {
  signal as abortSignal,
  callable,
  checkOptions,
  eitherSignal,
  orAborted,
} from '@ds/internal';
import { type Entry, KvError, type KvSnapshot, type Page } from '@ds/kv';
import { compare, toBytes } from './format/keys.ts';
import { rangeIndex, rangesOf, rangesOfShard, type ShardMap } from './format/map.ts';
import type { Attempt } from './moves/attempt.ts';
import type { Change } from './moves/batcher.ts';
import { moverOf } from './moves/mover.ts';
import { userEntry } from './routing/reads.ts';
import type { Router } from './routing/router.ts';
import type { Shard } from './shards.ts';

/** What {@link CutOptions.snapshotOf} resolves to. */
export type ShardSnapshot = Pick<KvSnapshot, 'range' | 'close'>;

/** Options of {@link CutMethods.cut}. */
export interface CutOptions {
  /**
   * Takes a snapshot of a shard, which must hold every write acknowledged before the call. It
   * needs a timeout of its own.
   * @default `snapshot()` of the shard's handle, which remote handles lack
   */
  readonly snapshotOf?: ((id: string, signal: AbortSignal) => Promise<ShardSnapshot>) | undefined;
  /** Rejects the call with `signal.reason`. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * The records of a sharded store at one instant. In a store with transactions, a value may be an
 * intent, the provisional write of an unfinished transaction. To get its committed value, call
 * `readThrough` of `@ds/kv/intents` with the cut's own `get`.
 */
export interface Cut extends AsyncDisposable {
  /** How long calls were paused. */
  readonly frozenMs: number;
  /** Reads one record as of the cut. */
  get(key: string | Uint8Array): Promise<Entry | undefined>;
  /**
   * Yields every record once, range by range. In a store that is sharded by hash, the records are
   * not in key order.
   */
  pages(): AsyncIterable<Entry[]>;
  /** Releases the snapshots. */
  close(): Promise<void>;
}

/** The method of a sharded store that takes a consistent snapshot. */
export interface CutMethods {
  /**
   * Shows all shards at one instant, for a backup or a report. It waits for the move in progress,
   * freezes every ownership key, takes a snapshot of each shard, and thaws them.
   *
   * Reads and writes wait meanwhile: for two writes, a snapshot and a read per shard, all shards in
   * parallel, plus a router's backoff of up to 50 ms. If the process dies, a waiting router thaws
   * the store after a third of `timeoutMs`. A fixed map cannot be frozen, so its shards are each
   * read at their own instant.
   *
   * @example
   * ```ts
   * await using cut = await shop.cut();
   * for await (const page of cut.pages()) await archive(page);
   * ```
   */
  cut(options?: CutOptions): Promise<Cut>;
}

type SnapshotOf = NonNullable<CutOptions['snapshotOf']>;

interface Part {
  readonly shard: Shard;
  readonly snapshot: ShardSnapshot;
}

export function cutMethods(router: Router): CutMethods {
  return {
    async cut(options) {
      const fields = { snapshotOf: callable, signal: abortSignal };
      const given = checkOptions<CutOptions>('cut', options, fields);
      return new Cutter(router, given.snapshotOf ?? localSnapshots(router)).run(given.signal);
    },
  };
}

function localSnapshots(router: Router): SnapshotOf {
  return async (id, signal) => {
    const { kv } = await router.shard(id);
    if (kv.snapshot) return kv.snapshot({ signal });
    throw new KvError('KV_UNSUPPORTED', `shard '${id}' offers no snapshot(); pass snapshotOf`);
  };
}

export class Cutter {
  readonly #router: Router;
  readonly #snapshotOf: SnapshotOf;

  constructor(router: Router, snapshotOf: SnapshotOf) {
    this.#router = router;
    this.#snapshotOf = snapshotOf;
  }

  async run(signal: AbortSignal | undefined): Promise<Cut> {
    const router = this.#router;
    await router.refresh(signal);
    const { map } = router;
    // A trial while the store still serves, so that a shard without snapshots pauses nothing.
    const trial = await this.snapshots(map, eitherSignal(signal, router.signal));
    if (map.fixed) return cutOf(router, map, trial, 0);
    await closeAll(trial);

    let cut: Cut | undefined;
    const run = async (attempt: Attempt): Promise<void> => {
      cut = await this.#attempt(attempt);
    };
    try {
      await moverOf(router).run({ signal }, { isNeeded: () => cut === undefined, run });
    } catch (error) {
      await cut?.close();
      throw error;
    }
    return cut!;
  }

  async #attempt(attempt: Attempt): Promise<Cut> {
    const { clock, options } = this.#router;
    const ids = shardsOf(attempt.map);
    await Promise.all(ids.map((id) => attempt.use(id)));
    await attempt.prepare(...ids.map((shard) => ({ shard })));
    const { map } = attempt;
    const frozenKeys = (id: string): Change[] =>
      rangesOfShard(map, id).map((range) => attempt.own(range.id, range, 'frozen'));
    const freezes = new Map(ids.map((id) => [id, frozenKeys(id)]));

    const startedMs = clock.monotonic();
    await this.freeze(attempt, freezes);
    // Well below the time after which a waiting router takes over.
    using limit = deadline(clock, options.timeoutMs / 6, attempt.signal);
    const parts = await this.snapshots(map, limit.signal);
    try {
      await Promise.all(ids.map((id) => attempt.settle(id)));
      const frozenMs = clock.monotonic() - startedMs;
      await Promise.all(ids.map((id) => this.checkFrozen(parts.get(id)!, freezes.get(id)!)));
      return cutOf(this.#router, map, parts, frozenMs);
    } catch (error) {
      await closeAll(parts);
      throw error;
    }
  }

  async freeze(attempt: Attempt, freezes: ReadonlyMap<string, Change[]>): Promise<void> {
    await Promise.all([...freezes].map(([id, changes]) => attempt.write(id, changes)));
  }

  /** Takes all snapshots or none. One that arrives after a failure is closed. */
  async snapshots(map: ShardMap, signal: AbortSignal): Promise<Map<string, Part>> {
    const taking = shardsOf(map).map(async (id): Promise<[string, Part]> => {
      const shard = await this.#router.shard(id);
      return [id, { shard, snapshot: await this.#snapshotOf(id, signal) }];
    });
    try {
      return new Map(await orAborted(Promise.all(taking), signal));
    } catch (error) {
      for (const each of taking) void Promise.allSettled([each.then((one) => closeAll([one]))]);
      throw error;
    }
  }

  /** The value has this attempt's epoch, so no other freeze can be mistaken for it. */
  async checkFrozen({ shard, snapshot }: Part, changes: readonly Change[]): Promise<void> {
    for (const change of changes) {
      const held = await entryAt(snapshot, change.key);
      if (held && change.type === 'put' && compare(held.value, change.value) === 0) continue;
      const message = `the snapshot of shard '${shard.id}' was not taken while it was frozen`;
      throw new KvError('KV_UNAVAILABLE', message);
    }
  }
}

function shardsOf(map: ShardMap): string[] {
  return [...new Set(map.ranges.map(({ shard }) => shard))];
}

async function entryAt(snapshot: ShardSnapshot, key: Uint8Array): Promise<Entry | undefined> {
  return (await snapshot.range({ gte: key, lte: key })).entries[0];
}

async function closeAll(parts: Iterable<[string, Part]>): Promise<void> {
  await Promise.all([...parts].map(([, { snapshot }]) => snapshot.close()));
}

/** Reads each range from its owner alone, since a shard may hold leftovers of a move. */
function cutOf(router: Router, map: ShardMap, parts: Map<string, Part>, frozenMs: number): Cut {
  const close = (): Promise<void> => closeAll(parts);
  return {
    frozenMs,
    async get(key) {
      const placed = router.layout.place(toBytes('get: the key', key));
      const { shard, snapshot } = parts.get(map.ranges[rangeIndex(map, placed)]!.shard)!;
      const entry = await entryAt(snapshot, placed);
      return entry && userEntry(router, shard, entry);
    },
    async *pages() {
      for (const { start, end: lt, shard: id } of rangesOf(map)) {
        const { shard, snapshot } = parts.get(id)!;
        let from: { gte: Uint8Array } | { gt: Uint8Array } | undefined = { gte: start };
        while (from) {
          const { entries, more }: Page = await snapshot.range({ ...from, lt });
          from = more ? { gt: entries.at(-1)!.key.slice() } : undefined;
          yield entries.flatMap((entry) => userEntry(router, shard, entry) ?? []);
        }
      }
    },
    close,
    [Symbol.asyncDispose]: close,
  };
}
