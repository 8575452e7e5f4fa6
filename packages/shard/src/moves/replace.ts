/**
 * Replaces the store of a shard by an empty one, or by a restored copy of it:
 *
 * 1. Work out which ranges may have lost writes, from the ownership keys in the copy.
 * 2. Write that list of losses to the new store, and give the store a new shard number. Routers
 *    accept a store only if its number is the one in the map. So they refuse this store until step
 *    3, and every other copy of the shard afterwards.
 * 3. Commit the number, new range ids and the losses, by one write of the map.
 * 4. Write the shard's ownership keys, and set aside the records outside its ranges.
 *
 * Invariant: the store serves a range only after the map lists what the range may have lost.
 */
import { deadline } from '@ds/clock';
import { eitherSignal, orAborted } from '@ds/internal';
import type { Kv } from '@ds/kv';
import { hasCode, Refusal, ShardError } from '../errors.ts';
import { subtract, successor } from '../format/keys.ts';
import { type Loss, rangesOfShard, type ShardEntry, type ShardMap } from '../format/map.ts';
import { encodeIdentity, IDENTITY_KEY } from '../format/ownership.ts';
import {
  evidenceFault,
  forgottenSpans,
  identityFault,
  lockKey,
  readEvidence,
  readOwnership,
  TRAILING_STEP,
} from '../loss-detection/evidence.ts';
import { missingLossCopies } from '../loss-detection/loss-copies.ts';
import { PARTIAL_TRANSACTIONS, showLosses, withLosses } from '../loss-detection/lost-writes.ts';
import type { Router } from '../routing/router.ts';
import { checkGuarantees, checkUnused } from '../shards.ts';
import { type Attempt, isTimeout } from './attempt.ts';
import { type AddShardOptions, checkMovable, type MoveOptions, moverOf } from './mover.ts';

const UNREACHABLE = ['KV_UNAVAILABLE', 'KV_CLOSED', 'KV_FAILED', 'KV_CORRUPT', 'SHARD_UNKNOWN'];

interface Assessment {
  readonly losses: Loss[];
  /** Whether the store has the entry's identity, and no evidence of a lost write. */
  readonly isIntact: boolean;
  /** The same, except that it may have missed a trailing step of the watermark. */
  readonly mayBeIntact: boolean;
}

export async function replaceShard(
  router: Router,
  id: string,
  kv: Kv,
  options: AddShardOptions,
): Promise<void> {
  checkMovable(router.map);
  checkGuarantees(id, kv.guarantees, router.limits);
  const signal = eitherSignal(options.signal, router.signal);
  const entry = entryOf(await router.refresh(signal), id);
  const condition = await diagnose(router, id, signal);
  const { losses, isIntact } = await assess(router, entry, kv, signal);
  if (condition === 'sound' && isIntact) return moverOf(router).recover(options);
  if (condition === 'sound') {
    const message = `shard '${id}' is reachable and has its data; call drainShard and addShard, which lose nothing`;
    throw new ShardError('SHARD_IN_USE', message);
  }
  if (!options.acceptDataLoss) throw needsConsent(router, [id], losses);
  await replace(router, entry, kv, options);
}

/** Reconciles restored shards with the map, and finishes the plan in progress. */
export async function recover(router: Router, options: MoveOptions): Promise<void> {
  if (router.map.fixed) return;
  const signal = eitherSignal(options.signal, router.signal);
  // The mover reports a map that stays unreachable.
  const { shards } = await router.refresh(signal).catch((error) => {
    if (!hasCode(error, 'KV_UNAVAILABLE')) throw error;
    return router.map;
  });
  const conditions = await Promise.all(shards.map(({ id }) => diagnose(router, id, signal)));
  const refused = new Map<string, Loss[]>();
  for (const entry of shards.filter((_, i) => conditions[i] === 'stale')) {
    if (!router.map.shards.some(({ number }) => number === entry.number)) continue;
    const kv = await router.handle(entry);
    const { losses, mayBeIntact } = await assess(router, entry, kv, signal);
    if (mayBeIntact || options.acceptDataLoss) await replace(router, entry, kv, options);
    else refused.set(entry.id, losses);
  }
  if (refused.size > 0)
    throw needsConsent(router, [...refused.keys()], [...refused.values()].flat());
  await moverOf(router).recover(options);
}

/** Audits a shard within a third of `timeoutMs`, and records the result for `status()`. */
export async function diagnose(
  router: Router,
  id: string,
  signal: AbortSignal,
): Promise<'sound' | 'stale' | 'foreign' | 'unreachable'> {
  using limit = deadline(router.clock, router.options.timeoutMs / 3, signal);
  const audit = async () => router.monitor.audit(await router.shard(id), limit.signal);
  try {
    await orAborted(audit(), limit.signal);
    return 'sound';
  } catch (error) {
    signal.throwIfAborted();
    if (error === router.monitor.mapFault) throw error;
    if (error instanceof Refusal) return 'stale';
    if (hasCode(error, 'SHARD_FOREIGN')) return 'foreign';
    if (!isTimeout(error) && !hasCode(error, ...UNREACHABLE)) throw error;
    const entry = router.map.shards.find((each) => each.id === id);
    if (entry) router.monitor.stateOf(entry).isReachable = false;
    return 'unreachable';
  }
}

/** Step 1. Rejects a store that is neither empty nor a copy of the shard. */
async function assess(
  router: Router,
  entry: ShardEntry,
  kv: Kv,
  signal: AbortSignal,
): Promise<Assessment> {
  const { map } = router;
  const witnessed = router.monitor.stateOf(entry).watermark;
  const evidence = await readEvidence(kv, signal);
  const fault = identityFault(map, entry, evidence.identity);
  if (!evidence.identity) {
    const start = lockKey(map);
    await checkUnused(entry.id, kv, [{ start, end: successor(start) }], signal);
  } else if (hasCode(fault, 'SHARD_FOREIGN')) throw fault;
  const held = [...(await readOwnership(kv, signal)).values()];
  const losses = rangesOfShard(map, entry.id).flatMap((range): Loss[] => {
    const missing = subtract(range, held);
    return [
      ...subtract(range, missing).map(
        (span): Loss => ({ ...span, shard: entry.id, extent: 'recent' }),
      ),
      ...missing.map((span): Loss => ({ ...span, shard: entry.id, extent: 'all' })),
    ];
  });
  const forgotten = forgottenSpans(map, entry.id, evidence, held);
  for (const span of forgotten) losses.push({ ...span, shard: entry.id, extent: 'recent' });
  const isIntactAt = (watermark: number): boolean =>
    forgotten.length === 0 &&
    !evidenceFault(map, entry, { ...evidence, watermark }, witnessed) &&
    losses.every(isRecent);
  return {
    losses: withLosses([], losses),
    isIntact: isIntactAt(evidence.watermark),
    mayBeIntact: isIntactAt(evidence.watermark + TRAILING_STEP),
  };
}

async function replace(
  router: Router,
  { id, number }: ShardEntry,
  kv: Kv,
  options: AddShardOptions,
): Promise<void> {
  await moverOf(router).run(options, {
    isUrgent: true,
    isNeeded: (map) => map.shards.some((shard) => shard.number === number),
    async run(attempt) {
      const entry = entryOf(attempt.map, id);
      const { losses } = await attempt.call((signal) => assess(router, entry, kv, signal));
      if (!options.acceptDataLoss && !losses.every(isRecent))
        throw needsConsent(router, [id], losses);
      await attempt.lock(id, kv);
      const address = options.address ?? entry.address;
      await commit(
        attempt,
        { id, number: await attempt.prepare(), state: entry.state, address },
        kv,
        losses,
      );
      await attempt.require(id);
    },
  });
}

/** Steps 2 and 3. */
async function commit(attempt: Attempt, entry: ShardEntry, kv: Kv, losses: Loss[]): Promise<void> {
  const { id, number } = entry;
  const held = await attempt.call((signal) => readOwnership(kv, signal));
  const copiedAt = [...held.values()].reduce((most, { epoch }) => Math.max(most, epoch), 0);
  // Once the store has a new shard number, its watermark no longer reveals that it was restored. So
  // first write the list of losses into it, where `rebuildMap` would find it. Skip a store without
  // ownership keys: it claims no range, and an empty store must stay empty until it has an
  // identity.
  if (held.size > 0) {
    const listed = withLosses(attempt.map.losses, losses);
    await attempt.write(id, await attempt.call((signal) => missingLossCopies(kv, listed, signal)));
  }
  const value = encodeIdentity({ ...attempt.map, shard: id, number });
  await attempt.write(id, [{ type: 'put', key: IDENTITY_KEY, value }]);
  attempt.router.setHandle(entry, kv);
  await attempt.update((map) => {
    let { nextId } = map;
    const ranges = map.ranges.map((each) => (each.shard === id ? { ...each, id: nextId++ } : each));
    return {
      ranges,
      nextId,
      shards: map.shards.map((each) => (each.id === id ? entry : each)),
      unsettled: attempt.unsettled([{ shard: id, hasStrays: true }]),
      losses: withLosses(map.losses, losses),
      // A copy from before an index was listed has none of its entries.
      indexes: map.indexes.map((index) =>
        held.size > 0 && index.listedAt > copiedAt && index.state !== 'dropping'
          ? { ...index, state: 'building', checkpoint: undefined }
          : index,
      ),
    };
  });
}

function isRecent({ extent }: Loss): boolean {
  return extent === 'recent';
}

function entryOf({ shards }: ShardMap, id: string): ShardEntry {
  const entry = shards.find((each) => each.id === id);
  if (entry) return entry;
  const message = `the map has no shard '${id}'; correct the id, or call addShard`;
  throw new ShardError('SHARD_UNKNOWN', message);
}

function needsConsent({ layout }: Router, ids: readonly string[], losses: readonly Loss[]): Error {
  const shards = ids.map((id) => `'${id}'`).join(' and ');
  const lost =
    losses.length > 0 ? `${showLosses(layout, losses)} (${PARTIAL_TRANSACTIONS})` : 'nothing';
  const message = `serving shard ${shards} from the given store may lose ${lost}; pass a newer copy, or repeat the call with acceptDataLoss: true`;
  return new ShardError('SHARD_DATA_LOSS', message);
}
