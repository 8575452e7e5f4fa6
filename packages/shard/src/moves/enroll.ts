/**
 * Adds an empty store to the map as a new shard. A store that was drained earlier still has its
 * identity record, and may be added again.
 */
import { argument } from '@ds/internal';
import type { Kv, Version } from '@ds/kv';
import { ShardError } from '../errors.ts';
import { successor } from '../format/keys.ts';
import { DATA_START } from '../format/layout.ts';
import type { ShardEntry } from '../format/map.ts';
import { decodeIdentity, encodeIdentity, IDENTITY_KEY } from '../format/ownership.ts';
import { lockKey } from '../loss-detection/evidence.ts';
import { anyKv } from '../options.ts';
import type { Router } from '../routing/router.ts';
import { checkGuarantees, checkUnused, hasIdentity } from '../shards.ts';
import type { Attempt } from './attempt.ts';

export async function openHandle(
  router: Router,
  id: string,
  address: string | undefined,
): Promise<Kv> {
  if (router.map.shards.some((shard) => shard.id === id)) return (await router.shard(id)).kv;
  return openNewHandle('addShard', router, id, address);
}

/** The store at `address` or, without one, the router's handle of `id`. */
export async function openNewHandle(
  who: string,
  router: Router,
  id: string,
  address: string | undefined,
): Promise<Kv> {
  const { connect } = router.options;
  const known = router.handles.get(id);
  if (known && !(connect && address !== undefined)) return known;
  if (!connect)
    throw new TypeError(`${who}: shard '${id}' has no handle; pass kv, or open with connect`);
  const kv = argument('the result of connect', await connect(id, address), anyKv);
  if (router.signal.aborted) await kv.close();
  else router.onClose.push(() => kv.close());
  return kv;
}

/**
 * Lists `kv` in the map as shard `id`, unless it is listed already. A store that belongs to another
 * shard or sharded store is rejected before anything is written to it.
 */
export async function enroll(
  attempt: Attempt,
  id: string,
  kv: Kv,
  address: string | undefined,
): Promise<void> {
  const { router } = attempt;
  checkGuarantees(id, kv.guarantees, router.limits);
  const listed = attempt.map.shards.find((shard) => shard.id === id);
  if (listed) {
    if (!(await attempt.call((signal) => hasIdentity(kv, attempt.map, listed, signal)))) {
      const message = `the map already has a shard '${id}' in another store; choose another id or, if that store is lost, call replaceShard`;
      throw new ShardError('SHARD_FOREIGN', message);
    }
    if (!router.handles.has(id)) router.setHandle(listed, kv);
    return;
  }
  await checkFree(attempt, id, kv);
  await attempt.lock(id, kv);
  // Again, because a late write of an earlier attempt may have applied before the lock.
  const version = await checkFree(attempt, id, kv);
  const entry: ShardEntry = { id, number: await attempt.prepare(), state: 'active', address };
  const value = encodeIdentity({ ...attempt.map, shard: id, number: entry.number });
  await attempt.write(id, [
    { type: 'put', key: IDENTITY_KEY, value, if: version ? { version } : 'absent' },
  ]);
  router.setHandle(entry, kv);
  await attempt.update(({ shards }) => ({
    shards: [...shards, entry],
    // A shard that was removed while it was unreachable may have leftovers.
    unsettled: attempt.unsettled(version ? [{ shard: id, garbage: { start: DATA_START } }] : []),
  }));
  if (version) await attempt.require(id);
}

/**
 * Rejects a store that is neither empty nor a former shard of this sharded store. Returns the
 * version of a former shard's identity record, and undefined for an empty store.
 */
async function checkFree(attempt: Attempt, id: string, kv: Kv): Promise<Version | undefined> {
  const { map } = attempt;
  const stored = await attempt.call((signal) =>
    kv.get(IDENTITY_KEY, { consistency: 'linearizable', signal }),
  );
  if (!stored) {
    const start = lockKey(map);
    await attempt.call((signal) => checkUnused(id, kv, [{ start, end: successor(start) }], signal));
    return undefined;
  }
  const { name, storeId, shard, number } = decodeIdentity(stored.value);
  if (storeId === map.storeId && map.shards.every((each) => each.number !== number))
    return stored.version;
  const message = `the store given as shard '${id}' is shard '${shard}' of '${name}'; use an empty store`;
  throw new ShardError('SHARD_FOREIGN', message);
}
