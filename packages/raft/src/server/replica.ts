/**
 * A replica is a Raft node with its durable state in one directory:
 *
 * ```
 * <directory>/log     the replicated log, synced before a write is acknowledged
 * <directory>/store   the state machine's storage engine, synced periodically
 * <directory>/<name>  empty files that serve as flags (node/markers.ts)
 * ```
 * Opening recovers both and replays the entries that the store had not synced.
 */
import {
  argument,
  byteStore,
  callable,
  checkOptions,
  type Fields,
  integer,
  name,
  object,
  required,
} from '@ds/internal';
import type { FileSystem, KeyValueStore, WithTypedView } from '@ds/storage';
import { openDirectory } from '@ds/storage/internal';
import type { NodeId } from '@ds/transport';
import {
  type ForceNewClusterResult,
  forceNewCluster,
} from '../driver/identity/force-new-cluster.ts';
import { recoverMachine } from '../driver/storage/recovery.ts';
import type { RaftNode, RaftNodeOptions } from '../interfaces/node.ts';
import type { StateMachine } from '../interfaces/state-machine.ts';
import { openRaftLog } from '../log/open-log.ts';
import type { RaftLog } from '../log/raft-log.ts';
import { type NodeContext, openNodeHandle, type RaftNodeHandle } from '../node/open-node.ts';
import {
  type Amendment,
  amendIfRecovered,
  amendState,
  applyWholeLog,
  unusedIndex,
} from '../node/recovered-state.ts';
import { checkRestoreFinished } from '../node/restored-directory.ts';
import { replaySharedLog } from '../shared-log/single-replica.ts';
import { openKvStateMachine } from '../state-machine/kv-state-machine.ts';
import { fileSystem, nodeId, store as storeKind } from '../validators.ts';

/** Where data is stored. */
export interface StoreLocation {
  /** A file system of `@ds/storage`, such as `nodeFileSystem()`. */
  readonly fileSystem: FileSystem;
  /** The data directory, created if absent. */
  readonly directory: string;
}

/** A member's identity and data directory. */
export interface ReplicaOptions extends StoreLocation {
  /** The member's id. */
  readonly self: NodeId;
  /** The cluster's name. */
  readonly clusterId: string;
  /** Opens the storage engine in `<directory>/store`, for example `openLsmStore`. */
  readonly openStore: (location: StoreLocation) => Promise<KeyValueStore>;
  /** The log's subdirectory. @default 'log' */
  readonly logDirectoryName?: string | undefined;
  /** Size of a log segment. @default 8 MiB */
  readonly segmentBytes?: number | undefined;
  /** Returns a number in [0, 1). @default Math.random */
  readonly random?: (() => number) | undefined;
}

/** Options of {@link openReplica}. */
export interface OpenReplicaOptions<Machine extends StateMachine> extends ReplicaOptions {
  /** Opens the state machine in the replica's store. */
  readonly openMachine: (store: KeyValueStore) => Promise<Machine>;
  /** The remaining options of `openRaftNode`. */
  readonly raft: Omit<RaftNodeOptions, 'self' | 'clusterId' | 'log' | 'machine'>;
}

/** To stop a replica, close `node` and then `store`. */
export interface Replica<Machine extends StateMachine> {
  /** The running member. Closing it closes `machine` and `log`. */
  readonly node: RaftNode;
  /** The result of `openMachine`. */
  readonly machine: Machine;
  /** The log in `<directory>/<logDirectoryName>`. */
  readonly log: RaftLog;
  /** The engine in `<directory>/store`. */
  readonly store: KeyValueStore;
}

const FIELDS: Fields<ReplicaOptions> = {
  fileSystem: required(fileSystem),
  directory: required(name),
  self: required(nodeId),
  clusterId: required(name),
  openStore: required(callable),
  logDirectoryName: name,
  segmentBytes: integer(1),
  random: callable,
};

const OPEN_FIELDS: Fields<OpenReplicaOptions<StateMachine>> = {
  ...FIELDS,
  openMachine: required(callable),
  raft: required(object('an object of Raft node options')),
};

/**
 * Opens the store, log, state machine and node of one member in `directory`, which it recovers or
 * initializes. A failure leaves nothing open.
 */
export async function openReplica<Machine extends StateMachine>(
  options: WithTypedView<OpenReplicaOptions<Machine>>,
): Promise<Replica<Machine>> {
  checkOptions<WithTypedView<OpenReplicaOptions<StateMachine>>>(
    'openReplica',
    options,
    OPEN_FIELDS,
  );
  await replaySharedLog(options);
  return openReplicaWith(options, {});
}

/** Like {@link openReplica}, for valid options and for code that also uses the node's core and driver. */
export async function openReplicaWith<Machine extends StateMachine>(
  options: WithTypedView<OpenReplicaOptions<Machine>>,
  {
    amend,
    ...context
  }: Omit<NodeContext, 'location' | 'beforeStart'> & { readonly amend?: Amendment | undefined },
): Promise<Replica<Machine> & { readonly node: RaftNodeHandle }> {
  const { self, clusterId, random, fileSystem, directory } = options;
  const storage = await openStorage(options);
  const { log, store } = storage;
  try {
    const machine = await options.openMachine(store);
    const node = await openNodeHandle(
      { ...options.raft, ...(random && { random }), self, clusterId, log, machine },
      {
        ...context,
        location: { fileSystem, directory },
        beforeStart: amend && ((parts) => amendIfRecovered(parts, store, amend)),
      },
    );
    return { node, machine, log, store };
  } catch (error) {
    await storage.close();
    throw error;
  }
}

/**
 * Runs `forceNewCluster` on a stopped replica whose state machine came from `openKvStateMachine` or
 * `openCoordinationMachine`. This can lose acknowledged writes.
 * @throws {StorageError} `STORAGE_NOT_FOUND` if the directory holds no log
 * @throws {RaftError} `RAFT_UNSAFE_CHANGE` if `self` was not a voter
 */
export async function forceNewReplica(
  options: WithTypedView<ReplicaOptions>,
): Promise<ForceNewClusterResult> {
  checkOptions('forceNewReplica', options, FIELDS);
  const { self, random } = options;
  // Throws if the log is missing, before opening the store would create files.
  options.fileSystem.list(logDirectoryOf(options));
  await replaySharedLog(options);
  const { log, store, close } = await openStorage(options);
  try {
    // Only the applied index is read; no command is applied.
    const apply = (): Uint8Array => new Uint8Array(0);
    const maxKeyBytes = store.maxKeyBytes - 1;
    const { appliedIndex } = await openKvStateMachine({ store, apply, maxKeyBytes });
    return await forceNewCluster({ log, self, appliedIndex, ...(random && { random }) });
  } finally {
    await close();
  }
}

/** Options of {@link skipLostIndexes}. */
export interface SkipLostIndexesOptions extends Omit<OpenReplicaOptions<StateMachine>, 'raft'> {
  readonly amend: Amendment;
  readonly nowMs: number;
}

/**
 * After `forceNewReplica`, moves the state to an index that the old cluster has not reached, as a restore
 * does. The state is installed as a snapshot, so a crash leaves it at either index.
 */
export async function skipLostIndexes(options: SkipLostIndexesOptions): Promise<void> {
  const { log, store, close } = await openStorage(options);
  try {
    const machine = await options.openMachine(store);
    await recoverMachine(log, machine);
    const end = await applyWholeLog({ log, machine });

    const stage = log.stageSnapshot({
      ...end,
      index: unusedIndex(end.index, options.nowMs).number,
    });
    const snapshot = machine.snapshot();
    try {
      for (const chunk of snapshot.chunks()) stage.append(chunk);
    } finally {
      snapshot.release();
    }
    await stage.finish();
    await recoverMachine(log, machine);

    await machine.close();
    await amendState(store, end.configuration.group, options.amend);
  } finally {
    await close();
  }
}

interface Storage {
  readonly log: RaftLog;
  readonly store: KeyValueStore;
  readonly close: () => Promise<void>;
}

async function openStorage(options: WithTypedView<ReplicaOptions>): Promise<Storage> {
  const { fileSystem, directory, self, clusterId, segmentBytes } = options;
  checkRestoreFinished(fileSystem, directory);
  // As a mere parent of the store and the log, it would not be private.
  await openDirectory(fileSystem, directory);
  const opened = await options.openStore({ fileSystem, directory: `${directory}/store` });
  argument('openStore: the result', opened, storeKind);

  try {
    const store = byteStore(opened);
    const log = await openRaftLog({
      fileSystem,
      directory: logDirectoryOf(options),
      self,
      clusterId,
      ...(segmentBytes !== undefined && { segmentBytes }),
    });

    const close = async (): Promise<void> => {
      try {
        await log.close();
      } finally {
        await opened.close();
      }
    };
    return { log, store, close };
  } catch (error) {
    await opened.close();
    throw error;
  }
}

function logDirectoryOf({
  directory,
  logDirectoryName = 'log',
}: WithTypedView<ReplicaOptions>): string {
  return `${directory}/${logDirectoryName}`;
}
