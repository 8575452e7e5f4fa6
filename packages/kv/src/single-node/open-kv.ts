/**
 * A `Kv` on one node, over any storage engine.
 *
 * A version is a sequence number and an incarnation, which is drawn at random on each open.
 * Versions therefore do not recur even after the engine is restored from a backup.
 */
import type { Clock } from '@ds/clock';
import { recoveringClock } from '@ds/clock/internal';
import {
  callable,
  checkOptions,
  integer,
  keyValueStore,
  object,
  required,
  sharedByCopies,
  withByteStore,
} from '@ds/internal';
import type { KeyValueStore, Snapshot, WithTypedView } from '@ds/storage';
import type { ReadCall } from '../backend.ts';
import type { Bookmark } from '../bookmark.ts';
import { createKv } from '../create-kv.ts';
import { DiskSpace } from '../disk-space.ts';
import { fenced, KvError } from '../errors.ts';
import type { Guarantees, Kv } from '../kv.ts';
import { engineProblems, type KvProblem } from '../problem.ts';
import { WatchHub } from '../watch-hub.ts';
import { Epochs } from './epochs.ts';
import {
  decodeHeader,
  encodeHeader,
  foreignData,
  HEADER_KEY,
  type Header,
  STAMP_BYTES,
  versionOf,
} from './format.ts';
import { GroupCommit } from './group-commit.ts';
import { engineError, readEntry, readPage } from './reads.ts';

/** Options of {@link openKv}. */
export interface OpenKvOptions {
  /**
   * An engine that is empty or was written by `openKv`. Closing the `Kv` leaves it open. Nothing
   * else may write to it.
   */
  readonly store: KeyValueStore;
  /** How long one sync may take before the waiting writes are rejected. @default 30000 */
  readonly timeoutMs?: number | undefined;
  /** Times `timeoutMs`. @default systemClock */
  readonly clock?: Clock | undefined;
  /** The source of the store id and the incarnation. @default Math.random */
  readonly random?: (() => number) | undefined;
}

/** The result of {@link SingleNodeKv.status}. */
export interface SingleNodeStatus {
  /** `'failed'` after an engine failure: reads continue, and writes reject with `KV_FAILED`. */
  readonly state: 'open' | 'failed' | 'closed';
  /** The number of writes since the store was created. */
  readonly sequence: number;
  /** The number of groups synced since it was opened. */
  readonly commits: number;
  /** The number of writes that wait for the next group. */
  readonly queued: number;
  /** Random, and created with the store. Bookmarks of another installation are rejected. */
  readonly installationId: string;
  /**
   * The conditions that need an operator:
   *
   * - `'disk-full'`: puts reject with `KV_UNAVAILABLE` and have no effect. Reads, deletes and
   *   reopening continue. It ends within a second of space becoming free.
   * - `'engine-failed'`: writes are rejected until the engine and the store are reopened.
   * - `'lost-writes'`: a bookmark has seen a write that the store lacks, which is a single node's
   *   only evidence of a restore. That bookmark is rejected, and the problem is listed until the
   *   store is reopened.
   */
  readonly problems: readonly KvProblem[];
}

/**
 * The store of {@link openKv}. The diagnostics channel `ds:kv:commit-failed` publishes `{ error }`
 * when the engine rejects a write.
 */
export interface SingleNodeKv extends Kv {
  /** Returns the store's state, counters and current problems. */
  status(): SingleNodeStatus;
}

const SOURCE = '';
/** Two stores on one engine would each evaluate conditions without the other's pending writes. */
const enginesInUse = /* @__PURE__ */ sharedByCopies(
  'kv/engines',
  () => new WeakSet<KeyValueStore>(),
);

/**
 * Opens a single-node store on any engine. Concurrent writes share one sync. Reads and watches show
 * a write only after it is durable, and reads do not wait for a sync. All read levels are
 * linearizable, and all `ack` levels are equivalent.
 *
 * After a restore from backup, versions do not recur. A bookmark from the lost history is rejected,
 * and so is one that has been unused for 1,024 opens that wrote to the store.
 *
 * @throws {KvError} `KV_REJECTED` if the engine holds other data or is in use by another `Kv`
 * @example
 * ```ts
 * await using kv = textKv(await openKv({ store: new MemoryStore() }));
 * await kv.put('greeting', 'hello');
 * (await kv.get('greeting'))?.value; // 'hello'
 * ```
 */
export async function openKv(options: WithTypedView<OpenKvOptions>): Promise<SingleNodeKv> {
  const {
    store,
    timeoutMs = 30_000,
    clock = recoveringClock(),
    random = Math.random,
  } = withByteStore(
    checkOptions('openKv', options, {
      store: required(keyValueStore('snapshot')),
      timeoutMs: integer(1, 2 ** 31 - 1),
      clock: object<Clock>('a Clock', 'setTimer'),
      random: callable,
    }),
  );
  const guarantees = guaranteesOn(store);
  const draw = (): number =>
    Math.floor(random() * 2 ** 24) * 2 ** 24 + Math.floor(random() * 2 ** 24);
  const incarnation = draw();
  const space = new DiskSpace({ store, clock });
  const { header, epochs } = await claim(store, space, draw(), incarnation);
  const id = `kv-${header.id.toString(36)}`;
  const hub: WatchHub = new WatchHub({ list: (page) => readPage(log.reader, page) });
  const log: GroupCommit = new GroupCommit({
    store,
    space,
    header,
    incarnation,
    hub,
    clock,
    timeoutMs,
  });
  let isClosed = false;
  let restore: KvProblem | undefined;

  function checkBookmark(bookmark: Bookmark): void {
    const seen = bookmark.positions(id).get(SOURCE);
    if (seen === undefined) return;
    const { epoch } = epochs.at(seen.position);
    if (seen.position <= log.sequence && seen.epoch === epoch) return;
    // The bookmark does not match. Epoch 0 means that its write is merely too old to check. Any
    // other mismatch shows that the store has lost writes, which is reported as a problem.
    if (epoch !== 0) {
      restore = {
        kind: 'lost-writes',
        message: `a client has seen write ${seen.position}, which this store lacks; it was probably restored from an older copy`,
        remedy: 'restore a newer copy, or reopen the store to accept the loss',
      };
    }
    const message = `the bookmark has seen write ${seen.position}, which is not in the known history of the store, as after restoring a backup; start a new session`;
    throw new KvError('KV_INVALID_BOOKMARK', message);
  }

  function beginRead({ fence, bookmark }: ReadCall): void {
    if (bookmark) checkBookmark(bookmark);
    // By index, because iterating a frozen array allocates.
    for (let at = 0; at < fence.length; at += 1) {
      const { key, version } = fence[at]!;
      const current = log.fenceVersion(key);
      if (current !== version) throw fenced(key, current);
    }
    bookmark?.advance(id, SOURCE, epochs.at(log.sequence));
  }

  const kv = createKv({
    guarantees,
    async get(key, call) {
      beginRead(call);
      return readEntry(log.reader, key);
    },
    async range(page, call) {
      beginRead(call);
      return readPage(log.reader, page);
    },
    async write(writes, call) {
      const { bookmark } = call;
      if (bookmark) checkBookmark(bookmark);
      // Tie the bookmark to this store before the write, so that updating the bookmark cannot fail
      // after the write has been applied.
      bookmark?.advance(id, SOURCE, { epoch: 0, position: 0 });
      const position = await log.submit(writes, call);
      bookmark?.advance(id, SOURCE, epochs.at(position));
      return versionOf(position, incarnation);
    },
    watch: (prefix, signal) => hub.watch(prefix, signal),
    async snapshot() {
      let snapshot: Snapshot | undefined;
      try {
        // The engine may show a group that is being synced, or whose sync has failed.
        snapshot = store.snapshot();
        if (log.reader !== store) await store.sync();
        if (log.failure) throw log.failure;
        const taken = snapshot;
        return { range: (page) => readPage(taken, page), release: () => taken.release() };
      } catch (error) {
        snapshot?.release();
        throw engineError(error);
      }
    },
    async health() {
      const { bytes, freeBytes } = store.status();
      // An engine rejects puts before the last byte is gone, to keep its reserve.
      return { usedBytes: bytes, freeBytes: space.isFull ? 0 : freeBytes };
    },
    async close() {
      isClosed = true;
      await log.close();
      space.close();
      enginesInUse.delete(store);
    },
  });
  const status = (): SingleNodeStatus => ({
    state: isClosed ? 'closed' : log.failure ? 'failed' : 'open',
    sequence: log.sequence,
    commits: log.commits,
    queued: log.queued,
    installationId: id,
    problems: [...engineProblems(log.failure), ...space.problems, ...(restore ? [restore] : [])],
  });
  return Object.assign(kv, { status });
}

function guaranteesOn({ maxKeyBytes, maxValueBytes }: KeyValueStore): Guarantees {
  if (!(maxKeyBytes >= 32 && maxValueBytes >= 32)) {
    throw new RangeError(
      `openKv: the engine must accept keys and values of 32 bytes, got limits of ${maxKeyBytes} and ${maxValueBytes}`,
    );
  }
  return {
    reads: ['linearizable', 'session', 'stale'],
    causalReads: true,
    consistentPrefix: true,
    acks: ['quorum', 'all', 'one'],
    atomic: 'store',
    conflicts: 'none',
    conditions: true,
    watch: true,
    maxKeyBytes: Math.min(1024, maxKeyBytes - 1),
    maxBatchBytes: Math.min(1024 * 1024, maxValueBytes - STAMP_BYTES),
    maxBatchWrites: 1000,
  };
}

/** Reserves the engine, reads or creates its header, and begins an epoch. */
async function claim(
  store: KeyValueStore,
  space: DiskSpace,
  newId: number,
  incarnation: number,
): Promise<{ header: Header; epochs: Epochs }> {
  if (enginesInUse.has(store)) {
    throw new KvError(
      'KV_REJECTED',
      'the engine is in use by another Kv; share that one, or close it first',
    );
  }
  enginesInUse.add(store);
  try {
    const stored = store.get(HEADER_KEY);
    if (!stored && [...store.range({ limit: 1 })].length > 0) throw foreignData();
    const header = stored ? decodeHeader(stored) : { id: newId, sequence: 0 };
    const epochs = new Epochs(store, header.sequence, incarnation);
    // Write the header durably on every open. After a process crash, the engine may show writes
    // that were never synced, and this syncs them before anyone reads them.
    await space.write(
      [{ type: 'put', key: HEADER_KEY, value: encodeHeader(header) }, ...epochs.operations],
      {
        durable: true,
        useReserve: true,
      },
    );
    return { header, epochs };
  } catch (error) {
    space.close();
    enginesInUse.delete(store);
    throw engineError(error);
  }
}
