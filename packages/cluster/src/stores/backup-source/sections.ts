/** Streams a backup of a cluster while it serves: its own state, and then one store after another. */
import { deadline } from '@ds/clock';
import { eitherSignal } from '@ds/internal';
import { KvError } from '@ds/kv';
import type { Cut, ShardedKv } from '@ds/shard';
import { ClusterError } from '../../errors.ts';
import type { StoreInfo } from '../../interfaces/store.ts';
import { within } from '../../member/polling.ts';
import { streamSnapshot, streamState } from '../../member/state-backup/state-format.ts';
import { storesBeingRestored, surveyOf } from '../control-plane/store-status.ts';
import type { StoreHost } from '../host/host.ts';
import { type Section, writeSections } from './backup-format.ts';
import { objectStoreSections, staleObjectStoreSections } from './backup-objects.ts';
import { ChunkPin } from './chunk-pins.ts';
import { StoreView } from './committed-records.ts';
import { Instant } from './point-in-time.ts';
import { STALE_WARNING, staleCut } from './read-without-quorum.ts';
import { bytesOfRecord } from './record-pages.ts';

/** What a backup includes. See `BackupStoresOptions`. */
export interface Selection {
  readonly stores?: readonly string[] | undefined;
  readonly objects?: boolean | undefined;
  readonly allowStale?: boolean | undefined;
}

/** Longer than a failover. */
const OPEN_MS = 15_000;
const QUORUM_MS = 3_000;

/** The one implementation of `cluster.backup()`, `backupStores` and `ds-cluster backup`. */
export async function* streamBackup(
  host: StoreHost,
  { stores, objects = true, allowStale }: Selection,
  caller: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const signal = eitherSignal(caller, host.closed);
  const read = allowStale ? staleSectionsOf : sectionsOf;
  try {
    yield* writeSections(read(host, stores, objects, signal));
  } catch (error) {
    // On a member that is closing, a read fails with the error of whichever part has closed first.
    signal.throwIfAborted();
    throw error;
  }
}

async function* sectionsOf(
  host: StoreHost,
  wanted: readonly string[] | undefined,
  hasObjects: boolean,
  signal: AbortSignal,
): AsyncGenerator<Section> {
  const listed = await host.administration.list({ signal });
  checkNoneHeld(host, wanted, hasObjects);
  const all = listed.map((store) => store.name);
  const allObjectStores = hasObjects ? await host.objects.list(signal) : [];
  const known = [...new Set([...all, ...allObjectStores.map((store) => store.name)])];
  const unknown = wanted?.find((store) => !known.includes(store));
  if (unknown !== undefined) throw notFound(unknown, known);
  const objectStores = allObjectStores.filter((store) => wanted?.includes(store.name) ?? true);

  yield manifestOf(host, hasObjects ? objectStores.length : undefined);
  const chosen = listed.filter((store) => wanted?.includes(store.name) ?? true);
  using pin = objectStores.length > 0 ? new ChunkPin(host, signal) : undefined;
  await pin?.renew();
  await using instant = await Instant.take(host, chosen, !wanted || pin !== undefined, signal);
  async function* keepingAlive(sections: AsyncIterable<Section>): AsyncGenerator<Section> {
    for await (const section of sections) {
      // Before the section, so that no trailer is written once the pin has lapsed.
      await Promise.all([instant.keepAlive(), pin?.renew()]);
      yield section;
    }
  }

  if (!wanted)
    yield* keepingAlive(stateSections(streamSnapshot(instant.state!, host.parts, signal)));
  if (!pin) instant.releaseState();
  let hasLaterStore = false;
  for (const storeName of new Set(wanted?.filter((store) => all.includes(store)) ?? all)) {
    const taken = instant.claim(storeName);
    await using _ = taken?.cut;
    // Another store is listed again, because its replicas may have moved since the backup began.
    const store =
      taken?.store ??
      (await host.administration.list({ signal })).find((each) => each.name === storeName);
    if (store === undefined && wanted) throw notFound(storeName, all);
    if (store === undefined) continue;
    yield headerOf(host, store);
    yield* keepingAlive(contentsOf(host, store, signal, { taken: taken?.cut }));
    hasLaterStore ||= taken === undefined;
  }
  if (!pin) return;

  // A store that was read after the instant may refer to newer objects.
  await using later = hasLaterStore ? await Instant.take(host, [], true, signal) : undefined;
  const snapshots = [instant.state!, later?.state] as const;
  for (const store of objectStores) {
    yield* keepingAlive(objectStoreSections(host.objects, store, snapshots, signal));
  }
}

async function* stateSections(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Section> {
  for await (const bytes of chunks) yield { type: 'cluster-state', bytes };
}

/** A scheduled backup would otherwise replace the one that is being restored by one without its data. */
function checkNoneHeld(
  { holds }: StoreHost,
  wanted: readonly string[] | undefined,
  hasObjects: boolean,
): void {
  for (const { kind, name } of holds.list()) {
    if ((kind === 'objects' && !hasObjects) || wanted?.includes(name) === false) continue;
    const message = `a backup would lack '${name}', which is not restored yet; restore it, or drop it`;
    throw new KvError('KV_UNAVAILABLE', message);
  }
}

function headerOf(host: StoreHost, { name, definition }: StoreInfo): Section {
  const { formerDefinitions = [], alteration } = host.catalog.stores.get(name) ?? {};
  const former = alteration ? [...formerDefinitions, alteration.former] : formerDefinitions;
  if (former.length === 0) return { type: 'store', name, definition };
  return { type: 'store', name, definition, formerDefinitions: former };
}

/** Takes the definitions and the cluster's own state from this member's copy. */
async function* staleSectionsOf(
  host: StoreHost,
  wanted: readonly string[] | undefined,
  hasObjects: boolean,
  signal: AbortSignal,
): AsyncGenerator<Section> {
  const { clock } = host.parts;
  await host.started(signal);
  const hasQuorum = await within(clock, QUORUM_MS, signal, (limit) => host.catalog.sync(limit));
  checkNoneHeld(host, wanted, hasObjects);
  const all = [...host.catalog.stores.keys()];
  const allObjectStores = hasObjects ? host.objects.definitions() : new Map<string, number>();
  const known = [...new Set([...all, ...allObjectStores.keys()])];
  const unknown = wanted?.find((store) => !known.includes(store));
  if (unknown !== undefined) throw notFound(unknown, known);
  const objectStores = [...allObjectStores].filter(([store]) => wanted?.includes(store) ?? true);

  yield manifestOf(host, hasObjects ? objectStores.length : undefined);
  if (wanted === undefined) yield* stateSections(streamState(host.parts, signal));
  for (const storeName of new Set(wanted?.filter((store) => all.includes(store)) ?? all)) {
    const { status, diagnoses } = await surveyOf(host, signal);
    const store = status.stores.find((each) => each.name === storeName);
    const record = host.catalog.stores.get(storeName);
    if (store === undefined || record === undefined) throw notFound(storeName, all);
    const isDown = diagnoses.some((each) => each.store === storeName && each.isUnavailable);
    const cut = hasQuorum && !isDown ? undefined : () => staleCut(host, record, store, signal);
    yield headerOf(host, store);
    yield* contentsOf(host, store, signal, { stale: cut });
  }
  for (const [name, replicas] of objectStores) {
    yield* staleObjectStoreSections(host, { name, replicas }, hasQuorum, signal);
  }
}

/**
 * The pages and the trailer of one store.
 * @param stale reads the store without a quorum
 * @param taken the snapshots of a Raft store, if they have been taken with those of the others
 */
async function* contentsOf(
  host: StoreHost,
  store: StoreInfo,
  signal: AbortSignal,
  { stale, taken }: { stale?: (() => Promise<Cut>) | undefined; taken?: Cut | undefined },
): AsyncGenerator<Section> {
  const total = { records: 0, bytes: 0 };
  // It has accepted no write, and its replicas may be unable to start.
  if (store.state === 'creating') {
    yield { type: 'store-end', ...total, pausedMs: 0, warnings: [] };
    return;
  }
  const isBeingRestored = async (): Promise<boolean> =>
    stale === undefined && (await storesBeingRestored(host, [store], signal)).length > 0;
  const wasBeingRestored = await isBeingRestored();
  const alone = async (): Promise<Cut> =>
    (await Instant.take(host, [store], false, signal)).claim(store.name)!.cut;
  const isRaftStore = host.catalog.stores.get(store.name)?.config !== undefined;
  const cut = stale ?? (taken && (async () => taken)) ?? (isRaftStore ? alone : undefined);
  const router =
    store.shards.length > 1 && !cut ? await routerOf(host, store.name, signal) : undefined;
  const { readers, parts } = host;
  const view = new StoreView(store, { readers, clock: parts.clock, router, cut, signal });
  for await (const records of view.pages()) {
    total.records += records.length;
    for (const record of records) total.bytes += bytesOfRecord(record);
    if (records.length > 0) yield { type: 'page', records };
  }
  const warnings = stale ? [STALE_WARNING] : [...view.warnings];
  if (wasBeingRestored || (await isBeingRestored())) {
    warnings.push('its restore was not finished, so it lacks records of the earlier backup');
  }
  yield { type: 'store-end', ...total, pausedMs: view.pausedMs, warnings };
}

/** A router waits for the shard that holds its map. */
async function routerOf(
  host: StoreHost,
  store: string,
  signal: AbortSignal,
): Promise<ShardedKv | undefined> {
  using limit = deadline(host.parts.clock, OPEN_MS, signal);
  try {
    return await host.router(store, limit.signal);
  } catch (cause) {
    if (signal.aborted || !limit.signal.aborted) throw cause;
    const message = `shard 0 of store '${store}' did not open within ${OPEN_MS} ms; bring it back, or back up the other stores by name`;
    throw new KvError('KV_UNAVAILABLE', message, { cause });
  }
}

function manifestOf({ catalog, parts }: StoreHost, objectStores: number | undefined): Section {
  const createdAtMs = parts.agreedClock.now();
  const mayExpire = [...catalog.stores.values()].some(({ config }) => config) || undefined;
  return { type: 'manifest', cluster: parts.name, createdAtMs, mayExpire, objectStores };
}

function notFound(store: string, all: readonly string[]): ClusterError {
  const message = `there is no store '${store}'; the stores are [${all.join(', ')}]`;
  return new ClusterError('CLUSTER_STORE_NOT_FOUND', message);
}
