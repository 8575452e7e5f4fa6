/** Opens a member on injected ports: real ones in production, simulated ones in tests. */
import type { Clock } from '@ds/clock';
import { invokeSafely } from '@ds/internal';
import { applyJournal } from '@ds/journal/machine';
import type { RaftLogOptions, RaftNodeOptions } from '@ds/raft';
import { openCoordinationMachine } from '@ds/raft/coordination';
import { openReplica } from '@ds/raft/server';
import type { FileSystem } from '@ds/storage';
import { type LsmStoreOptions, openLsmStore } from '@ds/storage-lsm';
import type { Transport } from '@ds/transport';
import type { MemberHandle } from '../cluster.ts';
import { warn } from '../errors.ts';
import { TTL_ALLOWANCE } from '../keys/ttl-allowance.ts';
import { guardDisk } from '../membership/disk-guard.ts';
import type { ReleaseGate } from '../membership/release-gate.ts';
import { mayJoin } from '../membership/removed-members.ts';
import type { StoreSettings } from '../stores/lazy-stores.ts';
import type { MergeFunction } from '../stores/store.ts';
import { ClusterMember, type MemberParts } from './member.ts';

export interface OpenMemberOptions {
  /** The cluster name. Nodes with different names do not bootstrap together. */
  readonly name: string;
  readonly self: string;
  /** The initial members; ignored once the directory has data. */
  readonly members: readonly string[];
  /** Those of `members` that hold data without voting. */
  readonly nonVoters?: readonly string[] | undefined;
  readonly zone?: string | undefined;
  readonly merges?: Readonly<Record<string, MergeFunction>> | undefined;
  /** This member's advertised address. Without one, the transport must find the peers itself. */
  readonly address?: string | undefined;
  readonly transport: Transport;
  /** The gate of which `transport` is the gated side. Simulated members all run one release. */
  readonly gate?: ReleaseGate | undefined;
  /** The transport on which clients connect. */
  readonly clientTransport?: Transport | undefined;
  /** Closes both transports, on close or after a failed open. @default closes `transport` */
  readonly closeNetwork?: (() => Promise<void>) | undefined;
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly clock: Clock;
  /** A number in [0, 1). @default Math.random */
  readonly random?: (() => number) | undefined;
  readonly onProblem?: ((problem: string) => void) | undefined;
  /** Lease TTL: how long a dead process keeps its locks. @default 5000 */
  readonly leaseMs?: number | undefined;
  readonly drainsOnClose?: boolean | undefined;
  /** Overrides for Raft and storage, used by simulations to shrink timeouts and sizes. */
  readonly raft?: Partial<RaftNodeOptions> | undefined;
  readonly log?: Pick<RaftLogOptions, 'segmentBytes'> | undefined;
  readonly store?: Partial<LsmStoreOptions> | undefined;
  readonly storesModule?: StoreSettings['module'];
  readonly sharedStateModule?: MemberParts['sharedStateModule'];
  /** Deletes a directory, which `fileSystem` cannot. @default only its files are deleted */
  readonly removeTree?: StoreSettings['removeTree'];
}

/** Well below the heartbeat interval, by which a follower can lag anyway. */
const FOLLOWER_APPLY_INTERVAL_MS = 20;
/** Also the longest delay of a write when a follower fails. */
const DEFERRED_APPEND_INTERVAL_MS = 20;

/** @param Member a subclass with a planted bug, for mutation tests */
export async function openMember(
  options: OpenMemberOptions,
  Member: typeof ClusterMember = ClusterMember,
): Promise<MemberHandle> {
  const { name, self, members, address, transport, clientTransport, fileSystem, directory } =
    options;
  const { clock, random = Math.random, onProblem, leaseMs, raft } = options;
  const { closeNetwork = () => transport.close() } = options;
  const { nonVoters = [], zone, merges = {}, removeTree } = options;
  const voters = nonVoters.includes(self) ? [] : members.filter((id) => !nonVoters.includes(id));
  const opened: { close(): unknown }[] = [{ close: closeNetwork }];
  let admits: ((member: string) => boolean) | undefined;
  try {
    const replica = await openReplica({
      self,
      clusterId: name,
      fileSystem,
      directory,
      random,
      ...options.log,
      openStore: (location) => openLsmStore({ ...options.store, ...location }),
      openMachine: (store) =>
        openCoordinationMachine({ store, apply: applyJournal, secondAllowance: TTL_ALLOWANCE }),
      raft: {
        mayJoin: (member) => admits?.(member) ?? false,
        deferredAppendIntervalMs: DEFERRED_APPEND_INTERVAL_MS,
        followerApplyIntervalMs: FOLLOWER_APPLY_INTERVAL_MS,
        ...raft,
        members: voters,
        clock,
        ...(address === undefined
          ? { transport: withoutSetPeer(transport) }
          : { transport, address }),
        ...(onProblem && { onProblem }),
      },
    });
    const { machine, store } = replica;
    const { node, diskChecked } = guardDisk({
      node: replica.node,
      voters: members.filter((id) => !nonVoters.includes(id)),
      clock,
      onProblem: (problem) => invokeSafely('cluster', onProblem ?? warn, problem),
    });
    admits = (member) => mayJoin(member, node.status(), machine);
    opened.push(store, node);
    const closeResources = async (): Promise<void> => {
      await store.close();
      await closeNetwork();
    };
    return new Member({
      node,
      machine,
      storeBytes: () => store.status().bytes,
      transport,
      clientTransport,
      clock,
      random,
      leaseMs,
      drainsOnClose: options.drainsOnClose,
      onProblem,
      closeResources,
      nonVoters,
      gate: options.gate,
      sharedStateModule: options.sharedStateModule,
      stores: {
        name,
        members,
        fileSystem,
        removeTree,
        zone,
        directory: `${fileSystem.resolve(directory)}/stores`,
        merges: new Map(Object.entries(merges)),
        lsm: options.store,
        segmentBytes: options.log?.segmentBytes,
        module: options.storesModule,
        diskChecked,
      },
    });
  } catch (error) {
    for (const part of opened.reverse()) await part.close();
    throw error;
  }
}

/**
 * A directory that was used with WebSockets still stores their addresses. Raft would pass them to
 * `setPeer`, replacing those that the transport's owner has set.
 */
function withoutSetPeer(transport: Transport): Transport {
  if (transport.setPeer === undefined) return transport;
  return {
    self: transport.self,
    maxMessageBytes: transport.maxMessageBytes,
    channel: (name, decode) => transport.channel(name, decode),
    peers: () => transport.peers(),
    onPeer: (listener) => transport.onPeer(listener),
    problemWith: (peer) => transport.problemWith?.(peer),
    flush: () => transport.flush?.(),
    status: () => transport.status(),
    close: () => transport.close(),
  };
}
