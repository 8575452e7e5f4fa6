/** The public interfaces of cluster members and clients. */
import type { HashRing } from '@ds/hashring';
import type { ReplicatedJournal } from '@ds/journal/machine';
import type { Kv } from '@ds/kv';
import type { ReplicatedObjects } from '@ds/objects';
import type { RaftRole, RaftStatus } from '@ds/raft';
import type { Transport } from '@ds/transport';
import type { Encoding, KeyOf, ValueOf } from '@ds/txn';
import type {
  OpenStoreOptions,
  StoreDefinition,
  StoreHandle,
  StoresHandle,
  TypedStoreOptions,
} from './store.ts';

/** A held lock. */
export interface LockHandle {
  /** The lock's name. Locks and keys have separate namespaces. */
  readonly name: string;
  /**
   * Aborts as soon as another process may hold the lock; the callback must then stop. Read
   * `held.signal` again for each check of `aborted`: the getter detects expiry after a suspend
   * before any event fires.
   */
  readonly signal: AbortSignal;
  /** Fencing token for external systems: greater than that of every earlier holder. */
  readonly token: number;
}

/** A key with its value and version. */
export interface Entry {
  /** The whole key, including the prefix that was asked for. */
  readonly key: string;
  /** A JSON value or a `Uint8Array`. */
  readonly value: unknown;
  /** Increases with every write to any key. Pass it as `if: { version }`. */
  readonly version: number;
}

/** The current state of a key. `value` is `undefined` if the key was deleted. */
export interface Change {
  /** The key that was listed or has changed. */
  readonly key: string;
  /** Its JSON value or bytes. */
  readonly value: unknown;
  /** The version of the write that made this state. */
  readonly version: number;
}

/** The options of every call that waits. */
export interface WaitOptions {
  /** Cancels the call. Without a quorum, calls wait indefinitely. */
  readonly signal?: AbortSignal | undefined;
}

/** The options of `store`, and of the reads and writes of the cluster's own keys. */
export interface CallOptions extends WaitOptions {
  /**
   * Rejects with `CLUSTER_TIMEOUT` after this long. A write may then still take effect.
   * @default no timeout
   */
  readonly timeoutMs?: number | undefined;
}

/** What a key must satisfy for a write to apply, spelled as for a store. */
export type KeyCondition =
  | {
      /** The version that the key must have. */
      readonly version: number | string;
    }
  | 'exists'
  | 'absent';

/** Options of {@link MemberHandle.add}. */
export interface AddMemberOptions extends WaitOptions {
  /** `false` adds a member that holds data but does not vote. @default true, unless in `nonVoters` */
  readonly voter?: boolean | undefined;
}

/** Options of {@link MemberHandle.objects}. */
export interface ObjectsOptions extends WaitOptions {
  /** Copies of each chunk, fixed when the store is created. @default 3, or as created */
  readonly replicas?: number | undefined;
}

/** Makes a write conditional on a lock. */
export interface FenceOptions {
  /**
   * Writes only if this lock is still held, so that a former holder cannot overwrite its
   * successor's data. An explicit `undefined` throws a `TypeError`.
   */
  readonly fence?: LockHandle;
}

/** Options of {@link ClusterHandle.delete} and {@link ClusterHandle.put}. */
export interface WriteOptions extends CallOptions, FenceOptions {
  /** Writes only if the key satisfies this. An explicit `undefined` throws a `TypeError`. */
  readonly if?: KeyCondition;
  /**
   * The same as `if: { version }`; 0 requires that the key is absent. An explicit
   * `undefined`, as from `entry?.version`, throws a `TypeError`.
   */
  readonly ifVersion?: number;
}

/** Options of {@link ClusterHandle.put}. */
export interface PutOptions extends WriteOptions {
  /**
   * Deletes the key this long after the write, plus up to two seconds and any time without a
   * leader. An integer from 1 ms to one day. A later write replaces or removes the TTL.
   *
   * A cluster holds up to 10,000 such keys, each with one lease, which a refresh renews. After an
   * overwrite without a TTL, a `batch`, or a `delete` by a process that has set no TTL, the lease
   * counts until its TTL ends.
   *
   * @default no expiry
   */
  readonly ttlMs?: number;
}

/** One step of an atomic batch. `ifVersion` is evaluated against the state before the batch. */
export type BatchOperation =
  | {
      readonly type: 'put';
      /** The key to write. */
      readonly key: string;
      /** A JSON value or a `Uint8Array`. */
      readonly value: unknown;
      /** The version that the key must have; 0 requires that it is absent. */
      readonly ifVersion?: number;
    }
  | {
      readonly type: 'delete';
      /** The key to write. */
      readonly key: string;
      /** The version that the key must have; 0 requires that it is absent. */
      readonly ifVersion?: number;
    }
  | {
      readonly type: 'check';
      /** The key to test, which is not written. */
      readonly key: string;
      /** The version that the key must have; 0 requires that it is absent. */
      readonly ifVersion: number;
    };

/** One step of an atomic batch, with its condition spelled as for a store. */
export type BatchWrite = {
  /** The key to write or, in a `check`, to test. */
  readonly key: string;
  /** Evaluated against the state before the batch. */
  readonly if: KeyCondition;
  /** Excluded by `if`. */
  readonly ifVersion?: never;
} & (
  | {
      readonly type: 'put';
      /** A JSON value or a `Uint8Array`. */
      readonly value: unknown;
    }
  | { readonly type: 'delete' }
  | { readonly type: 'check' }
);

/** Options of {@link ClusterHandle.batch}. */
export interface BatchOptions extends CallOptions, Pick<FenceOptions, 'fence'> {}

/** Options of {@link ClusterHandle.lead}. */
export interface LeadOptions extends WaitOptions {
  /**
   * `true` keeps the leadership after `work` returns, until `held.signal` aborts. `false` ends it,
   * as by default, and suppresses the warning about work that returns immediately.
   */
  readonly holdUntilAborted?: boolean | undefined;
}

/** The result of {@link ClusterHandle.tryLock}. */
export type TryLockResult<T> =
  | {
      readonly acquired: true;
      /** What `work` returned. */
      readonly value: T;
    }
  | { readonly acquired: false };

/** The process that holds a lock, or that `lead` elected. */
export interface LockHolder {
  /** The `self` of the holding process. */
  readonly owner: string;
  /** Its fencing token. */
  readonly token: number;
}

/**
 * A totally ordered `@ds/journal` journal, replicated on all members and shared with clients.
 * `append` and `moveCheckpoint` also accept `fence`.
 */
export type ClusterJournal = ReplicatedJournal<FenceOptions>;

/** The result of {@link MemberHandle.members}. */
export interface Members {
  /** Increases with every membership change. */
  readonly epoch: number;
  /** The names of the voting members. */
  readonly nodes: readonly string[];
}

/** One member's local view of the cluster. */
export interface ClusterStatus {
  /** This member's name. */
  readonly self: string;
  /**
   * Whether this member is running, knows a leader and applies the cluster's log. It lags a failure
   * by a few seconds; to prove a quorum, call `get` with a `signal`.
   */
  readonly isHealthy: boolean;
  /** This member's Raft role. */
  readonly role: RaftRole;
  /** The leader's name, if known. */
  readonly leader: string | undefined;
  /** The index of the last applied log entry. No key on this member has a greater version. */
  readonly version: number;
  /**
   * Live leases: one per process that uses locks, and one per key with a TTL. 0 once the member has
   * stopped.
   */
  readonly leases: number;
  /** Disk usage of the store, without the Raft log. 0 once the member has stopped. */
  readonly storeBytes: number;
  /** Why this member stopped, or else its latest open operator alert. */
  readonly problem: string | undefined;
  /** What is wrong with the disks, links, clocks and event loops of the members that this one can reach. */
  readonly problems: readonly ClusterProblem[];
  /** The term, log indexes, membership and, on the leader, each follower's progress. */
  readonly raft: RaftStatus;
}

/** A condition in {@link ClusterStatus.problems}. It leaves the list when it ends. */
export interface ClusterProblem {
  /**
   * The category, for alerting:
   * - `'broken-link'`: two members reach each other only through others.
   * - `'clock-skew'`: a member's wall clock is more than 2 seconds from the others, or behind the
   *   journal's time, or no other member confirms it.
   * - `'stalling'`: a member's event loop keeps being blocked.
   * - `'mixed-settings'`: members differ in the settings on which lease reads rely.
   * - `'cut-off'`: this member has watches of keys, and has had no leader for 10 seconds.
   * - `'disk-full'`: a member has no space for more data.
   * - `'behind'`: a member has stopped applying the cluster's log.
   * - `'alert'`: any other alert of a member, such as a disk that does not respond.
   */
  readonly kind:
    | 'broken-link'
    | 'clock-skew'
    | 'stalling'
    | 'mixed-settings'
    | 'cut-off'
    | 'disk-full'
    | 'behind'
    | 'alert';
  /** The member that has the problem. The message of a broken link names both ends. */
  readonly node?: string | undefined;
  /** The cause, with the values involved. */
  readonly message: string;
  /** The operator's step that resolves it. */
  readonly remedy: string;
}

/**
 * A member or a client, as `openCluster` and `connectCluster` return it. Give an application's
 * parameter this type, and the application runs on both. For what only a member can do, such as
 * `status` and `add`, see {@link MemberHandle}.
 */
export interface ClusterHandle extends AsyncDisposable {
  /** This process's name, which others see as the `owner` of its locks. */
  readonly self: string;

  /**
   * Leader election: runs `work` in one process at a time. If that process dies or is partitioned,
   * the job fails over to another one. Call it in every candidate process.
   *
   * Resolves when `work` returns or the cluster is closed. Rejects if `work` throws. A process that
   * loses the leadership campaigns again.
   *
   * @example
   * ```ts
   * // Leadership ends when `work` returns, so a job on a timer holds it explicitly.
   * const schedule = (held: LockHandle) => {
   *   const timer = setInterval(job, 60_000);
   *   held.signal.addEventListener('abort', () => clearInterval(timer));
   * };
   * await cluster.lead('cron', schedule, { holdUntilAborted: true });
   * ```
   */
  lead(name: string, work: (held: LockHandle) => unknown, options?: LeadOptions): Promise<void>;
  /**
   * Runs `work` while holding the cluster-wide lock `name`, and resolves with its result. Callers
   * are served in FIFO order.
   *
   * A contended lock passes to the next waiter in one commit, and then counts twice towards the
   * limit of 10,000 locks and waiters. A waiter that dies delays those behind it until its lease expires.
   * One process queues up to 100 waiters per lock in the cluster; further ones join as these are
   * served.
   *
   * @throws {ClusterError} `CLUSTER_LOCK_LOST` if the lock was lost before `work` finished
   * @example
   * ```ts
   * await cluster.lock('charge/7', async (held) => {
   *   await cluster.put('charge/7', { state: 'paid' }, { fence: held });
   * });
   * ```
   */
  lock<T>(
    name: string,
    work: (held: LockHandle) => T | PromiseLike<T>,
    options?: WaitOptions,
  ): Promise<T>;
  /** Like `lock`, but does not run `work` if the lock is held or has waiters. */
  tryLock<T>(
    name: string,
    work: (held: LockHandle) => T | PromiseLike<T>,
    options?: WaitOptions,
  ): Promise<TryLockResult<T>>;
  /** Linearizable read of the holder of a lock, or of the leader that `lead` elected. */
  lockHolder(name: string, options?: WaitOptions): Promise<LockHolder | undefined>;

  /** Linearizable read of a value. */
  get(key: string, options?: CallOptions): Promise<unknown>;
  /** Linearizable read of a value and its version. */
  entry(key: string, options?: CallOptions): Promise<Entry | undefined>;
  /** A consistent snapshot of all keys that start with `prefix`, in key order. */
  entries(prefix: string, options?: CallOptions): Promise<readonly Entry[]>;
  /**
   * Resolves with the new version once the write is durable on a majority.
   * @param value a JSON value or a Uint8Array
   * @throws {ClusterError} `CLUSTER_CONFLICT`, `CLUSTER_LOCK_LOST`: nothing was written
   */
  put(key: string, value: unknown, options?: PutOptions): Promise<number>;
  /**
   * Deletes a key, and resolves once that is durable on a majority.
   *
   * @throws {ClusterError} `CLUSTER_CONFLICT`, `CLUSTER_LOCK_LOST`: nothing was written
   */
  delete(key: string, options?: WriteOptions): Promise<void>;
  /**
   * Applies all operations or none, and resolves with the version of the written keys.
   *
   * A batch has 1 to 1,000 operations, with up to 1,000,000 bytes of keys and values. They apply in
   * order, so the last write to a key wins, and they do not accept `ttlMs`.
   *
   * @throws {ClusterError} `CLUSTER_CONFLICT`, `CLUSTER_LOCK_LOST`: nothing was written
   * @example
   * ```ts
   * await cluster.batch([
   *   { type: 'check', key: 'frozen', if: 'absent' },
   *   { type: 'delete', key: 'todo/7', if: { version: todo.version } },
   *   { type: 'put', key: 'done/7', value: todo.value },
   * ]);
   * ```
   */
  batch(
    operations: readonly (BatchOperation | BatchWrite)[],
    options?: BatchOptions,
  ): Promise<number>;
  /**
   * Yields all keys that start with `prefix`, then every change. A slow consumer skips only values
   * that were overwritten meanwhile. Use `break` to stop. Memory: the watched key names. The loop
   * throws `CLUSTER_CLOSED` on `close()`, or the reason of an aborted `signal`.
   */
  watch(prefix: string, options?: WaitOptions): AsyncIterable<Change>;

  /**
   * A journal of `@ds/journal`, replicated on all members and closed with the cluster. An append of
   * up to 1,000,000 bytes resolves when it is durable on a majority, and a consumer on any member
   * or client misses no record.
   *
   * @example
   * ```ts
   * await cluster.journal.append([{ stream: 'order/17', records: [{ type: 'placed' }] }]);
   * ```
   */
  readonly journal: ClusterJournal;
  /**
   * The cluster as a `Kv` of `@ds/kv`, with the [guarantees of the Raft
   * adapter](../../../raft/docs/kv.md). Closed together with the cluster.
   *
   * - Its keys are separate from locks and from the keys of `get` and `put`, so its `fence` names
   *   keys of `kv`, not a `LockHandle`. Backups include its keys.
   * - Unlike the other calls, its calls time out: after 5 seconds on a member, and after at most 15
   *   on a client. They fail with `KvError`.
   */
  readonly kv: Kv;
  /**
   * Opens a store with a topology, engine and shards of its own, and creates it if there is a
   * `definition`. Resolves when the store accepts calls.
   *
   * `name` has up to 64 ASCII letters, digits, `_`, `-` or `.`. Any number of processes may create
   * a store concurrently. That needs a majority of the voters, and of its replicas; after 10
   * seconds, an alert says what is missing.
   *
   * @throws {ClusterError} `CLUSTER_STORE_NOT_FOUND`, `CLUSTER_STORE_CONFLICT`: nothing was changed
   * @example
   * ```ts
   * const bank = await cluster.store('bank', { topology: 'raft' }, { encoding: 'json' });
   * await bank.transaction((tx) => Promise.all([tx.put('ada', 70), tx.put('bob', 30)]));
   * ```
   */
  store<E extends Encoding = 'bytes'>(
    name: string,
    definition?: StoreDefinition,
    options?: OpenStoreOptions<E>,
  ): Promise<StoreHandle<ValueOf<E>, KeyOf<E>>>;
  /**
   * Opens a [typed store](../../docs/types.md) of JSON values.
   *
   * @example
   * ```ts
   * const orders = await cluster.store<Order>('orders', { topology: 'raft' }, { encoding: 'json' });
   * const users = await cluster.store('users', { topology: 'raft' }, { schema: User });
   * ```
   */
  store<V extends Accepted, Accepted = unknown>(
    name: string,
    definition: StoreDefinition | undefined,
    options: TypedStoreOptions<V, Accepted>,
  ): Promise<StoreHandle<V>>;

  /**
   * Releases this process's locks and resources; other members continue. Idempotent. It first closes
   * what `@ds/cluster/services` has opened; close other users of the cluster yourself. Without a quorum, it can take `leaseMs` longer.
   */
  close(): Promise<void>;
}

/**
 * A member: a {@link ClusterHandle} that can also administer the cluster, and open object stores.
 *
 * @advanced Name this type only in code that cannot run on a client.
 */
export interface MemberHandle extends ClusterHandle {
  /**
   * The transport between members, for use by other packages. Closed together with the cluster,
   * unless it was passed to `openCluster`. `transport.channel(name, decode)` carries your own
   * messages.
   */
  readonly transport: Transport;
  /** The voting members, according to this member's log. */
  members(): Members;
  /** Answers from local state, also without a quorum and after `close`. */
  status(): ClusterStatus;
  /**
   * Streams a [backup](../../docs/backup.md) of everything: the stores, the objects, the keys and the
   * journal. It includes every write that completed before the iteration began. Needs a quorum.
   * `backupStores` is the same call with more options.
   */
  backup(options?: WaitOptions): AsyncIterable<Uint8Array>;
  /**
   * Maps keys to owning members, for state partitioned over `transport`: `ring()?.ownerOf(key)`.
   * Undefined while this member cannot confirm the ring, as in a partition or just after the first
   * call. The ring is at most one second stale, and is the same on every member that returns one. A
   * member that has been silent for 3 seconds owns no keys until it returns. Pass the ring as a `view`:
   * a change then interrupts only the keys that move.
   *
   * @example
   * ```ts
   * // A partitioned cache, from @ds/cache/cluster
   * new ClusterCache({ maxEntries, transport: cluster.transport, view: () => cluster.ring() });
   * // One rate limit for all members, from @ds/ratelimit/distributed
   * const view = () => cluster.ring();
   * new DistributedLimiter({ name, limit, per, leaseMs: 2_000, transport: cluster.transport, view });
   * ```
   */
  ring(): HashRing | undefined;
  /** The administration of the stores that `store` opens. */
  readonly stores: StoresHandle;
  /**
   * Opens or creates an object store for large values, replicated over the members and their zones.
   * It is closed together with the cluster; its own `close` does nothing.
   *
   * `name` has 1 to 48 lower-case letters, digits, `_` and `-`. The first call creates the store on
   * all members.
   *
   * @throws {ClusterError} `CLUSTER_STORE_CONFLICT` if it exists with another number of replicas
   */
  objects(name: string, options?: ObjectsOptions): Promise<ReplicatedObjects>;
  /** Adds a member, or changes whether it votes. The stores then spread over it. */
  add(node: string, options?: AddMemberOptions): Promise<void>;
  /**
   * Removes a member. If it is up, its replicas of stores move first; otherwise afterwards.
   *
   * @throws {ClusterError} `CLUSTER_UNSAFE_CHANGE` if a shard or an object would lose its only replica
   */
  remove(node: string, options?: WaitOptions): Promise<void>;
}
