/** A program that reads the options that it passes on, and replaces what an opener returned. */
import type { BrokerOptions } from '@ds/broker';
import type { WriteBehindOptions } from '@ds/cache/write-behind';
import type { Rooms, RoomsOptions } from '@ds/crdt/rooms';
import type { EventStoreOptions } from '@ds/eventstore';
import { type JournalOptions, openJournal } from '@ds/journal';
import type { OpenKvOptions } from '@ds/kv';
import {
  type KvStateMachineOptions,
  openRaftMember,
  type RaftMember,
  type RaftMemberOptions,
  type RaftNodeOptions,
  type RawStateOptions,
} from '@ds/raft';
import { type MemoryGroup, openMemoryGroup } from '@ds/raft/memory';
import type { RingOptions } from '@ds/raft/ring';
import type { SagasOptions } from '@ds/saga';
import type { KeyValueStore, TypedStore } from '@ds/storage';
import { type BtreeStore, openBtree, type TypedBtree } from '@ds/storage-btree';
import type { StoreSource } from '@ds/storage-level';
import { type LsmStore, openLsm, openLsmStore } from '@ds/storage-lsm';
import type { JobOptions } from '@ds/streams';
import type { CollectOptions } from '@ds/streams/batch';
import type { LocalOptions } from '@ds/txn';

export async function openSynced(options: JournalOptions) {
  await options.store.sync();
  return await openJournal(options);
}

type WithStore =
  | BrokerOptions
  | EventStoreOptions
  | JobOptions
  | KvStateMachineOptions
  | LocalOptions
  | OpenKvOptions
  | SagasOptions;
export const storeOf = (options: WithStore): KeyValueStore | undefined => options.store;
export const scratchOf = (options: CollectOptions): KeyValueStore | undefined => options.scratch;
export const openerOf = (options: RawStateOptions): ((at: never) => Promise<KeyValueStore>) =>
  options.openStore;
export const sourceOf = async (source: StoreSource): Promise<KeyValueStore> =>
  typeof source === 'function' ? await source() : source;
export const writerOf = (
  options:
    | RoomsOptions
    | ConstructorParameters<typeof Rooms>[0]
    | WriteBehindOptions<string, number>,
) => options.store?.write;
export const admits = (options: RaftNodeOptions | RingOptions): boolean =>
  options.mayJoin?.('a') ?? true;

type Count = { n: number };
const counter = { initial: { n: 0 }, apply: (state: Count, by: number) => (state.n += by) };
declare const base: RaftMemberOptions;
declare const mock: RaftMember<number, number, void, Count>;
declare const mockGroup: MemoryGroup<typeof mock>;
declare const storeMock: RaftMember<string, void, string, number>;
declare const lsm: TypedStore<number, string, LsmStore>;
declare const btree: TypedBtree<number, string>;

export async function replaceOpened(): Promise<BtreeStore> {
  [await openRaftMember({ ...base, ...counter })].push(mock);
  [await openMemoryGroup(counter)].push(mockGroup);
  const onStore = await openRaftMember({
    ...base,
    openStore: openLsmStore,
    apply: (store, key: string) => store.put(key, 1),
    query: (store, key: string) => Number(store.get(key)),
  });
  [onStore].push(storeMock);
  [await openLsm<number, string>('lsm')].push(lsm);
  const trees = [await openBtree<number, string>('btree')];
  trees.push(btree);
  return trees[0]!.store;
}
