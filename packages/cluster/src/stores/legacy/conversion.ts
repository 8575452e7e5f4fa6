/**
 * Converts a Raft store of 0.4.0 while it serves. It is the first step of an alteration, and runs on
 * the planner.
 *
 * 1. Take over each old shard, and resolve the intents of dead coordinators.
 * 2. Start the successor: a Raft store with another id, on the same members, that users cannot open.
 * 3. Copy every key with its version, and then the changes until little is left.
 * 4. Seal the old shards (seal.ts), and copy their last changes. Calls wait from here on.
 * 5. Start the successor's versions above all old ones.
 * 6. Switch, by one write of the record. The old shards' data is then deleted, and their calls are
 *    served from the successor (old-shard-view.ts).
 *
 * Until step 6 the old shards have all the data, so a cancel only lifts the seals and drops the
 * successor. After a failure, the next driver lifts them too, and resumes step 3 under a new epoch,
 * which fences the imports of the one before. Only after a replica has moved does it start over.
 *
 * Invariant: the successor serves only after every old shard is sealed, and copied up to its seal.
 */
import { eitherSignal, orAborted } from '@ds/internal';
import {
  after,
  type Config,
  initialConfig,
  type Layout,
  Pacer,
  type RaftStore,
  restOf,
  ShardWork,
  SPACE,
  type StoredItem,
  shardSpansOf,
  spanOf,
  userKeyOf,
} from '@ds/raft-store/internal';
import type { AlteredRecord } from '../alteration.ts';
import { changesShards } from '../alteration.ts';
import { hasSameMembers, newShard, randomId, type StoreRecord } from '../catalog-records.ts';
import type { StoreHost } from '../host/host.ts';
import type { HostedStore } from '../host/hosted-store.ts';
import { markOf } from '../keys-and-channels.ts';
import { oldShardOf } from './old-layout.ts';
import { OldShardCopy } from './old-shard-copy.ts';

export interface ConversionParts {
  readonly host: StoreHost;
  readonly record: AlteredRecord;
  readonly signal: AbortSignal;
  awaitLeader(member: string, id: string, shard: number): Promise<void>;
}

/** After a round that is shorter than this, the pause is short too. */
const CAUGHT_UP_MS = 250;
/** If writes outrun the copy, the seals hold them back. */
const MAX_ROUNDS = 8;
const COMPARED_ROWS = 5_000;
const COMPARED_BYTES = 2 ** 22;

export class Conversion {
  readonly #parts: ConversionParts;
  readonly #ended = new AbortController();
  readonly #signal: AbortSignal;
  readonly #old: HostedStore;
  readonly #copies: readonly OldShardCopy[];
  #config: Config;
  #work: ShardWork | undefined;

  constructor(parts: ConversionParts) {
    const { id, definition, shards } = parts.record.current;
    const old = parts.host.hosted(id);
    if (old === undefined) throw new Error('the planner has not opened the store');
    this.#parts = parts;
    this.#signal = eitherSignal(parts.signal, this.#ended.signal);
    this.#old = old;
    this.#config = { ...initialConfig(definition), isFilling: true };
    const importItems = (items: readonly StoredItem[]) => this.#work!.fill(this.#config, items);
    this.#copies = shards.map(
      (_, shard) =>
        new OldShardCopy({
          kv: old.routes[shard]!,
          layout: oldShardOf(definition, shard),
          clock: parts.host.parts.clock,
          signal: this.#signal,
          importItems,
        }),
    );
  }

  /** Lifts the seals, and drops a successor that is of no more use. Without one, no shard is sealed. */
  async recover(): Promise<void> {
    const { record } = this.#parts;
    if (record.current.successor === undefined) return;
    await this.#takeOver();
    if (!canResume(record.current)) await record.update((store) => withSuccessor(store, undefined));
  }

  async run(): Promise<void> {
    const { record } = this.#parts;
    try {
      await this.#takeOver();
      await record.report('converting');
      this.#checkNotRestoring();
      const { ordered } = await orAborted(this.#old.openLayered(), this.#signal);
      const { shards } = record.current;
      if (canResume(record.current)) await this.#fenceSuccessor();
      else {
        this.#checkMembersUp();
        await ordered!.recover(this.#signal);
        await this.#startSuccessor();
      }
      this.#work = new ShardWork(this.#successor, this.#signal);
      await this.#configure(this.#config);
      await this.#copy(shards.map(({ epoch }) => epoch));
      // Marks every shard, which the seals rely on.
      await ordered!.transactions('bytes');
      this.#checkPlacement(record.current);
      await Promise.all(this.#copies.map((copy) => copy.seal()));
      const minVersion = this.highestVersion(this.#copies);
      const epoch = this.#config.epoch + 1;
      const config = { ...this.#config, epoch, isFilling: undefined, minVersion };
      await this.#configure(config);
      await record.update((store) => this.#switched(store, config));
    } finally {
      this.#ended.abort();
    }
  }

  highestVersion(copies: readonly OldShardCopy[]): number {
    return Math.max(...copies.map(({ lockVersion }) => lockVersion));
  }

  /** A shard without a quorum must not keep the others sealed. */
  async #takeOver(): Promise<void> {
    const confirm = (): Promise<void> => this.#parts.record.update((store) => store);
    const results = await Promise.allSettled(this.#copies.map((copy) => copy.takeOver(confirm)));
    for (const result of results) if (result.status === 'rejected') throw result.reason;
  }

  get #successor(): RaftStore {
    const { host, record } = this.#parts;
    return host.hosted(record.current.successor!.id)!.raft!.store;
  }

  #checkNotRestoring(): void {
    const { host, record } = this.#parts;
    // The mark belongs to the store's id.
    if (host.parts.machine.lookup(markOf(record.current)) !== undefined) {
      throw new Error('a restore into the store is unfinished; finish it first');
    }
  }

  #checkMembersUp(): void {
    const { host, record } = this.#parts;
    const members = new Set(record.current.shards.flatMap((shard) => shard.members));
    const down = [...members].filter((member) => !host.heartbeats.isAlive(member));
    if (down.length > 0) {
      throw new Error(
        `the new shards cannot start without ${down.join(', ')}; start or remove those`,
      );
    }
  }

  async #startSuccessor(): Promise<void> {
    const { host, record, awaitLeader } = this.#parts;
    const { name, definition, guarantees, shards } = record.current;
    const successor: StoreRecord = {
      name,
      id: randomId(host.parts.random),
      definition,
      isReady: false,
      shards: shards.map(({ members }) => newShard(members)),
      guarantees: guarantees!,
      config: this.#config,
    };
    await record.update((store) => withSuccessor(store, successor));
    await Promise.all(
      successor.shards.map(({ members }, shard) => awaitLeader(members[0]!, successor.id, shard)),
    );
    await record.update((store) => ({ ...store, successor: { ...successor, isReady: true } }));
  }

  /** Skips an epoch, which the earlier driver may have used for its final configuration. */
  async #fenceSuccessor(): Promise<void> {
    const { record } = this.#parts;
    const successor = record.current.successor!;
    const config = { ...this.#config, epoch: successor.config!.epoch + 2 };
    await record.update((store) => ({ ...store, successor: { ...successor, config } }));
    this.#config = config;
  }

  async #configure(config: Config): Promise<void> {
    await Promise.all(this.#copies.map((_, shard) => this.#work!.configure(shard, config)));
  }

  /** @param epochs those of the old shards */
  async #copy(epochs: readonly number[]): Promise<void> {
    const { host, record } = this.#parts;
    const { clock } = host.parts;
    const resumed = record.current.alteration.copied;
    await Promise.all(this.#copies.map((copy, shard) => copy.startFollowing(resumed?.[shard])));
    if (resumed) await this.#dropDeleted();
    const pacer = new Pacer(clock, this.#signal);
    while (this.#copies.some(({ hasMorePages }) => hasMorePages)) {
      const counts = await Promise.all(this.#copies.map((copy) => copy.step()));
      const keys = counts.reduce((sum, count) => sum + count);
      const copied = this.#copies.map(({ position }, shard) => ({
        ...position,
        epoch: epochs[shard]!,
      }));
      await record.report('converting', keys, { copied });
      this.#checkPlacement(record.current);
      await pacer.rest();
    }
    for (let round = 0; round < MAX_ROUNDS; round += 1) {
      const startMs = clock.monotonic();
      await Promise.all(this.#copies.map((copy) => copy.catchUp()));
      if (clock.monotonic() - startMs < CAUGHT_UP_MS) return;
    }
  }

  /** Deletes the copies of the keys that were deleted while no driver followed the old shards. */
  async #dropDeleted(): Promise<void> {
    const { items, router } = this.#successor;
    let span = spanOf(SPACE.data);
    const spans = (layout: Layout) => shardSpansOf(layout, span);
    const scan = { spans, limit: COMPARED_ROWS, maxBytes: COMPARED_BYTES, reverse: false };
    for (;;) {
      const { rows } = await items.scan(scan, 'linearizable', router.begin(this.#signal));
      if (rows.length === 0) return;
      const keys = rows.map(({ key }) => userKeyOf(key));
      await Promise.all(this.#copies.map((copy) => copy.dropDeleted(keys)));
      await this.#parts.record.report('converting', rows.length);
      span = restOf(span, after(rows.at(-1)!.key));
    }
  }

  /** Only the old shards move. A drain that has seen them leave must not be undone by the switch. */
  #checkPlacement(store: StoreRecord): void {
    if (isPlacedAlike(store)) return;
    throw new Error('a replica has moved during the conversion; copying again');
  }

  #switched(store: StoreRecord, config: Config): StoreRecord {
    const { id, definition, guarantees, routerId, shards, successor, alteration } = store;
    this.#checkPlacement(store);
    return {
      ...successor!,
      shards: successor!.shards.map((shard, index) => {
        const { members, isPinned = false } = shards[index]!;
        return { ...shard, members, isPinned };
      }),
      config,
      alteration: { ...alteration!, copied: undefined, isCommitted: !changesShards(alteration!) },
      formerDefinitions: store.formerDefinitions,
      predecessor: {
        id,
        definition,
        guarantees: guarantees!,
        routerId,
        epoch: 1 + Math.max(...shards.map(({ epoch }) => epoch)),
        bookmarks: this.#copies.map(({ bookmark }) => bookmark.toString()),
      },
    };
  }
}

function canResume(store: StoreRecord): boolean {
  const { copied, isCancelled } = store.alteration!;
  if (isCancelled || copied === undefined || !isPlacedAlike(store)) return false;
  return store.shards.every(({ epoch }, shard) => epoch === copied[shard]!.epoch);
}

function isPlacedAlike({ shards, successor }: StoreRecord): boolean {
  return shards.every(({ members }, shard) =>
    hasSameMembers(members, successor!.shards[shard]!.members),
  );
}

function withSuccessor(store: StoreRecord, successor: StoreRecord | undefined): StoreRecord {
  return { ...store, successor, alteration: { ...store.alteration!, copied: undefined } };
}
