/** A simulated cluster with the timeouts and the peer monitor of `openCluster`. */
import type { WorldOptions } from '@ds/sim';
import { RemoteClient } from '../../src/api/client/remote-client.ts';
import type { OpenMemberOptions } from '../../src/api/embedded/open-member.ts';
import type { ClusterHandle, MemberHandle } from '../../src/index.ts';
import { followMembers } from '../../src/member/membership/member-discovery.ts';
import * as sharedStateModule from '../../src/services/shared-state.ts';
import * as storesModule from '../../src/stores/client/client-stores.ts';
import { apart } from '../simulated-member.ts';
import { SimulatedCluster } from '../stores/simulated-cluster.ts';

export const FIVE: readonly string[] = ['a', 'b', 'c', 'd', 'e'];
export const THREE: readonly string[] = FIVE.slice(0, 3);

export function exactly(ms: number): Record<'minMs' | 'meanMs' | 'maxMs', number> {
  return { minMs: ms, meanMs: ms, maxMs: ms };
}

export class Network extends SimulatedCluster {
  readonly members: readonly string[];
  readonly #clients: ClusterHandle[] = [];

  constructor(
    members: readonly string[],
    options: (self: string) => Partial<OpenMemberOptions> = () => ({}),
    world: Partial<WorldOptions> = {},
  ) {
    super({
      members,
      // The WebSocket transport gives up a silent peer after 3 s.
      world: { ...world, network: { detect: exactly(3_000), ...world.network } },
      options: (self) => ({
        monitorsPeers: true,
        leaseMs: 5_000,
        raft: {},
        sharedStateModule,
        ...options(self),
      }),
    });
    this.members = members;
  }

  /** Resolves when every member knows the leader. */
  async started(): Promise<void> {
    for (const id of this.members) await this.member(id);
    await this.until(() => this.members.every((id) => this.at(id).status().isHealthy));
  }

  at(id: string): MemberHandle {
    return this.world.node<MemberHandle>(id).handle;
  }

  /** A client that follows the leader, as one from `connectCluster` does. */
  client(id: string, zone?: string): Promise<ClusterHandle> {
    this.world.addNode(id, ({ clock, random, transport: shared }) => {
      const transport = apart(shared);
      const onProblem = (problem: string): void => void this.alerts.push(`${id}: ${problem}`);
      const parts = { transport, clock, random, zone, storesModule, onProblem };
      const client = new RemoteClient({ ...parts, servers: this.members });
      const onLeader = (leader: string): void => client.setLeader(leader);
      followMembers({
        transport,
        given: new Map(),
        urlOf: () => undefined,
        onChange() {},
        onLeader,
      });
      this.#clients.push(client);
      return client;
    });
    return this.member(id);
  }

  /** The members that lead the cluster's own group, and each shard. */
  leaders(): { cluster: string | undefined; shards: string[] } {
    const replicas = this.members.flatMap((id) => this.at(id).stores.localStatus());
    return {
      cluster: this.members.find((id) => this.at(id).status().role === 'leader'),
      shards: replicas.filter(({ role }) => role === 'leader').map(({ member }) => member),
    };
  }

  cut(one: string, other: string): void {
    this.world.block(one, other);
    this.world.block(other, one);
  }

  /** The virtual time that `call` takes. */
  async time(call: () => Promise<unknown>): Promise<number> {
    const startMs = this.world.now;
    return this.run(call().then(() => this.world.now - startMs));
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    await super[Symbol.asyncDispose]();
    // Their nodes have crashed, so they only drop their listeners.
    void Promise.allSettled(this.#clients.map((client) => client.close()));
  }
}
