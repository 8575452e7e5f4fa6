/** A simulated cluster that hosts stores. */
import { type NodeEnvironment, World, type WorldOptions } from '@ds/sim';
import type { OpenMemberOptions } from '../../src/api/embedded/open-member.ts';
import type { ClusterHandle, MemberHandle } from '../../src/index.ts';
import * as clientModule from '../../src/stores/client/client-stores.ts';
import * as hostModule from '../../src/stores/host/host.ts';
import { connectSimulated, endWorld, MEMBERS, openSimulated } from '../simulated-member.ts';

const WITHIN_MS = 180_000;

export interface SimulatedClusterOptions {
  readonly members?: readonly string[];
  readonly world?: Partial<WorldOptions>;
  /** Overrides for each member. */
  readonly options?: (self: string) => Partial<OpenMemberOptions>;
}

export class SimulatedCluster {
  readonly world: World;
  /** The alerts of all members. */
  readonly alerts: string[] = [];
  readonly #given: SimulatedClusterOptions;

  constructor(given: SimulatedClusterOptions = {}) {
    this.world = new World({ seed: 1, ...given.world });
    this.#given = given;
    for (const id of given.members ?? MEMBERS) this.start(id);
  }

  /** The factory of a node, for `world.restart`. */
  opener(
    more: Partial<OpenMemberOptions> = {},
  ): (environment: NodeEnvironment) => Promise<MemberHandle> {
    const { members = MEMBERS, options } = this.#given;
    return (environment) =>
      openSimulated(environment, {
        members: members.includes(environment.self) ? members : [],
        storesModule: hostModule,
        leaseMs: 2_000,
        onProblem: (problem) => {
          // A crash rejects the node's pending calls, but a dead process could not report them.
          if (this.world.node(environment.self).state === 'crashed') return;
          this.alerts.push(`${environment.self}: ${problem}`);
        },
        ...options?.(environment.self),
        ...more,
      });
  }

  start(id: string, more?: Partial<OpenMemberOptions>): void {
    this.world.addNode(id, this.opener(more));
  }

  async member(id: string): Promise<MemberHandle> {
    const node = this.world.node<MemberHandle>(id);
    await this.until(() => node.state === 'running');
    return node.handle;
  }

  async connect(
    id: string,
    servers: readonly string[] = this.#given.members ?? MEMBERS,
  ): Promise<ClusterHandle> {
    this.#addClient(id, servers);
    return this.member(id);
  }

  /** Like `connect`, for code that runs while another call advances the time. */
  async startClient(id: string, elapse: (ms: number) => Promise<void>): Promise<ClusterHandle> {
    this.#addClient(id, this.#given.members ?? MEMBERS);
    const node = this.world.node<ClusterHandle>(id);
    while (node.state !== 'running') await elapse(1);
    return node.handle;
  }

  #addClient(id: string, servers: readonly string[]): void {
    this.world.addNode(id, (environment) =>
      connectSimulated(environment, undefined, { servers, storesModule: clientModule }),
    );
  }

  async until(holds: () => boolean): Promise<void> {
    if (!holds()) await this.world.runUntil(holds, { withinMs: WITHIN_MS });
  }

  /** Advances time until `work` settles. */
  async run<T>(work: Promise<T>): Promise<T> {
    let isSettled = false;
    void Promise.allSettled([work]).then(() => (isSettled = true));
    if (await this.world.reaches(() => isSettled, { withinMs: WITHIN_MS })) return work;
    throw this.world.stalled(`a call did not finish; ${this.describe()}`);
  }

  /** Starts a member and adds it through `via`. */
  async add(id: string, via: MemberHandle, voter = true): Promise<MemberHandle> {
    this.start(id);
    const member = await this.member(id);
    await this.run(via.add(id, { voter }));
    return member;
  }

  describe(): string {
    const running = this.world.nodes.filter(({ state }) => state === 'running');
    const replicas = running.flatMap(
      ({ handle }) => (handle as MemberHandle).stores?.localStatus() ?? [],
    );
    const lines = replicas.map(({ store, shard, member, role, isServing, error, problems }) =>
      [store, shard, member, role, isServing, error, ...problems.map(({ kind }) => kind)].join(' '),
    );
    return [...lines, ...this.alerts.slice(-5)].join('\n');
  }

  [Symbol.asyncDispose](): Promise<void> {
    return endWorld(this.world);
  }
}

/** The files of the store 's' on a member. */
export function replicaFiles({ world }: SimulatedCluster, id: string): string[] {
  const fileSystem = world.node(id).disk.fileSystem();
  const filesIn = (path: string): string[] => {
    try {
      return fileSystem.list(path).flatMap((name) => filesIn(`${path}/${name}`));
    } catch (error) {
      if ((error as { code?: unknown }).code !== 'STORAGE_NOT_A_DIRECTORY') throw error;
      return [path];
    }
  };
  return filesIn('data/stores').filter((path) => path.includes('/s.'));
}

/** Stops a member, and deletes those files. */
export function wipeReplicas(cluster: SimulatedCluster, id: string): void {
  cluster.world.crash(id, { disk: 'process' });
  const fileSystem = cluster.world.node(id).disk.fileSystem();
  for (const path of replicaFiles(cluster, id)) fileSystem.remove(path);
}
