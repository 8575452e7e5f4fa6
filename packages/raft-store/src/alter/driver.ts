/**
 * Carries out the alteration of a Raft store while it serves. It runs on the planner, and keeps all
 * its progress in the store's record, so any member resumes it after a crash.
 *
 * 1. Start the new shards, which own nothing yet.
 * 2. Configure every shard to maintain the new indexes and, for a move, to log its changes.
 * 3. Backfill the new indexes, and those that lack the entries of null elements.
 *    A duplicate or an unindexable value cancels the alteration.
 * 4. Copy the keys that move, and replay the logged changes until little is left.
 *    A forced promotion of any shard cancels the alteration.
 * 5. Commit, by one write of the record. Until then a cancel leads straight to step 8.
 * 6. Cut over: every shard stops serving the keys that move, and the rest of the logs is replayed.
 * 7. Open: the shards serve their new keys. Only the moving keys have waited, for about three commits.
 * 8. Clean up: stop maintaining the dropped indexes, which no shard has served since step 6. Then
 *    delete their entries, and the keys that a shard does not own.
 *
 * A configuration is written to the record before any shard gets it, so an epoch has one content.
 * A driver begins with a new epoch, which fences the imports and sweeps of the one before it.
 *
 * Invariant: no key is served by two shards. Step 7 starts only after every shard has done step 6.
 */

import { flushOutboxes } from '../coordinator/flush-outboxes.ts';
import type { Config, Layout } from '../format/config.ts';
import type { RaftStore } from '../raft-store.ts';
import {
  asBackfilled,
  asDefined,
  dropsIndex,
  layoutOf,
  losesKeys,
  movesKeys,
  withNewIndexes,
  withNewShards,
  withNullElements,
  withRetiredIndexes,
} from './configuration.ts';
import type { Alteration, AlterationPhase, ProgressRecord } from './progress.ts';
import { type Checkpoint, ShardWork } from './shard-work.ts';

/** Below this many changes in a round, the cutover is short. */
const CAUGHT_UP_CHANGES = 500;
/** If writes outrun the replay, the cutover holds them back. */
const MAX_REPLAY_ROUNDS = 8;
const CONCURRENT_CLEANUPS = 4;

export class Driver {
  readonly #store: RaftStore;
  readonly #record: ProgressRecord;
  readonly #work: ShardWork;
  readonly #signal: AbortSignal;

  constructor(store: RaftStore, record: ProgressRecord, signal: AbortSignal) {
    this.#store = store;
    this.#record = record;
    this.#signal = signal;
    this.#work = new ShardWork(store, signal);
  }

  /**
   * Steps 2 to 5. The record has all shards of the target.
   * @param knowsNullElements whether every member can derive the entries of null elements
   */
  async prepare({
    knowsNullElements,
  }: {
    readonly knowsNullElements?: boolean;
  } = {}): Promise<void> {
    const { target } = this.#alteration;
    const isMoving = movesKeys(this.#config, target);
    const grown = withNewShards(this.#config, await this.#createdShards());
    const indexed = withNewIndexes(grown, target);
    const upgraded = knowsNullElements ? withNullElements(indexed) : indexed;
    // The passes of an earlier driver have not written the additional entries.
    if (upgraded !== indexed) await this.#forgetPasses();
    await this.#install({ ...upgraded, isMoving });
    await this.#backfill();
    const config = this.#config;
    let committed = withRetiredIndexes(asBackfilled(config), target);
    if (isMoving) {
      const layout = await this.#copy();
      committed = { ...committed, layout, previous: config.layout };
    }
    const pending = { ...committed, epoch: config.epoch + 1 };
    await this.#record.update((record, alteration) => ({
      ...record,
      definition: target,
      pending,
      alteration: { ...alteration, isCommitted: true, resume: undefined },
    }));
  }

  /** Steps 6 to 8, after the commit or a cancel. */
  async finish(): Promise<void> {
    const { definition } = this.#record.current;
    await this.#install(withRetiredIndexes(this.#config, definition));
    if (this.#config.previous) await this.#cutOver();
    const hasRetired = this.#config.indexes.some(({ isReady }) => !isReady);
    if (hasRetired) await this.#install(asDefined(this.#config, definition));
    const config = this.#config;
    await this.#cleanUp(config);
    if (config.isMoving) await this.#install({ ...config, isMoving: false });
  }

  /** Leaves out an emptied shard that has stayed for the feed, because it still has its log. */
  async #createdShards(): Promise<number[]> {
    const { layout } = this.#config;
    const added = [...this.#record.current.shards.keys()].slice(
      layout.shards,
      this.#alteration.target.shards,
    );
    // No shard is emptied before the first move.
    if (layout.epoch === 1) return added;
    const described = await Promise.all(added.map((shard) => this.#store.router.describe(shard)));
    return added.filter((_, position) => described[position]!.config === undefined);
  }

  /** Visits only the shards that can hold something to delete. */
  async #cleanUp(config: Config): Promise<void> {
    const { former, target, isCommitted } = this.#alteration;
    const done: Checkpoint = (keys) => this.#record.report('cleaning', keys);
    const mayDropEntries = isCommitted ? dropsIndex(former, target) : dropsIndex(target, former);
    const cleanShard = async (shard: number): Promise<void> => {
      const hasForeignKeys = isCommitted ? losesKeys(former, target, shard) : true;
      if (config.isMoving && hasForeignKeys) await this.#work.purge(shard, config, done);
      if (mayDropEntries) await this.#work.dropEntries(shard, config, done);
    };
    const shards = [...this.#record.current.shards.keys()];
    for (let first = 0; first < shards.length; first += CONCURRENT_CLEANUPS) {
      await Promise.all(shards.slice(first, first + CONCURRENT_CLEANUPS).map(cleanShard));
    }
  }

  get #alteration(): Alteration {
    return this.#record.current.alteration;
  }

  /** The latest configuration, which some shards may lack. */
  get #config(): Config {
    const { pending, config } = this.#record.current;
    return pending ?? config!;
  }

  async #install(next: Config): Promise<void> {
    const config = { ...next, epoch: this.#config.epoch + 1 };
    await this.#record.update((record) => ({ ...record, pending: config }));
    const shards = [...this.#record.current.shards.keys()];
    await Promise.all(shards.map((shard) => this.#work.configure(shard, config)));
    this.#store.router.adopt(config);
    await this.#record.update((record) => ({ ...record, config, pending: undefined }));
  }

  async #backfill(): Promise<void> {
    const config = this.#config;
    for (const index of config.indexes.filter((each) => !each.isReady || each.needsBackfill)) {
      const shards = index.scope === 'local' ? config.layout.shards : 1;
      for (let shard = 0; shard < shards; shard += 1) {
        await this.#resumable('indexing', [0, index.id, shard], (from, done) =>
          index.scope === 'local'
            ? this.#work.backfillLocal(shard, config, index, from, done)
            : this.#work.backfillGlobal(index, from, done),
        );
      }
    }
  }

  /** Returns the new layout. */
  async #copy(): Promise<Layout> {
    const config = this.#config;
    const { former, target } = this.#alteration;
    if (this.#alteration.offsets === undefined) {
      const described = await this.#describe(Math.max(config.layout.shards, target.shards));
      await this.#saveOffsets(described.map(({ logEnd }) => logEnd));
    }
    // A shard that owns nothing logs nothing, so its offset is still that of the start.
    const layout = layoutOf(target, config.layout.epoch + 1, this.#alteration.offsets!);
    for (let source = 0; source < config.layout.shards; source += 1) {
      if (!losesKeys(former, target, source)) continue;
      await this.#resumable('copying', [1, source], (from, done) =>
        this.#work.copy(source, config, layout, from, done),
      );
    }
    for (let round = 0; round < MAX_REPLAY_ROUNDS; round += 1) {
      const before = this.#alteration.offsets!;
      const offsets = await this.#replay(config.layout, layout);
      const replayed = offsets.reduce((sum, offset, shard) => sum + offset - before[shard]!, 0);
      await this.#saveOffsets(offsets);
      if (replayed < CAUGHT_UP_CHANGES) break;
    }
    // A shard that was forced may lack keys that it has imported, so that cancels the move. The replay
    // does not suffice: it skips the new shards, and reads the others before it has sent its imports.
    await Promise.all(
      this.#alteration.offsets!.map((offset, shard) => this.#work.checkNotForced(shard, offset)),
    );
    return layout;
  }

  async #cutOver(): Promise<void> {
    const config = this.#config;
    await this.drainLogs(config.previous!, config.layout);
    // An outbox does not move. Its jobs must precede those of the new shard, and outlast this one.
    await flushOutboxes(this.#store.router, config.previous!.shards, this.#signal);
    const described = await this.#describe(config.previous!.shards);
    // A key that was deleted before its move left no version behind. So every shard continues above
    // the highest version of all, and no key can get an earlier version again.
    const minVersion = Math.max(...described.map(({ sequence }) => sequence));
    await this.#install({ ...config, previous: undefined, minVersion });
  }

  async drainLogs(sources: Layout, target: Layout): Promise<void> {
    await this.#replay(sources, target);
  }

  #replay(sources: Layout, target: Layout): Promise<number[]> {
    const done = async (changes: number): Promise<void> => {
      // Calls are waiting for the replay of a cutover.
      if (this.#alteration.isCommitted) return;
      await this.#record.report('copying', changes);
    };
    return Promise.all(
      this.#alteration.offsets!.map((offset, shard) =>
        shard < sources.shards
          ? this.#work.replay(shard, this.#config, target, offset, done)
          : offset,
      ),
    );
  }

  #saveOffsets(offsets: readonly number[]): Promise<void> {
    return this.#record.update((record, alteration) => ({
      ...record,
      alteration: { ...alteration, offsets },
    }));
  }

  #forgetPasses(): Promise<void> {
    return this.#record.update((record, alteration) => ({
      ...record,
      alteration: { ...alteration, resume: undefined },
    }));
  }

  #describe(shards: number) {
    return Promise.all(
      Array.from({ length: shards }, (_, shard) => this.#store.router.describe(shard)),
    );
  }

  /** Passes are numbered in the order in which they run. One before the saved pass is complete. */
  async #resumable(
    phase: AlterationPhase,
    pass: readonly number[],
    run: (from: string, done: Checkpoint) => Promise<void>,
  ): Promise<void> {
    const { resume } = this.#alteration;
    const differences = pass.map((number, position) => number - (resume?.pass[position] ?? -1));
    const order = differences.find((difference) => difference !== 0) ?? 0;
    if (order < 0) return;
    await run(order === 0 ? resume!.key : '', (keys, key) =>
      this.#record.report(phase, keys, { resume: { pass, key } }),
    );
  }
}
