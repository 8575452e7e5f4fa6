/** One simulated store for a directed test, which injects any faults itself. */
import type { World } from '@ds/sim';
import type { ValueOf } from '@ds/txn';
import type { RaftStoreHandle } from '../../src/index.ts';
import type { RaftStore } from '../../src/raft-store.ts';
import { elapse, type StoreChanges, type StoreOptions } from '../simulation/deployment.ts';
import { SimulatedStores, type SimulatedStoresOptions } from '../simulation/simulated-stores.ts';

export interface StartOptions extends SimulatedStoresOptions {
  /** The process of `store` and `inner`: the client `x`, or a member. @default 'x' */
  readonly node?: string;
}

export interface StartedStore extends AsyncDisposable {
  readonly stores: SimulatedStores;
  readonly world: World;
  readonly store: RaftStoreHandle<ValueOf<'json'>>;
  /** The coordinator behind `store`. */
  readonly inner: RaftStore;
  /** A handle in another process. */
  open(node: string): Promise<RaftStoreHandle<ValueOf<'json'>>>;
  alter(changes: StoreChanges): Promise<void>;
  /** Advances the time until `work` settles. */
  run<T>(work: Promise<T> | (() => Promise<T>)): Promise<T>;
  elapse(ms: number): Promise<void>;
}

export async function startStore(
  definition: StoreOptions,
  { node = 'x', ...options }: StartOptions = {},
): Promise<StartedStore> {
  const stores = new SimulatedStores(options);
  await stores.run(stores.create('s', definition));
  const open = (id: string) => stores.open<ValueOf<'json'>>(id, 's');
  return {
    stores,
    world: stores.world,
    store: await open(node),
    inner: stores.storeOn(node, 's'),
    open,
    alter: (changes) => stores.alter('s', changes),
    run: (work) => stores.run(typeof work === 'function' ? work() : work),
    elapse: (ms) => elapse(stores.world, ms),
    [Symbol.asyncDispose]: () => stores[Symbol.asyncDispose](),
  };
}
