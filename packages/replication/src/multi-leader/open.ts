/** A multi-leader store: connects the replica, its links and client calls to the ports. */

import { argument, checkOptions, prefixedKey, signal as signalKind } from '@ds/internal';
import {
  type Bookmark,
  createKv,
  type Kv,
  type KvBackend,
  KvError,
  type KvProblem,
  type ReadCall,
} from '@ds/kv';
import type { WithTypedView } from '@ds/storage';
import type { NodeId } from '@ds/transport';
import type { Dot } from '../conflicts/key-state.ts';
import { parseVersion } from '../conflicts/version.ts';
import { claimEngine } from '../log/engines.ts';
import { storageFailure } from '../recovery/storage-failure.ts';
import { covers, type Origin, surplus } from './causality.ts';
import { issue } from './changes.ts';
import { DATA, decodeValues, goneKey } from './format.ts';
import { Links } from './links.ts';
import {
  MAX_KEY_BYTES,
  type MultiLeaderOptions,
  nodeId,
  nodeIds,
  type Settings,
  settingsOf,
} from './options.ts';
import { type Peer, Peers } from './peers.ts';
import { problemsOf } from './problems.ts';
import { isRefusal, Replica, versionOf } from './replica.ts';
import { finishInstallation } from './snapshot.ts';
import { awaitCauses, Writes } from './writes.ts';

/** One link of a multi-leader node. */
export interface NeighborStatus {
  /** The neighbor's node id. */
  readonly id: NodeId;
  /** `'rejected'`: one end of the link refuses the other's settings or one of its changes. */
  readonly state: 'level' | 'syncing' | 'unreachable' | 'rejected';
  /** The changes of this leader's store that the neighbor is not known to have. */
  readonly lag: number;
}

/** The result of {@link MultiLeader.status}. */
export interface MultiLeaderStatus {
  /** `'stopped'`: a link is rejected, as `error` explains. Local calls still work. */
  readonly state: 'ready' | 'stopped' | 'left' | 'failed' | 'closed';
  /** The state and lag of each link. */
  readonly neighbors: readonly NeighborStatus[];
  /** The leaders that have left or were removed. */
  readonly gone: readonly NodeId[];
  /** The keys that this leader stores. */
  readonly keys: number;
  /** The entries of the version vector that messages and bookmarks carry. */
  readonly writers: number;
  /** The other entries, which those imply: one for each earlier start of a leader that wrote. */
  readonly archivedWriters: number;
  /** The size of the retained log, which `maxLogBytes` bounds. */
  readonly logBytes: number;
  /** The snapshots installed since the start. */
  readonly snapshots: number;
  /** Why a link has stopped, or the engine has failed. */
  readonly error: KvError | undefined;
  /** The option of that name, from this or an earlier start. */
  readonly installationId: string | undefined;
  /** The conditions that need an operator, each with its remedy. */
  readonly problems: readonly KvProblem[];
}

/** A write in a bookmark. */
interface Mark extends Dot {
  readonly source: string;
}

interface WaitOptions {
  /** Ends the wait with `signal.reason`. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * One leader of a [multi-leader store](../../docs/multi-leader.md). It publishes on these
 * diagnostics channels:
 *
 * - `ds:replication:error`: `{ node, peer, error }` when a link stops, and `{ node, error }` when
 *   the engine fails.
 * - `ds:replication:conflict`: `{ node, key, siblings }` when a write leaves a key with several
 *   concurrent values, under every policy; `siblings` is their number.
 * - `ds:replication:rebuild`: `{ node, reason }` when a snapshot is installed.
 */
export interface MultiLeader extends Kv {
  /** Replaces the `neighbors` option until the next start. */
  setNeighbors(ids: readonly NodeId[]): void;
  /**
   * Receives the changes of every neighbor, then waits until each has those of this leader. It
   * covers one hop.
   *
   * @throws {KvError} after `timeoutMs` without progress: a link's refusal, or `KV_UNAVAILABLE`
   */
  sync(options?: WaitOptions): Promise<void>;
  /**
   * Rejects further writes, and resolves when every neighbor has this leader's changes. One
   * neighbor must not be leaving itself. The engine is then read-only and may be discarded. After a
   * failure, call it again, or reopen the store to stay.
   */
  leave(options?: WaitOptions): Promise<void>;
  /** Tells all leaders to stop contacting and waiting for `id`. If it returns, it rejoins. */
  removeLeader(id: NodeId): Promise<void>;
  /** Returns this leader's links, sizes and problems. */
  status(): MultiLeaderStatus;
}

/**
 * Opens this node's leader. Resolves without waiting for its neighbors.
 *
 * @example
 * ```ts
 * const neighbors = allToAll(['berlin', 'paris', 'oslo'], transport.self);
 * await using kv = await openMultiLeader({ cluster: 'notes', neighbors, transport, store });
 * await kv.put('title', 'Draft'); // also while offline
 * await kv.sync();
 * ```
 */
export async function openMultiLeader(
  options: WithTypedView<MultiLeaderOptions>,
): Promise<MultiLeader> {
  const settings = settingsOf(options);
  const release = claimEngine(settings.store);
  try {
    return await start(settings, release);
  } catch (error) {
    release();
    throw error;
  }
}

async function start(settings: Settings, release: () => void): Promise<MultiLeader> {
  const { self, store } = settings;
  let replica: Replica;
  try {
    replica = new Replica(settings);
  } catch (cause) {
    throw storageFailure(cause);
  }
  const peers = new Peers(replica);
  const links = new Links(replica, peers);
  const writes = new Writes(replica, peers);
  const close = async (): Promise<void> => {
    const closing = replica.close();
    peers.close();
    links.close();
    await closing.finally(release);
  };
  // The first commit also claims an empty engine. Requests that arrive meanwhile wait for it.
  const recovered = replica.exclusively(() => finishInstallation(replica));
  replica.onSpace = () => {
    // A failure is in `status()`: the disk is full again, or the replica has failed.
    const resume = async () =>
      void (replica.metadata.installing && (await finishInstallation(replica)));
    if (replica.metadata.installing) void Promise.allSettled([replica.exclusively(resume)]);
  };
  peers.serve({ ...links.handlers, ...writes.handlers }, () => links.connect());
  try {
    await recovered;
  } catch (error) {
    // On a full disk the leader opens, and its next commit does the same work.
    if (!isRefusal(error)) {
      await close();
      throw error;
    }
  }
  links.setNeighbors(settings.neighbors);

  const storeId = `multi-leader:${settings.cluster}`;
  const marksOf = (bookmark: Bookmark | undefined): Mark[] =>
    [...(bookmark?.positions(storeId) ?? [])].map(([source, at]) => ({
      source,
      writer: at.position,
      stamp: at.epoch,
    }));

  /** Replaces the writes in a bookmark with later ones that imply them, so it stays small. */
  function advance(bookmark: Bookmark, implied: readonly Mark[], later: readonly Dot[]): void {
    for (const { source, writer, stamp } of implied) {
      bookmark.forget(storeId, source, { epoch: stamp, position: writer });
    }
    for (const { writer, stamp } of later) {
      bookmark.advance(storeId, writer.toString(36), { epoch: stamp, position: writer });
    }
  }

  async function read<T>({ bookmark, consistency, signal }: ReadCall, task: () => T): Promise<T> {
    const marks = marksOf(bookmark);
    await awaitCauses(replica, consistency === 'session' ? marks : [], signal);
    return replica.read(() => {
      const result = task();
      if (bookmark) {
        const implied = marks.filter((mark) => covers(replica.vector, mark));
        advance(bookmark, implied, replica.versions.frontier);
      }
      return result;
    });
  }

  const backend: KvBackend = {
    namespace: settings.cluster,
    guarantees: {
      reads: ['session', 'stale'],
      acks: ['one'],
      atomic: 'key',
      causalReads: true,
      consistentPrefix: true,
      conflicts: replica.resolution.kind,
      conditions: false,
      watch: true,
      maxKeyBytes: MAX_KEY_BYTES,
      maxBatchBytes: settings.batchBytes,
      maxBatchWrites: 1,
    },
    get(given, call) {
      const key = prefixedKey(DATA, given);
      return read(call, () => replica.entry(key, decodeValues(store.get(key))));
    },
    range: (page, call) => read(call, () => replica.page(page)),
    async write([write], { bookmark, signal }) {
      if (write === undefined || write.type === 'check') {
        throw new KvError('KV_UNSUPPORTED', 'a batch must be one put or one delete');
      }
      const key = prefixedKey(DATA, write.key);
      const value = write.type === 'put' ? write.value : undefined;
      const listed = write.replaces === undefined ? undefined : parseVersion(key, write.replaces);
      const replaces = listed?.siblings.map(({ writer, stamp }) => ({ writer, stamp }));
      const marks = marksOf(bookmark);
      const causes = marks.map(({ writer, stamp }) => ({ writer, stamp }));
      const origin = await writes.write({ key, value, replaces }, causes, signal);
      if (bookmark) advance(bookmark, marks, [origin]);
      return versionOf(key, [origin]);
    },
    watch: (prefix, signal) => replica.watches.watch(prefix, signal),
    close,
  };

  function admit(call: string, options: WaitOptions | undefined): AbortSignal | undefined {
    const { signal } = checkOptions<WaitOptions>(call, options, { signal: signalKind });
    replica.closing.signal.throwIfAborted();
    signal?.throwIfAborted();
    return signal;
  }
  const members = (): Peer[] => links.linked().filter(({ id }) => !replica.gone.has(id));
  const markGone = (id: NodeId): Promise<Origin> =>
    issue(replica, { key: goneKey(id), value: new Uint8Array(0), replaces: undefined });

  function neighborStatus(peer: Peer): NeighborStatus {
    const { id, vector } = peer;
    const lag = surplus(replica.vector, vector);
    if (peer.error) return { id, state: 'rejected', lag };
    if (peer.problem || peer.session === 0) return { id, state: 'unreachable', lag };
    return { id, state: lag + surplus(vector, replica.vector) > 0 ? 'syncing' : 'level', lag };
  }

  return Object.assign(createKv(backend), {
    setNeighbors(ids: readonly NodeId[]): void {
      argument('setNeighbors: the ids', ids, nodeIds);
      replica.closing.signal.throwIfAborted();
      links.setNeighbors(ids);
    },
    async sync(options?: WaitOptions): Promise<void> {
      const signal = admit('sync', options);
      if (replica.metadata.left) return;
      await Promise.all(members().map((peer) => links.catchUp(peer, signal)));
      const { frontier } = replica.versions;
      await Promise.all(members().map((peer) => links.deliver(peer, frontier, signal)));
    },
    async leave(options?: WaitOptions): Promise<void> {
      const signal = admit('leave', options);
      if (replica.metadata.left) return;
      const alone = (): KvError =>
        new KvError(
          'KV_UNAVAILABLE',
          `${self} has no neighbor to take its changes; add one and retry`,
        );
      if (members().length === 0) throw alone();
      replica.isLeaving = true;
      // The neighbors are about to stop listing this leader, so it must keep their links open.
      links.setNeighbors([...peers.neighbors, ...members().map(({ id }) => id)]);
      await markGone(self);
      const { frontier } = replica.versions;
      // A neighbor that is leaving too does not count, or both could discard their engines.
      const handOver = async (peer: Peer): Promise<boolean> =>
        (await links.deliver(peer, frontier, signal)) &&
        (await links.catchUp(peer, signal)) &&
        !replica.gone.has(peer.id);
      const stored = await Promise.all(members().map(handOver));
      if (!stored.includes(true)) throw alone();
      await replica.exclusively(() =>
        replica.commit([], { metadata: { ...replica.metadata, left: true }, useReserve: true }),
      );
    },
    async removeLeader(id: NodeId): Promise<void> {
      if (argument('removeLeader: the id', id, nodeId) === self) {
        throw new RangeError(
          `removeLeader: the id must name another leader, got ${id}; use leave()`,
        );
      }
      replica.closing.signal.throwIfAborted();
      await markGone(id);
    },
    status(): MultiLeaderStatus {
      const { keys, logBytes, left, installationId } = replica.metadata;
      const writers = replica.versions.frontier.length;
      const linked = left ? [] : members();
      const error = replica.failure ?? linked.find((peer) => peer.error)?.error;
      let state: MultiLeaderStatus['state'] = error ? 'stopped' : 'ready';
      if (left) state = 'left';
      if (replica.failure) state = 'failed';
      if (replica.closing.signal.aborted) state = 'closed';
      return {
        state,
        neighbors: linked.map(neighborStatus),
        gone: [...replica.gone],
        keys,
        writers,
        archivedWriters: replica.vector.size - writers,
        logBytes,

        snapshots: links.snapshots,
        error,
        installationId,
        problems: problemsOf(replica, peers),
      };
    },
  });
}
