/**
 * The operations of the administration protocol (docs/cli.md), as they run on a member. Arguments
 * and results are JSON, with keys and values in base64.
 */
import type { Clock } from '@ds/clock';
import {
  arrayOf,
  checkOptions,
  type Fields,
  flag,
  fromBase64,
  integer,
  name,
  object,
  required,
  toBase64,
  validator,
} from '@ds/internal';
import { type Entry, scan } from '@ds/kv';
import { MemberObjectsTarget, type ObjectStorePlan } from '../backup/objects-target.ts';
import { MemberRestoreTarget, type StorePlan } from '../backup/restore-target.ts';
import type { Cluster } from '../cluster.ts';
import { ClusterError } from '../errors.ts';
import type { MoveOptions, StoreDefinition, StoreInfo } from '../stores/store.ts';
import { type ClusterReport, reportOf } from './health.ts';

export interface Call {
  readonly cluster: Cluster;
  readonly clock: Clock;
  /** Aborts when the caller disconnects. */
  readonly signal: AbortSignal;
  /** Sends progress or one item of a listing, and resolves when the connection can take more. */
  emit(item: unknown): Promise<void>;
}

export interface WireEntry {
  readonly key: string;
  /** Null for a delete among lost writes. */
  readonly value: string | null;
  readonly version?: string;
  readonly siblings?: readonly string[];
  /** Among lost writes: the transaction that staged the value. */
  readonly transaction?: string;
}

export type Operation<Arguments = never, Result = unknown> = (
  given: Arguments,
  call: Call,
) => Promise<Result>;

const base64 = validator<string>(
  'base64 text',
  (value) => typeof value === 'string' && /^[A-Za-z0-9+/]*={0,2}$/.test(value),
);
const STORE = { store: required(name) };
const MEMBER = { member: required(name) };
const OBJECT_PLANS = {
  digest: required(name),
  stores: required(arrayOf(object<ObjectStorePlan>('a plan'))),
};
const KEY = { ...STORE, key: required(base64) };

type OfStore = { store: string };
type OfMember = { member: string };
type OfShard = OfStore & OfMember & { shard?: number | undefined };
type ObjectPlans = { digest: string; stores: readonly ObjectStorePlan[] };
type OfKey = OfStore & { key: string };

function operation<Arguments, Result>(
  fields: NoInfer<Fields<Arguments>>,
  run: Operation<Arguments, Result>,
): Operation<Arguments, Result> {
  return async (given, call) => run(checkOptions('the request', given, fields), call);
}

export interface Operations {
  status: Operation<object, ClusterReport>;
  'add-member': Operation<OfMember & { voter?: boolean | undefined }, void>;
  'remove-member': Operation<OfMember & { wait: boolean }, void>;
  drain: Operation<OfMember, void>;
  undrain: Operation<OfMember, void>;
  list: Operation<object, readonly StoreInfo[]>;
  create: Operation<OfStore & { definition: StoreDefinition }, StoreDefinition>;
  drop: Operation<OfStore, void>;
  promote: Operation<OfShard & { force?: boolean | undefined }, void>;
  repair: Operation<OfStore & { acceptDataLoss?: boolean | undefined }, void>;
  rebuild: Operation<OfShard, void>;
  /** Emits entries. */
  'lost-writes': Operation<OfStore, void>;
  'clear-lost-writes': Operation<OfStore, void>;
  get: Operation<OfKey, WireEntry | null>;
  put: Operation<OfKey & { value: string }, string>;
  delete: Operation<OfKey, void>;
  /** Emits entries. */
  scan: Operation<OfStore & { prefix: string; limit?: number | undefined }, void>;
  'begin-restore': Operation<{ digest: string; stores: readonly StorePlan[] }, void>;
  'finish-restore': Operation<OfStore & { records: number }, void>;
  'check-objects-restore': Operation<ObjectPlans, void>;
  'begin-objects-restore': Operation<ObjectPlans, number[]>;
  'finish-objects-restore': Operation<OfStore, void>;
}

export const OPERATIONS: Operations = {
  status: operation({}, (_: object, { cluster, clock, signal }) =>
    reportOf(cluster, clock, signal),
  ),

  'add-member': operation(
    { ...MEMBER, voter: flag },
    async ({ member, voter }: OfMember & { voter?: boolean | undefined }, call) => {
      await call.cluster.add(member, { voter, signal: call.signal });
      await call.cluster.stores.settle(moving(call));
    },
  ),
  'remove-member': operation(
    { ...MEMBER, wait: required(flag) },
    async ({ member, wait }: OfMember & { wait: boolean }, call) => {
      const { cluster, signal } = call;
      if (member === cluster.self) {
        const message = `'${member}' cannot report on its own removal; pass another member's endpoint`;
        throw new ClusterError('CLUSTER_NOT_CONNECTED', message);
      }
      await cluster.remove(member, { signal });
      if (wait) await cluster.stores.settle(moving(call));
    },
  ),
  drain: operation(MEMBER, ({ member }: OfMember, call) =>
    call.cluster.stores.drain(member, moving(call)),
  ),
  undrain: operation(MEMBER, async ({ member }: OfMember, call) => {
    await call.cluster.stores.undrain(member, { signal: call.signal });
    await call.cluster.stores.settle(moving(call));
  }),

  list: operation({}, (_: object, { cluster, signal }) => cluster.stores.list({ signal })),
  create: operation(
    { ...STORE, definition: required(object<StoreDefinition>('a store definition')) },
    async (
      { store, definition }: OfStore & { definition: StoreDefinition },
      { cluster, signal },
    ) => {
      await using created = await cluster.store(store, definition, { signal });
      return created.definition;
    },
  ),
  drop: operation(STORE, ({ store }: OfStore, { cluster, signal }) =>
    cluster.stores.drop(store, { signal }),
  ),
  promote: operation(
    { ...STORE, ...MEMBER, shard: integer(0), force: flag },
    (
      { store, member, ...options }: OfShard & { force?: boolean | undefined },
      { cluster, signal },
    ) => cluster.stores.promote(store, member, { ...options, signal }),
  ),
  repair: operation(
    { ...STORE, acceptDataLoss: flag },
    (
      { store, ...options }: OfStore & { acceptDataLoss?: boolean | undefined },
      { cluster, signal },
    ) => cluster.stores.repair(store, { ...options, signal }),
  ),
  rebuild: operation(
    { ...STORE, ...MEMBER, shard: integer(0) },
    ({ store, member, shard }: OfShard, { cluster, signal }) =>
      cluster.stores.rebuild(store, member, { shard, signal }),
  ),
  'lost-writes': operation(STORE, async ({ store }: OfStore, { cluster, signal, emit }) => {
    for await (const { key, value, transaction } of cluster.stores.lostWrites(store, { signal })) {
      await emit({ key: toBase64(key), value: value ? toBase64(value) : null, transaction });
    }
  }),
  'clear-lost-writes': operation(STORE, ({ store }: OfStore, { cluster }) =>
    cluster.stores.clearLostWrites(store),
  ),

  get: operation(KEY, async ({ store, key }: OfKey, { cluster, signal }) => {
    await using handle = await cluster.store(store, undefined, { signal });
    const entry = await handle.get(fromBase64(key), { signal });
    return entry ? wireEntry(entry) : null;
  }),
  put: operation(
    { ...KEY, value: required(base64) },
    async ({ store, key, value }: OfKey & { value: string }, { cluster, signal }) => {
      await using handle = await cluster.store(store, undefined, { signal });
      return await handle.put(fromBase64(key), fromBase64(value), { signal });
    },
  ),
  delete: operation(KEY, async ({ store, key }: OfKey, { cluster, signal }) => {
    await using handle = await cluster.store(store, undefined, { signal });
    await handle.delete(fromBase64(key), { signal });
  }),
  scan: operation(
    { ...STORE, prefix: required(base64), limit: integer(1) },
    async (given: OfStore & { prefix: string; limit?: number | undefined }, call) => {
      const { cluster, signal, emit } = call;
      await using handle = await cluster.store(given.store, undefined, { signal });
      const bounds = { prefix: fromBase64(given.prefix), limit: given.limit };
      for await (const entry of scan(handle, bounds, { signal })) await emit(wireEntry(entry));
    },
  ),

  'begin-restore': operation(
    { digest: required(name), stores: required(arrayOf(object<StorePlan>('a plan'))) },
    ({ digest, stores }: { digest: string; stores: readonly StorePlan[] }, { cluster, signal }) =>
      new MemberRestoreTarget(cluster, signal).begin(digest, stores),
  ),
  'finish-restore': operation(
    { ...STORE, records: required(integer(0)) },
    ({ store, records }: OfStore & { records: number }, { cluster, signal }) =>
      new MemberRestoreTarget(cluster, signal).finish(store, records),
  ),
  'check-objects-restore': operation(OBJECT_PLANS, ({ digest, stores }: ObjectPlans, call) =>
    new MemberObjectsTarget(call.cluster, call.signal).check(digest, stores),
  ),
  'begin-objects-restore': operation(OBJECT_PLANS, ({ digest, stores }: ObjectPlans, call) =>
    new MemberObjectsTarget(call.cluster, call.signal).begin(digest, stores),
  ),
  'finish-objects-restore': operation(STORE, ({ store }: OfStore, { cluster, signal }) =>
    new MemberObjectsTarget(cluster, signal).finish(store),
  ),
};

function moving({ signal, emit }: Call): MoveOptions {
  // A closed connection aborts the operation through `signal`.
  return { signal, onProgress: (progress) => void Promise.allSettled([emit(progress)]) };
}

function wireEntry({ key, value, version, siblings }: Entry): WireEntry {
  const all = siblings && { siblings: siblings.map(toBase64) };
  return { key: toBase64(key), value: toBase64(value), version, ...all };
}
