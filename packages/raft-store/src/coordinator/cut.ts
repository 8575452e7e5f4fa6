/**
 * Takes a *cut*: snapshots of several shards that together are one point in time. The shards may
 * belong to several stores. Writes wait meanwhile, and reads continue.
 *
 * 1. Put a barrier on every shard (barriers.ts).
 * 2. Take the snapshots. Each first waits for the parts that were prepared before the barrier. Their
 *    transactions have either prepared everywhere, or will be refused by a barrier. So a transaction
 *    is in all snapshots or in none.
 * 3. For a backup: wait until the journal has the jobs of those transactions, and take its snapshot.
 *    No store has changed since step 2, so the stores and the journal are of this one instant.
 * 4. Remove the barriers. The snapshots count only if every barrier was still in place.
 *
 * Each step takes one commit. The commit latency is measured first, and an attempt that has not
 * reached step 4 after a second plus three latencies is abandoned. So a write waits for at most a
 * second plus four latencies.
 */

import { deadline, sleep } from '@ds/clock';
import { KvError } from '@ds/kv';
import type { Layout } from '../format/config.ts';
import { dataKey } from '../format/keys.ts';
import { shardOf } from '../format/placement.ts';
import { Barriers } from './barriers.ts';
import { flushOutboxes } from './flush-outboxes.ts';
import type { Router } from './router.ts';

export interface Closable {
  close(): Promise<void>;
}

/** One store, and how to take the snapshot of one of its shards. */
export interface CutSource<Snapshot> {
  readonly router: Router;
  snapshotOf(shard: number, signal: AbortSignal): Promise<Snapshot>;
}

export interface StoreCut<Snapshot> {
  /** By shard. */
  readonly snapshots: readonly Snapshot[];
  readonly layout: Layout;
  shardOf(userKey: Uint8Array): number;
}

export interface Cut<Snapshot, JournalSnapshot> {
  /** In the order of the sources. */
  readonly stores: readonly StoreCut<Snapshot>[];
  readonly journal: JournalSnapshot | undefined;
  /** How long writes had to wait. */
  readonly pausedMs: number;
}

/** A source, with the layout that it had when the attempt began. */
type Planned<Snapshot> = CutSource<Snapshot> & { readonly layout: Layout };

/** The fixed part of an attempt's time limit. Three commit latencies are added to it. */
const BASE_MS = 1_000;
/** The fixed part of a barrier's lease, which covers two lost renewals. One latency is added. */
const BASE_LEASE_MS = 1_500;
const COMMITS_PER_ATTEMPT = 3;
/** After this many attempts have run out of time, the measured latency is taken to be too low. */
const ATTEMPTS_AT_MEASURED_LATENCY = 2;
/** From this latency on, a store counts as slow. */
const SLOW_COMMIT_MS = 250;
const MAX_COMMIT_MS = 5_000;
const TIMEOUT_MS = 60_000;
/**
 * The timeout for a slow store. One stalled attempt and the pause after it could otherwise use up
 * all of `TIMEOUT_MS`.
 */
const SLOW_TIMEOUT_MS = 150_000;
const MIN_REST_MS = 50;

/**
 * Repeats the attempt until one succeeds. The caller must close all snapshots.
 * @param sources at least one
 * @param snapshotJournal takes a snapshot that has every append acknowledged before the call
 */
export async function takeCut<Snapshot extends Closable, JournalSnapshot extends Closable = never>(
  sources: readonly CutSource<Snapshot>[],
  signal: AbortSignal,
  snapshotJournal?: (signal: AbortSignal) => Promise<JournalSnapshot>,
): Promise<Cut<Snapshot, JournalSnapshot>> {
  const { router } = sources[0]!;
  const { clock } = router;
  const calledAtMs = clock.monotonic();
  let timeoutMs = TIMEOUT_MS;
  let minCommitMs = 0;
  for (let timeouts = 0; ;) {
    await Promise.all(sources.map((source) => source.router.describe(0)));
    const planned = sources.map((source) => ({ ...source, layout: source.router.config.layout }));
    const first = planned[0]!;
    const inCutover = planned.find((source) => source.router.config.previous !== undefined);
    let pausedMs = 0;
    if (inCutover) {
      // Wait for the cutover to end. The trial snapshots throw if a shard is down, in which case
      // the cutover could not end.
      await closeAll(await snapshotsOf([inCutover], signal));
    } else if (planned.length === 1 && first.layout.shards === 1 && !snapshotJournal) {
      // One snapshot is one instant by itself.
      const snapshots = await snapshotsOf(planned, signal);
      const stores = [storeCut(first.layout, snapshots)];
      if (await keepsLayout(first, snapshots)) return { stores, journal: undefined, pausedMs };
    } else {
      const measuredMs = await probe(planned, signal);
      if (measuredMs !== undefined) {
        if (measuredMs >= SLOW_COMMIT_MS) timeoutMs = SLOW_TIMEOUT_MS;
        const commitMs = Math.min(Math.max(measuredMs, minCommitMs), MAX_COMMIT_MS);
        const startMs = clock.monotonic();
        const cut = await behindBarriers(planned, commitMs, signal, snapshotJournal);
        pausedMs = clock.monotonic() - startMs;
        if (cut) return { ...cut, pausedMs };
        if (pausedMs >= BASE_MS && ++timeouts >= ATTEMPTS_AT_MEASURED_LATENCY) {
          minCommitMs = Math.max(SLOW_COMMIT_MS, 2 * commitMs);
        }
      }
    }
    const call = { deadlineMs: calledAtMs + timeoutMs, signal };
    (inCutover?.router ?? router).checkTime(call, 'the shards did not pause together');
    await sleep(clock, Math.max(MIN_REST_MS, 2 * pausedMs), signal);
  }
}

/**
 * Tries a commit and a snapshot on every shard, so that no write is held back while one is down or
 * recovering. Resolves with the highest commit latency, or with undefined if a shard did not commit.
 */
async function probe(
  sources: readonly Planned<Closable>[],
  signal: AbortSignal,
): Promise<number | undefined> {
  const { clock } = sources[0]!.router;
  const startMs = clock.monotonic();
  const commits = sources.flatMap(({ router, layout }) => {
    const noOp = { type: 'forget', id: router.newTransactionId(), part: 0 } as const;
    return Array.from({ length: layout.shards }, (_, shard) =>
      router.route(shard).batcher.submit(noOp, router.begin().deadlineMs, signal),
    );
  });
  const [latency, snapshots] = await Promise.allSettled([
    Promise.all(commits).then(() => clock.monotonic() - startMs),
    snapshotsOf(sources, signal).then(closeAll),
  ]);
  const commitMs = latency.status === 'fulfilled' ? latency.value : undefined;
  // A snapshot waits only briefly for prepared transactions. On a slow store it may time out until
  // the barriers keep new ones out, so a failed trial snapshot is not an error there.
  const isSlow = commitMs !== undefined && commitMs >= SLOW_COMMIT_MS;
  if (snapshots.status === 'rejected' && !isSlow) throw snapshots.reason;
  return commitMs;
}

/** Resolves with whether the layout is unchanged. In every other case it closes the snapshots. */
async function keepsLayout({ router, layout }: Planned<Closable>, snapshots: readonly Closable[]) {
  let isKept = false;
  try {
    await router.describe(0);
    isKept = router.config.layout.epoch === layout.epoch;
    return isKept;
  } finally {
    if (!isKept) await closeAll(snapshots);
  }
}

/** Undefined if a shard has refused its barrier, or was too slow. */
async function behindBarriers<Snapshot extends Closable, JournalSnapshot extends Closable>(
  sources: readonly Planned<Snapshot>[],
  commitMs: number,
  signal: AbortSignal,
  snapshotJournal: ((signal: AbortSignal) => Promise<JournalSnapshot>) | undefined,
): Promise<Omit<Cut<Snapshot, JournalSnapshot>, 'pausedMs'> | undefined> {
  const barriers = sources.map(
    ({ router, layout }) => new Barriers(router, layout, BASE_LEASE_MS + commitMs),
  );
  const limitMs = BASE_MS + COMMITS_PER_ATTEMPT * commitMs;
  using limit = deadline(sources[0]!.router.clock, limitMs, signal);
  let snapshots: Snapshot[] = [];
  let journal: JournalSnapshot | undefined;
  let isComplete = false;
  let failure: { readonly error: unknown } | undefined;
  try {
    const areRaised = await Promise.all(barriers.map((each) => each.raise(limit.signal)));
    if (!areRaised.includes(false)) {
      snapshots = await snapshotsOf(sources, limit.signal);
      if (snapshotJournal) {
        await Promise.all(
          sources.map(({ router, layout }) => flushOutboxes(router, layout.shards, limit.signal)),
        );
        journal = await snapshotJournal(limit.signal);
      }
      isComplete = true;
    }
  } catch (error) {
    // The next probe reports a shard that stays unavailable.
    const isUnavailable = error instanceof KvError && error.code === 'KV_UNAVAILABLE';
    if (signal.aborted || !(limit.signal.aborted || isUnavailable)) failure = { error };
  }
  const wereInPlace = Promise.all(barriers.map((each) => each.remove()));
  // The snapshots are one instant only if all were taken, and no barrier's lease had expired.
  // Otherwise a transaction may have committed between two of them.
  if (!isComplete || (await wereInPlace).includes(false)) {
    await closeAll(journal ? [...snapshots, journal] : snapshots);
    if (failure) throw failure.error;
    return undefined;
  }
  const stores = sources.map(({ layout }) => storeCut(layout, snapshots.splice(0, layout.shards)));
  return { stores, journal };
}

/** Takes all of them or none. */
async function snapshotsOf<Snapshot extends Closable>(
  sources: readonly Planned<Snapshot>[],
  signal: AbortSignal,
): Promise<Snapshot[]> {
  const results = await Promise.allSettled(
    sources.flatMap(({ layout, snapshotOf }) =>
      Array.from({ length: layout.shards }, (_, shard) => snapshotOf(shard, signal)),
    ),
  );
  const taken = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
  const failure = results.find((result) => result.status === 'rejected');
  if (failure === undefined) return taken;
  await closeAll(taken);
  throw failure.reason;
}

async function closeAll(snapshots: readonly Closable[]): Promise<void> {
  await Promise.all(snapshots.map((snapshot) => snapshot.close()));
}

function storeCut<Snapshot>(layout: Layout, snapshots: readonly Snapshot[]): StoreCut<Snapshot> {
  return { layout, snapshots, shardOf: (userKey) => shardOf(layout, dataKey(userKey)) };
}
