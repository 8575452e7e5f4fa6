/**
 * Opens a node on injected ports: the server passes real ones, the simulator simulated ones. The
 * log is in `<directory>/raft`, and the LSM tree or B+tree in `<directory>/store`.
 */
import type { Clock } from '@ds/clock';
import { RaftError, type RaftNodeOptions } from '@ds/raft';
import { MAX_KEY_BYTES, openCoordinationMachine } from '@ds/raft/coordination';
import { openReplica } from '@ds/raft/server';
import { type FileSystem, StorageError } from '@ds/storage';
import type { NodeId, Transport } from '@ds/transport';
import { KvNode } from './kv-node.ts';
import type { KvNodeOptions } from './kv-node-options.ts';
import { type EngineOptions, openEngine } from './open-engine.ts';
import { Quota } from './quota.ts';

export const LOG_DIRECTORY = 'raft';

export interface OpenKvNodeOptions {
  readonly self: NodeId;
  /**
   * The initial members of a new cluster, including this node and identical on all of them; empty
   * for a joining node. A node with data keeps its stored membership and admits listed nodes that
   * are new.
   */
  readonly members: readonly NodeId[];
  /** This node's advertised address. @default none; the transport resolves peers itself */
  readonly address?: string | undefined;
  readonly clusterId: string;
  /** Not closed with the node. */
  readonly transport: Transport;
  readonly clock: Clock;
  readonly fileSystem: FileSystem;
  /** Created if absent, and used by this node only. */
  readonly directory: string;
  /** A number in [0, 1). @default Math.random */
  readonly random?: () => number;
  /** Raft timeouts and limits. */
  readonly raft?: Partial<RaftNodeOptions>;
  /** The storage engine and its options. @default the LSM tree */
  readonly store?: EngineOptions;
  /** Quota on the total size of keys and values; above it, puts are rejected. @default no limit */
  readonly quotaBytes?: number | undefined;
  /** Size of a log segment. @default 8 MiB */
  readonly segmentBytes?: number;
  /** Limits of the node. */
  readonly limits?: Pick<
    KvNodeOptions,
    'timeoutMs' | 'maxInFlight' | 'maxInFlightBytes' | 'maxCommandBytes'
  >;
}

/** Recovers or initializes `directory` and starts participating in the cluster. */
export async function openKvNode(options: OpenKvNodeOptions): Promise<KvNode> {
  const { self, clusterId, fileSystem, directory, transport, clock, random } = options;
  const { members, address, segmentBytes, quotaBytes } = options;
  rejectOldFormat(fileSystem, directory);
  const { node, machine, store, log } = await openReplica({
    self,
    clusterId,
    fileSystem,
    directory,
    segmentBytes,
    random,
    logDirectoryName: LOG_DIRECTORY,
    openStore: (location) => openEngine(location, options.store),
    openMachine: (store) =>
      openCoordinationMachine({
        store,
        // An engine with small pages has a lower key size limit.
        maxKeyBytes: Math.min(MAX_KEY_BYTES, store.maxKeyBytes - 10),
        countsBytes: quotaBytes !== undefined,
      }),
    raft: { ...options.raft, members, transport, clock, ...(address !== undefined && { address }) },
  });
  let quota: Quota | undefined;
  try {
    if (quotaBytes !== undefined) {
      quota = new Quota(quotaBytes, machine, clock, options.raft?.onProblem);
      void quota.count();
    }
    const { disk } = log.recovered().hardState;
    const parts = { raft: node, machine, quota, store, transport, clock, disk, random };
    return new KvNode({ ...options.limits, ...parts });
  } catch (error) {
    quota?.close();
    await node.close();
    await store.close();
    throw error;
  }
}

/** Checked before the engine opens: its error would suggest converting the store without the log. */
function rejectOldFormat(fileSystem: FileSystem, directory: string): void {
  const logDirectory = `${directory}/${LOG_DIRECTORY}`;
  let names: readonly string[];
  try {
    names = fileSystem.list(logDirectory);
  } catch (error) {
    if (error instanceof StorageError && error.code === 'STORAGE_NOT_FOUND') return;
    throw error;
  }
  if (!names.some((name) => /^\d{16}\.log$/.test(name))) return;
  const text =
    `${directory} was written by release 0.1.0. Stop every node, then run ` +
    `\`ds-migrate ${directory}\` (package @ds/migrate) for each of them`;
  throw new RaftError('RAFT_FORMAT', text, { path: logDirectory });
}
