/** Members a, b and c of a simulated cluster, and its clients. */
import type { NodeEnvironment, World } from '@ds/sim';
import type { Transport } from '@ds/transport';
import { RemoteClient, type RemoteClientOptions } from '../src/api/client/remote-client.ts';
import { type OpenMemberOptions, openMember } from '../src/api/embedded/open-member.ts';
import type { ClusterHandle, MemberHandle } from '../src/index.ts';

export const MEMBERS: readonly string[] = ['a', 'b', 'c'];

const quiet = (): void => {};

/** Every handle opened in the current world, including crashed ones. */
const opened: ClusterHandle[] = [];

/**
 * Closes all handles of a world. Node retains composite signals while they have listeners, and a
 * crashed node never removes its listeners, so each world would otherwise leak.
 */
export async function endWorld(world: World): Promise<void> {
  for (const { id, state } of world.nodes) if (state === 'running') world.crash(id);
  await world.close().catch(quiet);
  for (const one of opened.splice(0)) one.close().catch(quiet);
}

export async function openSimulated(
  environment: NodeEnvironment,
  options: Partial<OpenMemberOptions> = {},
): Promise<MemberHandle> {
  const { self, clock, transport, fileSystem, random } = environment;
  const all: OpenMemberOptions = {
    name: 'simulated',
    self,
    members: MEMBERS,
    bootstrap: true,
    directory: 'data',
    transport,
    clientTransport: apart(transport),
    fileSystem,
    clock,
    random,
    onProblem: quiet,
    // Most scenarios want a cut link or a wrong clock to reach the protocols; see networks/.
    monitorsPeers: false,
    // Small files: a disk of the simulation is copied at each crash.
    log: { segmentBytes: 16_384 },
    store: { memtableBytes: 16_384, logPreallocateBytes: 4_096 },
    raft: { electionTimeoutMs: 400, heartbeatIntervalMs: 100, snapshotEveryEntries: 50 },
    ...options,
  };
  const member = await openMember(all);
  opened.push(member);
  return member;
}

export function connectSimulated(
  { clock, transport, random }: NodeEnvironment,
  leaseMs?: number,
  more: Partial<RemoteClientOptions> = {},
): ClusterHandle {
  const options = { servers: MEMBERS, transport: apart(transport), leaseMs, ...more };
  const client = new RemoteClient({ ...options, clock, random, onProblem: quiet });
  opened.push(client);
  return client;
}

/** Clients and members share one simulated network but use separate channels. */
export function apart(transport: Transport): Transport {
  return {
    self: transport.self,
    maxMessageBytes: transport.maxMessageBytes,
    channel: (name, decode) => transport.channel(`clients: ${name}`, decode),
    peers: () => transport.peers(),
    onPeer: (listener) => transport.onPeer(listener),
    status: () => transport.status(),
    close: async () => {},
  };
}
