/** Assembles one node of a replicated object store: a client, a data node and a repairer. */
import { deadline } from '@ds/clock';
import {
  signal as abortSignal,
  argument,
  checkOptions,
  flag,
  number,
  waitUnless,
} from '@ds/internal';
import type { Kv } from '@ds/kv';
import { nodeFileSystem } from '@ds/storage/node';
import { createStore, Lifetime } from '../create-store.ts';
import { translate } from '../errors.ts';
import { FileTree, foreignDirectory, readMarker } from '../files/file-tree.ts';
import type { CallOptions, ChunkLocation, ObjectStore } from '../object-store.ts';
import { CALL, KEY } from '../validate.ts';
import { ReplicatedBackend } from './backend.ts';
import type { Context } from './context.ts';
import { DataNode } from './data-node.ts';
import { NameNode, type NameNodeOptions } from './name-node.ts';
import { type ReplicatedObjectsOptions, type Settings, settingsOf } from './options.ts';
import { Peers } from './peers.ts';
import type { RepairReport } from './repair-pass.ts';
import { Repairer } from './scrub-and-repair.ts';

/** How long an open waits for the removal of overdue garbage, which then goes on in the background. */
const OVERDUE_WAIT_MS = 1_000;

/** Options of {@link ReplicatedObjects.repair}. */
export interface RepairOptions extends CallOptions {
  /** Verifies the checksums of every copy, which reads all data. @default true */
  readonly scrub?: boolean | undefined;
  /** Overrides the store's `retentionMs`; 0 frees the space of deleted objects now. */
  readonly retentionMs?: number | undefined;
  /**
   * Also removes files that the name node knows nothing of. Use it only when the `Kv` is known to be
   * current: after restoring an old one, these files are the newer objects.
   * @default false
   */
  readonly removeOrphans?: boolean | undefined;
}

/** The result of {@link ReplicatedObjects.status}. */
export interface ReplicatedObjectsStatus {
  /** This node's transport id. */
  readonly self: string;
  /** The store's random id. */
  readonly store: string;
  /** The report of the last pass that this node completed. */
  readonly lastRepair: RepairReport | undefined;
  /** Why this node's last background pass failed. */
  readonly repairError: unknown;
}

/** A node or client of a store that replicates objects in chunks. */
export interface ReplicatedObjects extends ObjectStore {
  /** Lists an object's chunks and their nodes, or resolves with `undefined` if it is absent. */
  locate(key: string, options?: CallOptions): Promise<ChunkLocation[] | undefined>;
  /**
   * Runs one repair pass over the whole store. It replaces the copies of absent nodes without
   * waiting for `lostAfterMs`.
   */
  repair(options?: RepairOptions): Promise<RepairReport>;
  /** Returns the store's id and the outcome of this node's last repair pass. */
  status(): ReplicatedObjectsStatus;
  /**
   * Read methods that use this node's possibly outdated copy of the `Kv`, and so work without a
   * quorum. Recent changes may be missing.
   * @private
   */
  readonly stale?: Pick<ReplicatedObjects, 'get' | 'list' | 'locate'>;
  /**
   * The store in a read-only snapshot of the `Kv`, whose chunks the option `mayCollect` must keep.
   * Do not close it.
   * @private
   */
  readonly asOf?: (snapshot: Kv) => ObjectStore;
}

/**
 * Opens this node's part of a replicated store, and creates the store if `kv` has none. It spends up
 * to a second on removing the files of objects that were deleted long ago.
 *
 * @throws {ObjectsError} `OBJECTS_FOREIGN` if the directory belongs to another store or node
 * @throws {KvError} `KV_UNSUPPORTED` if `kv` is too weak to be a name node
 * @example
 * ```ts
 * const view = new HashRing({ epoch: 1, nodes: ['a', 'b', 'c'] });
 * await using objects = await openReplicatedObjects({ kv, transport, view, directory: 'data' });
 * ```
 */
export async function openReplicatedObjects(
  options: ReplicatedObjectsOptions,
): Promise<ReplicatedObjects> {
  const settings = settingsOf(options);
  const { clock, timeoutMs, replicas, repairIntervalMs, retentionMs, lostAfterMs } = settings;
  const nameNode = new NameNode(settings);
  const peers = new Peers({ ...settings, channel: `objects/${settings.name}` });
  const { store, tree } = await join(settings, nameNode).catch((error: Error) => {
    peers.close();
    throw error?.name === 'KvError' ? translate(error) : error;
  });

  const context: Context = { ...settings, store, nameNode, peers };
  const lifetime = new Lifetime();
  const repairer = new Repairer(context);
  const repairsInBackground = tree !== undefined && Number.isFinite(repairIntervalMs);
  const canRepair = (): boolean => repairsInBackground && repairer.lastError === undefined;
  const idleMs = (replicas + 1) * timeoutMs;
  const dataNode = tree && new DataNode({ tree, peers, clock, idleMs, canRepair });
  peers.start(store, dataNode && ((request, signal) => dataNode.handle(request, signal)));
  if (repairsInBackground) {
    const scrubShare = repairIntervalMs / settings.scrubIntervalMs;
    const background = { scrubShare, retentionMs, lostAfterMs, removeOrphans: false };
    repairer.start(repairIntervalMs, background, lifetime.signal);
    // Running nodes need up to one interval to see a tombstone, and one more to remove its blob.
    const overdue = repairer.collectOverdue(retentionMs + 2 * repairIntervalMs, lifetime.signal);
    // The process may close right after its work, and a close waits for no other node.
    using limit = deadline(clock, OVERDUE_WAIT_MS);
    await waitUnless(limit.signal, overdue);
  }

  const backend = new ReplicatedBackend(context, async () => {
    peers.close();
    await repairer.close();
    await dataNode?.close();
  });
  const locateIn =
    (source: ReplicatedBackend): ReplicatedObjects['locate'] =>
    async (key, call) => {
      argument('locate: the key', key, KEY);
      const given = checkOptions('locate', call, CALL);
      return lifetime.run(given.signal, (signal) => source.locate(key, signal));
    };
  const backendWith = (names: Partial<NameNodeOptions>): ReplicatedBackend =>
    new ReplicatedBackend(
      { ...context, nameNode: new NameNode({ ...settings, ...names }) },
      backend.close,
    );
  const staleBackend = backendWith({ consistency: 'stale' });
  const { get, list } = createStore(staleBackend, lifetime);
  return {
    ...createStore(backend, lifetime),
    stale: { get, list, locate: locateIn(staleBackend) },
    asOf: (kv) => createStore(backendWith({ kv }), lifetime),
    locate: locateIn(backend),
    async repair(call) {
      const given = checkOptions<RepairOptions>('repair', call, {
        scrub: flag,
        retentionMs: number(0),
        removeOrphans: flag,
        signal: abortSignal,
      });
      const pass = {
        scrubShare: given.scrub === false ? 0 : 1,
        retentionMs: given.retentionMs ?? retentionMs,
        lostAfterMs: 0,
        removeOrphans: given.removeOrphans ?? false,
      };
      return lifetime.run(given.signal, (signal) => repairer.run(pass, signal));
    },
    status: () => ({
      self: peers.self,
      store,
      lastRepair: repairer.lastReport,
      repairError: repairer.lastError,
    }),
  };
}

/** Reads or creates the store's identity, and opens the directory if it has the same one. */
async function join(
  settings: Settings,
  nameNode: NameNode,
): Promise<{ store: string; tree: FileTree | undefined }> {
  const { directory, transport, fileSystem = nodeFileSystem() } = settings;
  const { signal = new AbortController().signal } = settings;
  const existing = await nameNode.identity(signal);
  if (existing === undefined && directory !== undefined) {
    // If the directory already belongs to a store but the `Kv` has none, the `Kv` is the wrong one
    // or has lost its data. Fail, instead of creating a new, empty store.
    const marker = readMarker(fileSystem, directory);
    const wanted = `a new store (the Kv has none under ${JSON.stringify(settings.prefix)})`;
    if (marker) throw foreignDirectory(directory, marker, wanted);
  }
  const store = existing ?? (await nameNode.create(signal));
  if (directory === undefined) return { store, tree: undefined };
  const marker = { kind: 'chunks', store, node: transport.self } as const;
  return { store, tree: await FileTree.open(fileSystem, directory, marker) };
}
