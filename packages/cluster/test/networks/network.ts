/** A simulated cluster with the timeouts and the peer monitor of `openCluster`. */
import type { Clock } from '@ds/clock';
import type { NodeEnvironment, WorldOptions } from '@ds/sim';
import type { PeerEvent, Transport } from '@ds/transport';
import { Listeners, measurePlain } from '@ds/transport/internal';
import { RemoteClient } from '../../src/api/client/remote-client.ts';
import type { OpenMemberOptions } from '../../src/api/embedded/open-member.ts';
import type { ClusterHandle, MemberHandle } from '../../src/index.ts';
import { followMembers } from '../../src/member/membership/member-discovery.ts';
import * as sharedStateModule from '../../src/services/leader-call-server.ts';
import * as storesModule from '../../src/stores/client/client-stores.ts';
import { apart } from '../simulated-member.ts';
import { SimulatedCluster } from '../stores/simulated-cluster.ts';

export const FIVE: readonly string[] = ['a', 'b', 'c', 'd', 'e'];
export const THREE: readonly string[] = FIVE.slice(0, 3);

/** The WebSocket transport gives up a silent member after 3 s, and a client's gives up after 15 s. */
const MEMBER_DETECTS_MS = 3_000;
const CLIENT_DETECTS_MS = 15_000;
const MTU_BYTES = 1_400;

export function exactly(ms: number): Record<'minMs' | 'meanMs' | 'maxMs', number> {
  return { minMs: ms, meanMs: ms, maxMs: ms };
}

export class Network extends SimulatedCluster {
  readonly members: readonly string[];
  /** How often the narrow link has stalled. */
  stalls = 0;
  readonly #clients: ClusterHandle[] = [];
  #narrow: { readonly ends: readonly string[]; isStalled: boolean } | undefined;

  constructor(
    members: readonly string[],
    options: (self: string) => Partial<OpenMemberOptions> = () => ({}),
    world: Partial<WorldOptions> = {},
  ) {
    super({
      members,
      world: { ...world, network: { detect: exactly(MEMBER_DETECTS_MS), ...world.network } },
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

  override opener(
    more?: Partial<OpenMemberOptions>,
  ): (node: NodeEnvironment) => Promise<MemberHandle> {
    const open = super.opener(more);
    // The constructor of the base class calls this, before the fields of this one exist.
    const onSend = (from: string, to: string, message: unknown): void => {
      if (#narrow in this) this.#stallIfTooLarge(from, to, message);
    };
    return (node) => open({ ...node, transport: observed(node.transport, onSend) });
  }

  /**
   * From now on the link between two members drops large packets, as with a wrong MTU. A connection
   * then opens and carries pings, stalls at its first large message, and is given up.
   */
  narrow(one: string, other: string): void {
    this.#narrow = { ends: [one, other], isStalled: false };
  }

  #stallIfTooLarge(from: string, to: string, message: unknown): void {
    const link = this.#narrow;
    if (link === undefined || link.isStalled) return;
    const isOnLink = from !== to && link.ends.includes(from) && link.ends.includes(to);
    if (!isOnLink || measurePlain(message) <= MTU_BYTES) return;
    link.isStalled = true;
    this.stalls += 1;
    this.cut(from, to);
    this.world.after(MEMBER_DETECTS_MS + 100, () => {
      link.isStalled = false;
      this.world.heal();
    });
  }

  /** Resolves when every member knows the leader. */
  async started(): Promise<void> {
    for (const id of this.members) await this.member(id);
    await this.until(() => this.members.every((id) => this.at(id).status().isHealthy));
  }

  at(id: string): MemberHandle {
    return this.world.node<MemberHandle>(id).handle;
  }

  /** A client that follows the leader and notices silence as late as one from `connectCluster`. */
  client(id: string, zone?: string): Promise<ClusterHandle> {
    this.world.addNode(id, ({ clock, random, transport: shared }) => {
      const transport = noticingLate(apart(shared), clock);
      const onProblem = (problem: string): void => void this.alerts.push(`${id}: ${problem}`);
      const parts = { transport, clock, random, zone, storesModule, onProblem };
      const client = new RemoteClient({ ...parts, servers: this.members });
      const onLeader = (leader: string): void => client.setLeader(leader);
      followMembers({
        transport,
        clock,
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

/** Forwards every member of `target`, except those in `own`. */
function overriding<T extends object>(target: T, own: Partial<T>): T {
  return new Proxy({} as T, {
    get(_, key) {
      const value: unknown = Reflect.get(key in own ? own : target, key);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
}

function observed<T extends Transport>(
  transport: T,
  onSend: (from: string, to: string, message: unknown) => void,
): T {
  const channel: Transport['channel'] = (name, decode) => {
    const inner = transport.channel(name, decode);
    return overriding(inner, {
      send(to, message) {
        onSend(transport.self, to, message);
        return inner.send(to, message);
      },
    });
  };
  return overriding(transport, { channel } as Partial<T>);
}

/** The simulator has one detection delay for all nodes. This holds back what a client learns. */
function noticingLate(transport: Transport, clock: Clock): Transport {
  const listeners = new Listeners<[PeerEvent]>();
  const unnoticed = new Map<string, PeerEvent>();
  const notice = (event: PeerEvent | undefined): void => {
    if (event === undefined || unnoticed.get(event.peer) !== event) return;
    unnoticed.delete(event.peer);
    listeners.emit(event);
  };
  transport.onPeer((event) => {
    notice(unnoticed.get(event.peer));
    if (event.kind === 'up') return listeners.emit(event);
    unnoticed.set(event.peer, event);
    clock.setTimer(CLIENT_DETECTS_MS - MEMBER_DETECTS_MS, () => notice(event));
  });
  return {
    ...transport,
    peers: () => [...new Set([...transport.peers(), ...unnoticed.keys()])],
    onPeer: (listener) => listeners.add(listener),
    channel(name, decode) {
      const inner = transport.channel(name, decode);
      return overriding(inner, {
        send: (to, message) => (unnoticed.has(to) ? 'queued' : inner.send(to, message)),
      });
    },
  };
}
