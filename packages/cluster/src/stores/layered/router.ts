/**
 * Opens the router of a sharded store. Replicas move between members, but keys never move between
 * shards, so the map is constant.
 *
 * The map of an ordered store is in shard 0. The other topologies cannot hold one, so theirs is in
 * the store's record. Either way, a router opens without the control plane.
 */
import type { Clock } from '@ds/clock';
import { fromBase64, toBase64 } from '@ds/internal';
import { type Guarantees, type Kv, openKv, scan } from '@ds/kv';
import { openSharded, type ShardedKv } from '@ds/shard';
import { MemoryStore } from '@ds/storage/memory';
import type { StoreRecord } from '../catalog-records.ts';
import { partitionKeyOf } from '../definition.ts';

export interface Ports {
  readonly clock: Clock;
  /** On a member: see agreed-clock.ts. */
  readonly unconfirmedMs?: () => number;
  readonly random: () => number;
}

/** Whether the store orders its writes, and so offers transactions. */
export function isOrdered({ reads, conditions }: Guarantees): boolean {
  return conditions && reads.includes('linearizable');
}

function open(record: StoreRecord, shards: readonly Kv[], map: Kv, ports: Ports) {
  const { splitAt, partitionDelimiter } = record.definition;
  return openSharded({
    name: record.name,
    map,
    clock: ports.clock,
    random: ports.random,
    shards: Object.fromEntries(shards.entries()),
    installationId: record.routerId,
    partitionKey: partitionKeyOf(partitionDelimiter),
    // A range reads every slot, so there is only one per shard.
    ...(splitAt ? { by: 'range', splitAt } : { by: 'hash', slots: shards.length }),
  });
}

/** Creates the map and claims the shards. Idempotent, also when it runs concurrently. */
export async function createRouter(
  record: StoreRecord,
  shards: readonly Kv[],
  authority: Kv,
  ports: Ports,
): Promise<Pick<StoreRecord, 'routerId' | 'fixedMap'>> {
  const isInShard = isOrdered(record.guarantees!);
  await using router = await open(record, shards, isInShard ? shards[0]! : authority, ports);
  const routerId = router.status().installationId;
  if (isInShard) return { routerId };
  const fixedMap: [string, string][] = [];
  for await (const { key, value } of scan(authority))
    fixedMap.push([toBase64(key), toBase64(value)]);
  return { routerId, fixedMap };
}

export async function openRouter(
  record: StoreRecord,
  shards: readonly Kv[],
  ports: Ports,
): Promise<ShardedKv> {
  if (record.fixedMap === undefined) return open(record, shards, shards[0]!, ports);
  // It holds only memory, so it needs no closing.
  const map = await openKv({ store: new MemoryStore(), clock: ports.clock, random: ports.random });
  for (const [key, value] of record.fixedMap) {
    await map.put(fromBase64(key), fromBase64(value));
  }
  return open(record, shards, map, ports);
}

/** The user's key of a key in a shard, or undefined for one of the router's own. */
export function userKeyOf(
  { definition, config }: StoreRecord,
  stored: Uint8Array,
): Uint8Array | undefined {
  if (config || definition.shards === 1) return stored;
  if (stored[0] === 0) return stored[1] === 0xff ? stored.subarray(2) : undefined;
  return definition.splitAt ? stored : stored.subarray(2);
}
