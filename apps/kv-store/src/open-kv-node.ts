/**
 * A node from nothing but ports: the log and the engine in one directory, Raft and the machine
 * between them. A server hands it the operating system, a simulation its own world.
 *
 * ```
 * <directory>/raft    the replicated log: what is acknowledged is synced here
 * <directory>/store   the map, an LSM tree or a B+tree: follows the log, synced now and then
 * ```
 * Cost of opening: reading both directories back, and applying what the store had not synced.
 */
import type { Clock } from '@ds/clock';
import { openRaftLog, openRaftNode, RaftError, type RaftNodeOptions } from '@ds/raft';
import { MAX_KEY_BYTES, openCoordinationMachine } from '@ds/raft/coordination';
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
   * All nodes of a new cluster, this one included, and the same on every node; none for a node that
   * is to be added to one. A node with data keeps to that, and lets in those of them that are new.
   */
  readonly members: readonly NodeId[];
  /** Where the other nodes reach this one. @default the transport knows by itself */
  readonly address?: string | undefined;
  readonly clusterId: string;
  /** Stays open when the node closes. */
  readonly transport: Transport;
  readonly clock: Clock;
  readonly fileSystem: FileSystem;
  /** Made when absent; belongs to this node alone. */
  readonly directory: string;
  /** A number in [0, 1). @default Math.random */
  readonly random?: () => number;
  /** Timing and limits of Raft. */
  readonly raft?: Partial<RaftNodeOptions>;
  /** The engine, and its sizes. @default the LSM tree */
  readonly store?: EngineOptions;
  /** What all keys and values may take; beyond it only deletes are written. @default no limit */
  readonly quotaBytes?: number | undefined;
  /** Sizes of the log's files. @default 8 MiB */
  readonly segmentBytes?: number;
  /** Limits of the node. */
  readonly limits?: Pick<
    KvNodeOptions,
    'timeoutMs' | 'maxInFlight' | 'maxInFlightBytes' | 'maxCommandBytes'
  >;
}

/** Opens what is in `directory`, or begins there, and takes part in the cluster. */
export async function openKvNode(options: OpenKvNodeOptions): Promise<KvNode> {
  const { self, clusterId, fileSystem, directory, transport, clock, random } = options;
  const { segmentBytes } = options;
  rejectOldFormat(fileSystem, directory);
  const store = await openEngine({ fileSystem, directory: `${directory}/store` }, options.store);
  try {
    const log = await openRaftLog({
      fileSystem,
      directory: `${directory}/${LOG_DIRECTORY}`,
      self,
      clusterId,
      ...(segmentBytes === undefined ? {} : { segmentBytes }),
    });
    const { quotaBytes } = options;
    const machine = await openCoordinationMachine({
      store,
      // An engine with small pages takes shorter keys.
      maxKeyBytes: Math.min(MAX_KEY_BYTES, store.maxKeyBytes - 10),
      countsBytes: quotaBytes !== undefined,
    });
    const { onProblem } = options.raft ?? {};
    const quota =
      quotaBytes === undefined ? undefined : new Quota(quotaBytes, machine, clock, onProblem);
    void quota?.count();
    const raft = await openRaftNode({
      ...options.raft,
      self,
      clusterId,
      members: options.members,
      ...(options.address === undefined ? {} : { address: options.address }),
      transport,
      clock,
      log,
      machine,
      ...(random === undefined ? {} : { random }),
    });
    const { disk } = log.recovered().hardState;
    const parts = { raft, machine, quota, store, transport, clock, disk, random };
    return new KvNode({ ...options.limits, ...parts });
  } catch (error) {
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
    `${directory} was written by release 78e7923. Stop every node, then run ` +
    `\`ds-migrate ${directory}\` (package @ds/migrate) for each of them`;
  throw new RaftError('RAFT_FORMAT', text, { path: logDirectory });
}
