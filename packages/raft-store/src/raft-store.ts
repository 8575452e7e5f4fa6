/**
 * One process's access to a Raft store, on a member or in a client. It coordinates: it validates a
 * call, encodes it once, and sends it to the leaders of its shards, whose replicas decide.
 *
 *     format/        keys, operations and messages
 *     indexes/       the entries of secondary indexes, and queries
 *     coordinator/   this side: routing, batching, transactions, the change feed
 *     replica/       the other side: the state machine, its locks, and the leader's queue
 *     snapshots/     reads of all shards at one instant
 *     alter/         online changes of shards and indexes
 *     legacy/        handles that were opened before their store's conversion
 */

import { orAborted } from '@ds/internal';
import { createKv, type Guarantees, type Kv, KvError, type KvHealth } from '@ds/kv';
import { raftKvGuarantees } from '@ds/raft/internal';
import type { IndexQuery } from '@ds/shard';
import { type Encoding, TxnError } from '@ds/txn';
import { type BackendTransactions, runOnBackend } from '@ds/txn/internal';
import { ChangeFeed, type FeedEvent, type FeedRequest } from './coordinator/change-feed.ts';
import { CommittedReader } from './coordinator/committed-reader.ts';
import { Committer } from './coordinator/committer.ts';
import { CutOffAlarm } from './coordinator/cut-off-alarm.ts';
import { ItemReader } from './coordinator/item-reader.ts';
import { type Directory, type Endpoint, Network, type Serve } from './coordinator/network.ts';
import { CURRENT, PlainCalls } from './coordinator/plain-calls.ts';
import { Router } from './coordinator/router.ts';
import { sliced } from './coordinator/sliced.ts';
import { asTxnError, parsePublicId, StoreAttempt } from './coordinator/transaction.ts';
import { watchShards } from './coordinator/watch.ts';
import type { Config } from './format/config.ts';
import { Queries } from './indexes/queries.ts';
import { ClientView } from './legacy/client-view.ts';
import { OUTCOME_RETENTION_MS } from './replica/janitor.ts';
import { Snapshot } from './snapshots/snapshot.ts';

export interface RaftStoreParts extends Endpoint {
  readonly name: string;
  readonly config: Config;
  /** As the store's replicas have declared them. */
  readonly guarantees: Guarantees | undefined;
  readonly directory: Directory;
  /** A shard's replicas as a read-only `Kv`, once its placement is known. */
  shardKv(shard: number): Kv | undefined;
  onProblem(problem: string): void;
  /** Given on a client with a named token: its id. */
  readonly owner?: string | undefined;
  /** Given on a member. */
  readonly serve?: Serve;
}

export class RaftStore {
  readonly router: Router;
  readonly items: ItemReader;
  readonly reader: CommittedReader;
  readonly committer: Committer;
  readonly queries: Queries;
  readonly spareControllers: AbortController[] = [];
  readonly calls: PlainCalls;
  readonly #parts: RaftStoreParts;
  readonly #limits: Guarantees;
  readonly #transactions = new Map<Encoding, BackendTransactions<Encoding>>();
  readonly #cutOffAlarm: CutOffAlarm;
  #clientView: ClientView | undefined;

  constructor(parts: RaftStoreParts) {
    const { name, storeId, clock, random, config, transport } = parts;
    const network = new Network(parts, parts.directory, parts.serve);
    const own = raftKvGuarantees(Math.min(Math.floor(transport.maxMessageBytes), 2 ** 31));
    const declared = parts.guarantees ?? own;
    this.#parts = parts;
    this.#limits = own.maxBatchBytes < declared.maxBatchBytes ? own : declared;
    this.router = new Router({ name, storeId, network, clock, random, config, owner: parts.owner });
    this.#cutOffAlarm = new CutOffAlarm(this.router, parts.onProblem);
    this.items = new ItemReader(this.router);
    this.committer = new Committer(this.router, this.items, (key, call) =>
      this.clientView.resolveIntent(key, call),
    );
    this.reader = new CommittedReader(this.items, this.committer, false);
    this.queries = new Queries(this.router, this.items, this.reader);
    this.calls = new PlainCalls(this.router, this.reader, this.committer, CURRENT);
  }

  get closed(): AbortSignal {
    return this.router.closed;
  }

  get clientView(): ClientView {
    const { router, items, committer } = this;
    this.#clientView ??= new ClientView({
      router,
      items,
      committer,
      guarantees: this.#limits,
      watch: (prefix, signal) => this.#watch(prefix, signal),
    });
    return this.#clientView;
  }

  openKv(onClose: () => void): Kv {
    const { calls, router } = this;
    // A page across shards is not one state of the store.
    const consistentPrefix = router.config.layout.shards === 1;
    return createKv({
      namespace: router.name,
      guarantees: { ...this.#limits, consistentPrefix },
      acceptsTtl: true,
      get: (key, call) => calls.get(key, call),
      range: (page, call) => calls.range(page, call),
      write: (writes, call) => calls.write(writes, call),
      watch: (prefix, signal) => this.#watch(prefix, signal),
      health: (signal) => this.#health(signal),
      close: async () => onClose(),
    });
  }

  transactions(encoding: Encoding): BackendTransactions<Encoding> {
    let transactions = this.#transactions.get(encoding);
    if (transactions === undefined) {
      const { maxKeyBytes, maxBatchBytes } = this.#limits;
      const { clock, random } = this.router;
      transactions = runOnBackend(
        {
          maxKeyBytes,
          maxValueBytes: maxBatchBytes - maxKeyBytes,
          concurrentCalls: true,
          begin: (context) => new StoreAttempt(this, context),
        },
        { encoding, clock, random },
      );
      this.#transactions.set(encoding, transactions);
    }
    return transactions;
  }

  async resolveTransaction(
    id: string,
    signal: AbortSignal | undefined,
  ): Promise<'committed' | 'aborted'> {
    const transaction = parsePublicId(id);
    if (transaction === undefined) {
      throw new TypeError(
        `resolveTransaction: the id must be that of a TXN_UNCERTAIN error, got ${JSON.stringify(id)}`,
      );
    }
    const recovering = this.committer.protocol.recover(transaction, this.router.begin());
    const { status } = await orAborted(recovering, signal).catch((error) =>
      Promise.reject(asTxnError(error)),
    );
    if (status === 'committed') return status;
    if (this.router.clock.now() - transaction.startedMs < OUTCOME_RETENTION_MS) return 'aborted';
    const message =
      'the outcome of a transaction is kept for seven days, and this one is older; check its keys';
    throw new TxnError('TXN_UNCERTAIN', message, { id });
  }

  increment(
    key: Uint8Array,
    amount: number,
    options: { readonly ttlMs?: number | undefined; readonly signal?: AbortSignal | undefined },
  ): Promise<number> {
    return this.calls.increment(key, amount, options.ttlMs, options.signal);
  }

  query(
    index: string,
    query: IndexQuery | undefined,
    signal: AbortSignal | undefined,
  ): ReturnType<Queries['page']> {
    return this.queries.page(index, query, this.router.begin(signal));
  }

  changes(request: FeedRequest): AsyncGenerator<FeedEvent> {
    const events = new ChangeFeed(this.router, this.reader, request).events();
    return this.#cutOffAlarm.guard(sliced(events, this.router.clock));
  }

  snapshot(lifetimeMs: number, signal: AbortSignal | undefined): Promise<Snapshot> {
    const { router, committer } = this;
    const isMember = this.#parts.serve !== undefined;
    return Snapshot.open(
      { router, committer, guarantees: this.#limits, isMember },
      lifetimeMs,
      signal,
    );
  }

  /** Rejects further calls with `KV_CLOSED` and `why`. */
  async close(why: string): Promise<void> {
    await Promise.all([...this.#transactions.values()].map((each) => each.close()));
    await this.router.drain();
    this.router.close(new KvError('KV_CLOSED', why));
    this.#cutOffAlarm.close();
    await this.#clientView?.close();
  }

  #watch(prefix: Uint8Array, signal: AbortSignal): ReturnType<Kv['watch']> {
    return this.#cutOffAlarm.guard(watchShards(this.router, this.#parts.shardKv, prefix, signal));
  }

  /** The shards' sizes added up, and the least free space of any. */
  async #health(signal: AbortSignal | undefined): Promise<KvHealth> {
    const length = this.router.config.layout.shards;
    const reports = await Promise.all(
      Array.from({ length }, (_, shard) => this.#parts.shardKv(shard)?.health?.({ signal })),
    );
    const free = reports.flatMap((report) => report?.freeBytes ?? []);
    const usedBytes = reports.reduce((sum, report) => sum + (report?.usedBytes ?? 0), 0);
    return free.length > 0 ? { usedBytes, freeBytes: Math.min(...free) } : { usedBytes };
  }
}
