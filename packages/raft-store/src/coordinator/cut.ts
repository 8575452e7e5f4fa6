/**
 * Holds back the writes of all shards for three commits, so that their snapshots together are one
 * point in time. Reads continue.
 *
 * 1. Put a barrier on every shard (barriers.ts).
 * 2. Take the snapshots. Each waits for those earlier parts, whose transactions have either prepared
 *    everywhere or will be refused by a barrier. So a transaction is in all snapshots or in none.
 * 3. Remove the barriers. The snapshots count only if every one was still in place.
 *
 * The time limit of an attempt and the lease of its barriers follow the commit latency, which is
 * measured first. So a slow store gets the time that it needs, and a failure holds a fast one briefly.
 */
import { deadline, sleep } from '@ds/clock';
import { KvError } from '@ds/kv';
import type { Layout } from '../format/config.ts';
import { Barriers } from './barriers.ts';
import type { Router } from './router.ts';

export interface Cut<Snapshot> {
  /** By shard. */
  readonly snapshots: readonly Snapshot[];
  readonly layout: Layout;
  /** How long writes had to wait. */
  readonly pausedMs: number;
}

interface Closable {
  close(): Promise<void>;
}

type SnapshotOf<Snapshot> = (shard: number, signal: AbortSignal) => Promise<Snapshot>;

/** The time limit and the lease of a store whose commits take no time. */
const BASE_MS = 1_500;
/** Raising the barriers and resolving the earlier parts, each behind a queue, and a margin. */
const COMMITS_PER_ATTEMPT = 6;
/** From this latency on, a store counts as slow. */
const SLOW_COMMIT_MS = 250;
const MAX_COMMIT_MS = 5_000;
const TIMEOUT_MS = 60_000;
/** A slow store must not spend its timeout on a single stalled attempt and the rest after it. */
const SLOW_TIMEOUT_MS = 150_000;
const MIN_REST_MS = 50;

export async function takeCut<Snapshot extends Closable>(
  router: Router,
  snapshotOf: SnapshotOf<Snapshot>,
  signal: AbortSignal,
): Promise<Cut<Snapshot>> {
  const { clock } = router;
  const calledAtMs = clock.monotonic();
  let timeoutMs = TIMEOUT_MS;
  let minCommitMs = 0;
  for (;;) {
    await router.describe(0);
    const { layout, previous } = router.config;
    let pausedMs = 0;
    if (previous !== undefined) {
      // A cutover is awaited, unless it waits for a shard that is down.
      await closeAll(await snapshotsOf(layout, snapshotOf, signal));
    } else if (layout.shards === 1) {
      const snapshots = await snapshotsOf(layout, snapshotOf, signal);
      if (await keepsLayout(router, layout, snapshots)) return { snapshots, layout, pausedMs };
    } else {
      const measuredMs = await probe(router, layout, snapshotOf, signal);
      if (measuredMs !== undefined) {
        if (measuredMs >= SLOW_COMMIT_MS) timeoutMs = SLOW_TIMEOUT_MS;
        const commitMs = Math.min(Math.max(measuredMs, minCommitMs), MAX_COMMIT_MS);
        const startMs = clock.monotonic();
        const snapshots = await behindBarriers(router, layout, snapshotOf, commitMs, signal);
        pausedMs = clock.monotonic() - startMs;
        if (snapshots) return { snapshots, layout, pausedMs };
        // It ran out of time, so the measurement may have been too low.
        if (pausedMs >= BASE_MS) minCommitMs = Math.max(SLOW_COMMIT_MS, 2 * commitMs);
      }
    }
    const call = { deadlineMs: calledAtMs + timeoutMs, signal };
    router.checkTime(call, 'its shards did not pause together');
    await sleep(clock, Math.max(MIN_REST_MS, 2 * pausedMs), signal);
  }
}

/**
 * Tries a commit and a snapshot on every shard, so that no write is held back while one is down or
 * recovering. Resolves with the highest commit latency, or with undefined if a shard did not commit.
 */
async function probe(
  router: Router,
  layout: Layout,
  snapshotOf: SnapshotOf<Closable>,
  signal: AbortSignal,
): Promise<number | undefined> {
  const startMs = router.clock.monotonic();
  const noOp = { type: 'forget', id: router.newTransactionId(), part: 0 } as const;
  const commits = Array.from({ length: layout.shards }, (_, shard) =>
    router.route(shard).batcher.submit(noOp, router.begin().deadlineMs, signal),
  );
  const [latency, snapshots] = await Promise.allSettled([
    Promise.all(commits).then(() => router.clock.monotonic() - startMs),
    snapshotsOf(layout, snapshotOf, signal).then(closeAll),
  ]);
  const commitMs = latency.status === 'fulfilled' ? latency.value : undefined;
  // The transactions of a slow store may outlast every snapshot's wait, until barriers stop them.
  const isSlow = commitMs !== undefined && commitMs >= SLOW_COMMIT_MS;
  if (snapshots.status === 'rejected' && !isSlow) throw snapshots.reason;
  return commitMs;
}

/** Closes the snapshots unless it resolves with true. */
async function keepsLayout(router: Router, { epoch }: Layout, snapshots: readonly Closable[]) {
  let isKept = false;
  try {
    await router.describe(0);
    isKept = router.config.layout.epoch === epoch;
    return isKept;
  } finally {
    if (!isKept) await closeAll(snapshots);
  }
}

/** Undefined if a shard has refused its barrier, or was too slow. */
async function behindBarriers<Snapshot extends Closable>(
  router: Router,
  layout: Layout,
  snapshotOf: SnapshotOf<Snapshot>,
  commitMs: number,
  signal: AbortSignal,
): Promise<Snapshot[] | undefined> {
  const barriers = new Barriers(router, layout, BASE_MS + commitMs);
  using limit = deadline(router.clock, BASE_MS + COMMITS_PER_ATTEMPT * commitMs, signal);
  let snapshots: Snapshot[] | undefined;
  let wereInPlace: Promise<boolean>;
  try {
    const areRaised = await barriers.raise(limit.signal);
    if (areRaised) snapshots = await snapshotsOf(layout, snapshotOf, limit.signal);
  } catch (error) {
    // The next probe reports a shard that stays unavailable.
    const isUnavailable = error instanceof KvError && error.code === 'KV_UNAVAILABLE';
    if (signal.aborted || !(limit.signal.aborted || isUnavailable)) throw error;
  } finally {
    wereInPlace = barriers.remove();
  }
  if (snapshots === undefined || (await wereInPlace)) return snapshots;
  await closeAll(snapshots);
  return undefined;
}

/** Takes all of them or none. */
async function snapshotsOf<Snapshot extends Closable>(
  { shards }: Layout,
  snapshotOf: SnapshotOf<Snapshot>,
  signal: AbortSignal,
): Promise<Snapshot[]> {
  const results = await Promise.allSettled(
    Array.from({ length: shards }, (_, shard) => snapshotOf(shard, signal)),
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
