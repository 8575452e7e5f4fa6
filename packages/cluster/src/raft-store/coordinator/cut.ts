/**
 * Holds back the writes of all shards for three commits, so that their snapshots together are one
 * point in time. Reads continue.
 *
 * 1. Put a barrier on every shard: a prepared part that read-locks all keys. It joins no queue, and
 *    does not conflict with the parts that are prepared already.
 * 2. Take the snapshots. Each waits for those earlier parts, whose transactions have either prepared
 *    everywhere or will be refused by a barrier. So a transaction is in all snapshots or in none.
 * 3. Remove the barriers. The snapshots count only if every one was still in place.
 *
 * A barrier names its own shard for a second part, which is never sent. If the coordinator dies, each
 * janitor therefore aborts its barrier without needing another shard.
 */
import { deadline, sleep } from '@ds/clock';
import type { Layout } from '../format/config.ts';
import { SPACE, spanOf } from '../format/keys.ts';
import { BYPASS_CLAIMS, type Operation, UNCHECKED } from '../format/operations.ts';
import { commitOf } from './plan.ts';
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

/** Below the time after which a janitor would remove the barriers. */
const MAX_PAUSE_MS = 1_500;
const TIMEOUT_MS = 60_000;
const MIN_REST_MS = 50;

export async function takeCut<Snapshot extends Closable>(
  router: Router,
  snapshotOf: SnapshotOf<Snapshot>,
  signal: AbortSignal,
): Promise<Cut<Snapshot>> {
  const { clock } = router;
  const call = { deadlineMs: clock.monotonic() + TIMEOUT_MS, signal };
  for (;;) {
    await router.describe(0);
    const { layout, previous } = router.config;
    // Also for several shards, so that no write is held back while a shard is down or recovering.
    const unaligned = await snapshotsOf(layout, snapshotOf, signal);
    const startMs = clock.monotonic();
    if (layout.shards > 1 || previous !== undefined) await closeAll(unaligned);
    else if (await keepsLayout(router, layout, unaligned)) {
      return { snapshots: unaligned, layout, pausedMs: 0 };
    }
    if (layout.shards > 1 && previous === undefined) {
      const snapshots = await behindBarriers(router, layout, snapshotOf, signal);
      if (snapshots) return { snapshots, layout, pausedMs: clock.monotonic() - startMs };
    }
    router.checkTime(call, `its shards did not pause together within ${MAX_PAUSE_MS} ms`);
    await sleep(clock, Math.max(MIN_REST_MS, 2 * (clock.monotonic() - startMs)), signal);
  }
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
  signal: AbortSignal,
): Promise<Snapshot[] | undefined> {
  const shards = Array.from({ length: layout.shards }, (_, shard) => shard);
  const name = { id: router.newTransactionId(), part: 0 };
  const { deadlineMs } = router.begin();
  const batcherOf = (shard: number) => router.route(shard).batcher;
  const isPrepared = async (shard: number, operation: Operation, until?: AbortSignal) =>
    (await batcherOf(shard).submit(operation, deadlineMs, until)).status === 'prepared';
  const raise = (shard: number, until: AbortSignal): Promise<boolean> => {
    const spans = [{ ...spanOf(SPACE.data), count: UNCHECKED, sequence: 0 }];
    const plan = { checks: [], writes: [], layoutEpoch: layout.epoch };
    const part = { shard, checks: [], writes: [], spans };
    const transaction = { ...name, participants: [shard, shard] };
    return isPrepared(shard, commitOf(plan, part, BYPASS_CLAIMS, transaction), until);
  };
  /** Both operations share a log entry. The inquiry also fences a barrier that is still on its way. */
  const remove = async (shard: number): Promise<boolean> => {
    const [wasInPlace] = await Promise.all([
      isPrepared(shard, { type: 'inquire', ...name }),
      batcherOf(shard).submit({ type: 'resolve', ...name, version: 0 }, deadlineMs),
    ]);
    batcherOf(shard).defer({ type: 'forget', ...name });
    return wasInPlace;
  };

  using limit = deadline(router.clock, MAX_PAUSE_MS, signal);
  let snapshots: Snapshot[] | undefined;
  let removals: Promise<PromiseSettledResult<boolean>[]>;
  try {
    const raised = await Promise.allSettled(shards.map((shard) => raise(shard, limit.signal)));
    if (raised.every(isTrue)) snapshots = await snapshotsOf(layout, snapshotOf, limit.signal);
  } catch (error) {
    if (signal.aborted || !limit.signal.aborted) throw error;
  } finally {
    removals = Promise.allSettled(shards.map(remove));
  }
  if (snapshots === undefined || (await removals).every(isTrue)) return snapshots;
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

function isTrue(result: PromiseSettledResult<boolean>): boolean {
  return result.status === 'fulfilled' && result.value;
}
