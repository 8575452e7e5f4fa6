/** Invariants that are checked on the contents of the stores, bypassing the routers. */
import type { Entry } from '@ds/kv';
import { decodeEnvelope } from '../../src/format/envelope.ts';
import { compare, contains, intersect, startsWith, toBytes } from '../../src/format/keys.ts';
import { DATA_START, systemKey } from '../../src/format/layout.ts';
import { decodeMap, mapKey, rangesOf, type ShardMap } from '../../src/format/map.ts';
import { decodeOwnership, IDENTITY_KEY, ownershipKey } from '../../src/format/ownership.ts';
import type { ShardedKv } from '../../src/index.ts';
import { isLive } from '../../src/indexes/global/indexer.ts';
import { SEAL_KEY, WATERMARK_KEY } from '../../src/loss-detection/evidence.ts';
import { type Cluster, colorOf, NAME } from './cluster.ts';
import { type Store, text } from './store.ts';

export const OWNERSHIP: Uint8Array = systemKey('ownership');
export const isRecord = (key: Uint8Array): boolean => compare(key, DATA_START) >= 0;

export function currentMap(cluster: Cluster): ShardMap {
  return decodeMap(cluster.store(cluster.configuration.mapIn ?? 'map').get(mapKey(NAME))!.value);
}

function servedBy(store: Store) {
  return store
    .entries()
    .filter(({ key }) => startsWith(key, OWNERSHIP))
    .map(({ value }) => decodeOwnership(value))
    .filter(({ state }) => state === 'serving');
}

/** After every write of an ownership key, checks that no other shard serves the same keys. */
export function watchOwners(cluster: Cluster): void {
  const served = new Map<string, ReturnType<typeof servedBy>>();
  cluster.onWrite = (store, writes) => {
    if (!writes.some(({ key, type }) => type !== 'check' && startsWith(key, OWNERSHIP))) return;
    const spans = servedBy(store);
    served.set(store.id, spans);
    for (const [other, theirs] of served) {
      if (other === store.id) continue;
      const [shared] = spans.flatMap((a) => theirs.flatMap((b) => intersect(a, b) ?? []));
      if (!shared) continue;
      const message = `${store.id} and ${other} both serve ${JSON.stringify(text(shared.start))}`;
      cluster.fail(cluster.world.violated('one serving owner', message));
    }
  };
}

/** Builds both indexes if necessary, and compares them with `entries`. */
export async function checkIndexes(
  cluster: Cluster,
  kv: ShardedKv,
  entries: Entry[],
): Promise<void> {
  const { world } = cluster;
  const show = ({ key, value }: Entry): string => `${colorOf(value)}:${text(key)}`;
  const expected = `${entries.map(show).sort()}`;
  for (const name of ['local', 'global']) {
    const index = kv.index(name);
    // Building a ready index again could repair it, and hide the damage.
    const listed = currentMap(cluster).indexes.find((index) => index.name === name);
    if (listed?.state === 'dropping') await cluster.run(index.drop());
    if (listed?.state !== 'ready') await cluster.run(index.build());
    for (
      let waits = 0;
      name === 'global' && (await cluster.run(index.lag())).records > 0;
      waits += 1
    ) {
      if (waits === 50)
        throw world.violated('indexes equal their data', `${name} never catches up`);
      await world.runFor(500);
    }
    const found: string[] = [];
    let cursor: string | undefined;
    do {
      const page = await cluster.run(index.query({ limit: 7, cursor }));
      found.push(...page.entries.map(show));
      cursor = page.cursor;
    } while (cursor !== undefined);
    if (`${found}` !== expected) {
      throw world.violated('indexes equal their data', `${name} has ${found}, not ${expected}`);
    }
    const report = await cluster.run(index.verify());
    if (!report.ok)
      throw world.violated('indexes equal their data', `${name}: ${JSON.stringify(report)}`);
  }
  // A query of a global index hides the entries that their record does not confirm.
  const { storeId, indexes } = currentMap(cluster);
  const prefix = `${storeId}/${indexes.find(({ name }) => name === 'global')!.id}/`;
  const live = cluster
    .store('index')
    .entries()
    .filter((entry) => isLive(entry) && text(entry.key).startsWith(prefix));
  if (live.length !== entries.length) {
    throw world.violated(
      'indexes equal their data',
      `${live.length} entries for ${entries.length} records`,
    );
  }
}

/** Each shard holds its ranges' ownership keys, records and attachments, and nothing else. */
export function checkNoGarbage(cluster: Cluster): void {
  const { world } = cluster;
  const map = currentMap(cluster);
  if (map.plan) throw world.violated('every plan ends', JSON.stringify(map.plan));
  // No store was restored, so no check may take one for restored.
  if (map.losses?.length) throw world.violated('no false alarm', JSON.stringify(map.losses));
  const lock = systemKey('move', toBytes('the store id', map.storeId));
  for (const store of cluster.stores.values()) {
    // A shard that was unreachable when it was removed may keep data, which no router reads.
    if (!map.shards.some(({ id }) => id === store.id)) continue;
    const fail = (problem: string, key: Uint8Array) =>
      world.violated('no garbage', `${store.id} ${problem} ${JSON.stringify(text(key))}`);
    const ranges = rangesOf(map).filter(({ shard }) => shard === store.id);
    const required = ranges.map(({ id }) => ownershipKey(id));
    for (const { key, value } of store.entries()) {
      if (!isRecord(key)) continue;
      if (!ranges.some((range) => contains(range, key))) throw fail('does not own the record', key);
      const envelope = decodeEnvelope(value);
      if (!envelope.value) throw fail('keeps the tombstone', key);
      required.push(key, ...envelope.attachments.map(({ key }) => key));
    }
    for (const key of required) if (!store.get(key)) throw fail('lacks', key);
    const allowed = new Set(
      [...required, IDENTITY_KEY, SEAL_KEY, WATERMARK_KEY, mapKey(NAME), lock].map(text),
    );
    for (const { key } of store.entries()) {
      // The balancer's samples are stored next to the map.
      const isSample = store.get(mapKey(NAME)) && startsWith(key, systemKey('load'));
      // A shard keeps a bounded number of removal stamps per index.
      const isStamp = startsWith(key, systemKey('removal'));
      const isWitness = startsWith(key, systemKey('witness'));
      if (!isSample && !isWitness && !isStamp && !allowed.has(text(key))) throw fail('keeps', key);
    }
  }
}
