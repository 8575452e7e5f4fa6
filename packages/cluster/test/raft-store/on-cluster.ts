/** Runs the scenarios of `@ds/raft-store` on a whole cluster, with its control plane and its backups. */
import type { World, WorldOptions } from '@ds/sim';
// @boundaries-ignore the scenarios are those of the store
import { type BankRun, runBank } from '../../../raft-store/test/simulation/bank-scenario.ts';
// @boundaries-ignore the scenarios are those of the store
import * as deployment from '../../../raft-store/test/simulation/deployment.ts';
// @boundaries-ignore the scenarios are those of the store
import { type ModelRun, runModel } from '../../../raft-store/test/simulation/model-scenario.ts';
import { backupStores, restoreStores } from '../../src/admin.ts';
import type { ClusterHandle, MemberHandle, StoreDefinition } from '../../src/index.ts';
import { collect } from '../backup/contents.ts';
import { SimulatedCluster } from '../stores/simulated-cluster.ts';

export function runModelOnCluster(seed: number): Promise<ModelRun> {
  const size = { callers: 4, rounds: 1, callsPerRound: 200 };
  return runModel((world) => new ClusterDeployment(world), size, seed);
}

export function runBankOnCluster(seed: number): Promise<BankRun> {
  return runBank((world) => new ClusterDeployment(world), seed);
}

class ClusterDeployment implements deployment.Deployment {
  readonly world: World;
  readonly #cluster: SimulatedCluster;
  readonly #random: () => number;
  #operator = 'a';

  constructor(world: WorldOptions) {
    this.#cluster = new SimulatedCluster({ world });
    this.world = this.#cluster.world;
    this.#random = this.world.fork('replicas');
  }

  run<T>(work: Promise<T>): Promise<T> {
    return this.#cluster.run(work);
  }

  async addOperator(): Promise<void> {
    this.#cluster.start('d');
    await this.#member('d');
    await (await this.#member()).add('d', { voter: false });
    this.#operator = 'd';
  }

  async create(name: string, options: deployment.StoreOptions): Promise<void> {
    await (await this.#member()).store(name, definitionOf(options));
  }

  async open(node: string, name: string): Promise<never> {
    const handle: ClusterHandle = this.world.nodes.some(({ id }) => id === node)
      ? await this.#member(node)
      : await this.#cluster.startClient(node, (ms) => deployment.elapse(this.world, ms));
    return (await handle.store(name, undefined, { encoding: 'json' })) as never;
  }

  /** Beside the spare member `d`, some alterations also change the number of replicas. */
  async alter(name: string, changes: deployment.StoreChanges): Promise<void> {
    const hashes = changes.shards !== undefined && { splitAt: null };
    const shrinks = this.#operator === 'd' && this.#random() < 0.2 && { replicas: 2 };
    const { stores } = await this.#member();
    await stores.alter(name, { ...hashes, ...shrinks, ...changes }).catch((error) => {
      throw isRefusal(error) ? new deployment.AlterationRefused(error.message) : error;
    });
  }

  async cancelAlteration(name: string): Promise<void> {
    await (await this.#member()).stores.cancelAlteration(name).catch((error) => {
      if (!isRefusal(error)) throw error;
    });
  }

  async checkIndexes(name: string): ReturnType<deployment.Deployment['checkIndexes']> {
    return (await this.#member()).stores.checkIndexes(name);
  }

  async backUp(name: string): Promise<deployment.Restore> {
    const member = await this.#member();
    const backup = await collect(backupStores(member, { stores: [name] }));
    return async (copy, options) => {
      const definitions = { [name]: definitionOf({ shards: 1, ...options }) };
      await restoreStores(member, { read: () => backup, rename: { [name]: copy }, definitions });
    };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#cluster[Symbol.asyncDispose]();
  }

  async #member(id: string = this.#operator): Promise<MemberHandle> {
    const node = this.world.node<MemberHandle>(id);
    while (node.state !== 'running') await deployment.elapse(this.world, 10);
    return node.handle;
  }
}

function definitionOf(options: deployment.StoreOptions): StoreDefinition {
  return { topology: 'raft', ...options };
}

function isRefusal(error: { code?: string }): boolean {
  return error.code === 'CLUSTER_UNSAFE_CHANGE';
}
