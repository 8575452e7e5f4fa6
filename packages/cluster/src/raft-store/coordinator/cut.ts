/** Holds all shards still for a moment, so that their snapshots together are one point in time. */
import type { Layout } from '../format/config.ts';
import { SPACE, spanOf } from '../format/keys.ts';
import { UNCHECKED } from '../format/operations.ts';
import { ClaimHolder } from './claim-holder.ts';
import type { Committer } from './committer.ts';
import { commitOf, type Plan } from './plan.ts';
import type { Router } from './router.ts';

export interface Cut<Snapshot> {
  /** By shard. */
  readonly snapshots: readonly Snapshot[];
  readonly layout: Layout;
  /** How long writes had to wait. */
  readonly pausedMs: number;
}

/**
 * Prepares a transaction that read-locks every key, takes the snapshots, and aborts it. They count
 * only if no janitor has released a lock meanwhile.
 */
export async function takeCut<Snapshot extends { close(): Promise<void> }>(
  router: Router,
  committer: Committer,
  snapshotOf: (shard: number) => Promise<Snapshot>,
  signal: AbortSignal,
): Promise<Cut<Snapshot>> {
  const call = { deadlineMs: router.begin().deadlineMs + 45_000, signal };
  for (let round = 0; ; round += 1) {
    await router.describe(0);
    const { layout } = router.config;
    const { epoch: layoutEpoch, shards } = layout;
    const isInCutover = router.config.previous !== undefined;
    const all = Array.from({ length: shards }, (_, shard) => shard);
    const spans = all.map((shard) => ({
      ...spanOf(SPACE.data),
      shard,
      count: UNCHECKED,
      sequence: 0,
    }));
    const plan: Plan = { checks: [], writes: [], spans, layoutEpoch };
    const parts = committer.partsOf(plan);
    const id = router.newTransactionId();
    const batcherOf = (shard: number) => router.route(shard).batcher;
    const areAllPrepared = async (
      votes: readonly Promise<{ status: string }>[],
    ): Promise<boolean> => (await Promise.all(votes)).every(({ status }) => status === 'prepared');
    const claims = new ClaimHolder(router);
    const startMs = router.clock.monotonic();
    let taken: PromiseSettledResult<Snapshot>[] = [];
    let isValid = false;
    try {
      if (shards > 1) await claims.acquire(plan, parts, call);
      const prepare = (shard: number) => {
        const commit = commitOf(plan, parts[shard]!, claims.id, {
          id,
          part: shard,
          participants: all,
        });
        return batcherOf(shard).submit(commit, router.begin().deadlineMs, signal);
      };
      if (shards === 1 || (await areAllPrepared(all.map(prepare)))) {
        taken = await Promise.allSettled(all.map(snapshotOf));
        const snapshots = taken.map(valueOrThrow);
        const pausedMs = shards === 1 ? 0 : router.clock.monotonic() - startMs;
        const inquire = (part: number) =>
          batcherOf(part).submit({ type: 'inquire', id, part }, router.begin().deadlineMs, signal);
        if (shards === 1) await router.describe(0);
        const isHeld = shards === 1 || (await areAllPrepared(all.map(inquire)));
        isValid = isHeld && router.config.layout.epoch === layoutEpoch && !isInCutover;
        if (isValid) return { snapshots, layout, pausedMs };
      }
    } finally {
      claims.release();
      if (shards > 1) committer.protocol.cleanUp({ id, participants: all }, all, 0);
      const unused = isValid ? [] : taken.filter((each) => each.status === 'fulfilled');
      await Promise.all(unused.map(({ value }) => value.close()));
    }
    router.checkTime(call, 'its shards could not be locked together');
    await router.backOff(round, call);
  }
}

function valueOrThrow<T>(result: PromiseSettledResult<T>): T {
  if (result.status === 'rejected') throw result.reason;
  return result.value;
}
