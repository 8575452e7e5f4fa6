/**
 * One seeded run on one store: six clients work at one level or at all of them, while the machine
 * loses power between events and inside disk calls, and syncs fail.
 *
 * Invariants, here and across shards (coordinators.ts):
 * 1. `checkTransactions` accepts the history, with the writes of all transactions: as
 *    `read-committed` for all reads, `strong-snapshot` for those of every higher level,
 *    `serializable` for the three serializable levels, and `strict-serializable` for two-phase
 *    locking, serial and cross-shard transactions.
 * 2. Every acknowledged write is in the final state.
 * 3. All writes of an attempt are in the final state, or none. None is if it was retried or
 *    reported as aborted.
 * 4. Every committed transaction that looks for the token finds it exactly once.
 * 5. Every list that a caller was told about, also through a thrown error, is a prefix of the final
 *    list.
 * 6. `resolve` agrees with the final state and with its earlier answers. It may answer unknown only
 *    after `recover()` has run with no retention.
 * 7. Every call settles. On one store, a conflict, deadlock or timeout reaches only a caller that
 *    disabled retries or set a short timeout.
 * 8. Idle clients leave no version, graph node, lock or snapshot on one store. Across shards, one
 *    `recover()` leaves no intent or record.
 */
import assert from 'node:assert/strict';
import { sleep } from '@ds/clock';
import { drawInteger, drawOne, seededRandom, World } from '@ds/sim';
import type { FileSystem, KeyValueStore } from '@ds/storage';
import { openBtreeStore } from '@ds/storage-btree';
import { openLsmStore } from '@ds/storage-lsm';
import { type LocalStatus, openTransactions } from '../../src/index.ts';
import { type Attempt, type Mode, ON_ONE_STORE } from './ledger.ts';
import { type Client, OWN_KEYS, SIMULATED, Workload } from './workload.ts';

export type Run = Readonly<Record<string, number> & { events: number }>;
export type Engine = (fileSystem: FileSystem) => Promise<KeyValueStore>;

/** The limits are so small that flushes, compactions, checkpoints and backpressure are frequent. */
export const ENGINES: Readonly<Record<'lsm' | 'btree', Engine>> = {
  lsm: (fileSystem) =>
    openLsmStore({
      fileSystem,
      directory: 'db',
      maxKeyBytes: 64,
      logPreallocateBytes: 512,
      memtableBytes: 1024,
      maxImmutableMemtables: 1,
      tableBytes: 2048,
      blockBytes: 256,
      levelOneBytes: 3072,
      levelZeroTrigger: 2,
      levelZeroSlowdown: 3,
      levelZeroStop: 4,
      blockCacheBytes: 16_384,
      logBufferBytes: 4096,
    }),
  btree: (fileSystem) =>
    openBtreeStore({
      fileSystem,
      directory: 'db',
      pageBytes: 512,
      cacheBytes: 8192,
      extentBytes: 1024,
      bufferBytes: 1024,
      logPreallocateBytes: 512,
      logBufferBytes: 4096,
    }),
};

const MODES: readonly Mode[] = [
  'serial',
  'read-committed',
  'snapshot',
  'serializable',
  'two-phase-locking',
];
const MIXES = [...MODES.map((mode) => [mode]), MODES, MODES, ['serializable'], MODES.slice(3)];
const TRANSACTIONS = 90;
const NODE = 'db';

export async function runOneStore(seed: number, engine: Engine): Promise<Run> {
  const random = seededRandom(seed, 'configuration');
  const modes = MIXES[seed % MIXES.length] as readonly Mode[];
  const syncMs = drawOne(random, [0.2, 1, 3]);
  const disk = { sync: { minMs: syncMs / 4, meanMs: syncMs, maxMs: 4 * syncMs } };
  const world = new World({ seed, disk, maxEvents: 100_000 });
  const workload = new Workload(random, syncMs * drawOne(random, [0.3, 1, 2]), OWN_KEYS);
  const faultsAt = [1, 2, 3].map(() => drawInteger(random, 5, TRANSACTIONS - 8));
  let started = 0;
  let isLoaded = false;
  let isSyncFailing = false;
  let final: Attempt | undefined;

  const injectFault = (): void => {
    const { disk } = world.node(NODE);
    const kind = drawOne(random, ['power', 'power', 'call', 'call', 'process', 'sync']);
    workload.count(`faults.${kind}`);
    if (kind === 'call') disk.failAt(disk.calls + drawInteger(random, 0, 6), 'crash');
    else if (kind === 'sync') {
      isSyncFailing = true;
      disk.failNext('datasync', 'fail');
    } else {
      const loss = kind === 'power' ? 'random' : 'process';
      world.after(syncMs * random(), () => final || world.crash(NODE, { disk: loss }));
    }
  };

  try {
    const node = world.addNode(NODE, async ({ fileSystem, clock, random, boot }) => {
      const isAlive = (): boolean => world.node(NODE).boot === boot && !!world.node(NODE).life;
      const failed = (error: unknown): void => {
        const isExpected =
          /^(TXN|STORAGE)_(FAILED|UNCERTAIN|IO)$/.test(Object(error).code) && isSyncFailing;
        if (!isAlive()) return;
        if (!isExpected) throw error;
        world.crash(NODE);
      };
      const work = async (client: Client): Promise<void> => {
        while (started < TRANSACTIONS && isAlive()) {
          started += 1;
          if (faultsAt.includes(started)) injectFault();
          const failure = await workload.transact(client, drawOne(random, modes));
          // The other clients may continue for a moment on a store that has failed.
          if (failure) return sleep(clock, syncMs).then(() => failed(failure.error));
          if (random() < 0.5) await sleep(clock, syncMs * random());
        }
      };
      const live = async (): Promise<void> => {
        const isLast = started >= TRANSACTIONS;
        if (isLast) world.node(NODE).disk.clearFaults();
        const store = await engine(fileSystem);
        const db = await openTransactions({ store, clock, random, ...SIMULATED });
        if (!isLoaded) await workload.load(db);
        isLoaded = true;
        if (isLast) return void (final = await workload.readAll(db, 'serial'));
        await Promise.all(OWN_KEYS.map((ownKey) => work({ db, clock, random, isAlive, ownKey })));
        // A commit that has timed out may still be syncing.
        await sleep(clock, 1000);
        if (db.status().state !== 'failed') assertIdle(db.status(), store);
        world.crash(NODE);
      };
      await sleep(clock, 0);
      await live().catch(failed);
    });
    while (final === undefined) {
      const isOver = () => final !== undefined || node.state === 'crashed';
      if (!(await world.reaches(isOver, { withinMs: 60_000 }))) {
        throw world.violated('every transaction ends', `${started} were started`);
      }
      if (final === undefined) world.restart(NODE);
    }
    workload.ledger.check(final, ON_ONE_STORE);
    const { events, crashes } = world.counts();
    return { events, crashes, ...workload.counts };
  } finally {
    await world.close();
  }
}

function assertIdle(status: LocalStatus, store: KeyValueStore): void {
  const { active, versionedKeys, graphNodes, lockOwners } = status;
  const left = {
    active,
    versionedKeys,
    graphNodes,
    lockOwners,
    snapshots: store.status().snapshots,
  };
  assert(
    Object.values(left).every((count) => count === 0),
    `left behind: ${JSON.stringify(left)}`,
  );
}
