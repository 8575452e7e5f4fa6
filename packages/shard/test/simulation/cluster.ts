/** Routers on simulated nodes, with shards, a map and the store of a global index behind links. */
import type { Kv } from '@ds/kv';
import type { World } from '@ds/sim';
import { Refusal } from '../../src/errors.ts';
import { openSharded, type ShardedKv, type ShardedOptions } from '../../src/index.ts';
import { Network } from './link.ts';
import { Store } from './store.ts';

export const NAME = 'simulated';
export const TIMEOUT_MS = 450;
export const INITIAL_SHARDS: readonly string[] = ['s1', 's2'];
const WITHIN_MS = 30_000;

export interface Configuration extends Partial<ShardedOptions> {
  /** The store that holds the map, which may be a shard. @default 'map' */
  readonly mapIn?: string;
  readonly hasIndexes?: boolean;
}

/** Both indexes have the first byte of the value as their key. */
export const colorOf = (value: Uint8Array): string => String.fromCharCode(value[0]!);

export class Cluster {
  readonly world: World;
  readonly network: Network;
  readonly routers: readonly string[] = ['r1', 'r2', 'r3'];
  readonly stores: Map<string, Store> = new Map();
  readonly configuration: Configuration;
  /** Called after each write to any store. */
  onWrite: (store: Store, writes: Parameters<Store['onWrite']>[0]) => void = () => {};
  #failure: unknown;

  constructor(world: World, configuration: Configuration) {
    this.world = world;
    this.network = new Network(world);
    this.configuration = configuration;
    const { mapIn = 'map', hasIndexes, ...options } = configuration;
    world.always('no unexpected error', () => {
      if (this.#failure !== undefined) throw this.#failure;
      return undefined;
    });
    for (const id of this.routers) {
      world.addNode(id, async (environment) => {
        const { clock, random } = environment;
        const link = (store: string): Kv => this.network.connect(environment, this.store(store));
        const keys = (value: Uint8Array) => [colorOf(value)];
        for (;;) {
          const shards = Object.fromEntries(INITIAL_SHARDS.map((shard) => [shard, link(shard)]));
          try {
            return await openSharded({
              name: NAME,
              clock,
              random,
              timeoutMs: TIMEOUT_MS,
              shards,
              watermarkIntervalMs: 100,
              ...options,
              map: shards[mapIn] ?? link(mapIn),
              connect: async (shard) => link(shard),
              ...(hasIndexes && {
                indexes: {
                  local: { keys },
                  global: { keys, scope: 'global', store: link('index') },
                },
              }),
            });
          } catch (error) {
            if (!isTransient(error)) throw error;
          }
        }
      });
    }
  }

  get isPartitioned(): boolean {
    return this.configuration.partitionKey !== undefined;
  }

  /** The store `id`, which is created empty on first use. */
  store(id: string): Store {
    let store = this.stores.get(id);
    if (!store) {
      const created = new Store(id, this.world.fork('replicas'));
      created.onWrite = (writes) => this.onWrite(created, writes);
      store = created;
      this.stores.set(id, store);
    }
    return store;
  }

  router(id: string): ShardedKv {
    return this.world.node<ShardedKv>(id).handle;
  }

  isRunning(id: string): boolean {
    return this.world.node(id).state === 'running';
  }

  /** Ends the run with `error` after the current event. */
  fail(error: unknown): void {
    this.#failure ??= error;
  }

  started(): Promise<void> {
    const down = () => this.routers.filter((id) => !this.isRunning(id));
    return this.until(
      () => down().length === 0,
      () => `${down()} did not open`,
    );
  }

  async until(holds: () => boolean, failure: () => string): Promise<void> {
    if (await this.world.reaches(holds, { withinMs: WITHIN_MS })) return;
    throw this.world.violated('progress after healing', failure());
  }

  /** Runs the world until `promise` settles. */
  async run<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const settle = () => (isSettled = true);
    promise.then(settle, settle);
    await this.until(
      () => isSettled,
      () => 'a call did not settle',
    );
    return promise;
  }

  async close(): Promise<void> {
    this.#failure = undefined;
    for (const id of this.routers) this.world.crash(id);
    await this.world.close();
  }
}

export function isTransient(error: unknown): boolean {
  const isFalseAlarm = error instanceof Refusal;
  return ['KV_UNAVAILABLE', 'KV_UNCERTAIN'].includes(Object(error).code) && !isFalseAlarm;
}
