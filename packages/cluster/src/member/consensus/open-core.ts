/**
 * Opens the core of a member: a Raft node with the coordination state machine in a storage engine.
 * It takes injected ports, so the same code runs in production and in the simulator.
 */
import type { Clock } from '@ds/clock';
import type { RaftLog, RaftNode, RaftNodeOptions } from '@ds/raft';
import {
  type CoordinationMachine,
  type CoordinationMachineOptions,
  openCoordinationMachine,
} from '@ds/raft/coordination';
import { MAX_KEY_BYTES } from '@ds/raft/internal';
import { openReplica, type ReplicaOptions } from '@ds/raft/server';
import type { KeyValueStore } from '@ds/storage';
import type { Transport } from '@ds/transport';
import { view } from '../transport-view.ts';

export interface CoreOptions extends ReplicaOptions {
  /**
   * The initial voters, including this member and the same on all of them; empty for a member that
   * joins. A member with data keeps its stored membership, and admits listed nodes that are new.
   */
  readonly members: readonly string[];
  /** This member's advertised address. Without one, the transport must find the peers itself. */
  readonly address?: string | undefined;
  readonly transport: Transport;
  readonly clock: Clock;
  readonly machine?: Omit<CoordinationMachineOptions, 'store' | 'maxKeyBytes'> | undefined;
  /** Raft's timeouts and limits. */
  readonly raft?: Partial<RaftNodeOptions> | undefined;
}

/** What a member is assembled from. The member closes `node`, and then `store`. */
export interface CoreParts {
  readonly node: RaftNode;
  readonly machine: CoordinationMachine;
  /** The storage engine beneath `machine`. */
  readonly store: Pick<KeyValueStore, 'status' | 'close'>;
  readonly log?: Pick<RaftLog, 'bytes' | 'isLowOnSpace'> | undefined;
  /** Discards the entries that are applied. */
  readonly compactLog?: (() => Promise<unknown>) | undefined;
  readonly transport: Transport;
  readonly clock: Clock;
  readonly random: () => number;
  /** The id of the log's disk; see `HardState`. @default the id in the cluster configuration */
  readonly disk?: number | undefined;
}

/** What the state machine adds to a key in the engine. */
const KEY_OVERHEAD_BYTES = 10;

/**
 * Recovers or initializes `directory`, and resolves with the member that `assemble` builds on it.
 * With `raft.bootstrap`, empty members found a cluster when all of `members` are up. A failure leaves
 * only the transport open.
 */
export async function openCore<Member>(
  options: CoreOptions,
  assemble: (parts: CoreParts) => Member,
): Promise<Member> {
  const { members, address, transport, clock, machine: machineOptions, raft, ...storage } = options;
  const { random = Math.random } = storage;
  const network =
    address === undefined ? { transport: withoutSetPeer(transport) } : { transport, address };
  const { node, machine, store, log } = await openReplica({
    ...storage,
    openMachine: (store) => openMachine(store, machineOptions),
    raft: { ...raft, ...network, members, clock },
  });
  try {
    const { disk } = log.recovered().hardState;
    const compactLog = () => node.takeSnapshot();
    return assemble({ node, machine, store, log, compactLog, transport, clock, random, disk });
  } catch (error) {
    await node.close();
    await store.close();
    throw error;
  }
}

export function openMachine(
  store: KeyValueStore,
  options: CoreOptions['machine'],
): Promise<CoordinationMachine> {
  // An engine with small pages has a lower limit.
  const maxKeyBytes = Math.min(MAX_KEY_BYTES, store.maxKeyBytes - KEY_OVERHEAD_BYTES);
  return openCoordinationMachine({ ...options, store, maxKeyBytes });
}

/**
 * A directory that was used with WebSockets still stores their addresses. Raft would pass them to
 * `setPeer`, replacing those that the transport's owner has set.
 */
function withoutSetPeer(transport: Transport): Transport {
  return transport.setPeer ? view(transport, transport.channel.bind(transport)) : transport;
}
