/**
 * Builds and drops indexes while writes and moves continue. Both operations have three steps:
 *
 * 1. Change the index's state in the map.
 * 2. Rewrite every ownership key. Shards now reject the calls of routers that have not seen the new
 *    state, so every later write adds or removes its own entries.
 * 3. Sweep: visit all records, to update those that nobody writes. Each is rewritten by
 *    compare-and-set, and keeps the version that users see.
 *
 * Every step is idempotent, so any router can resume the work, and several may run concurrently.
 */
import type { Bookmark, Consistency } from '@ds/kv';
import { indexChanged } from '../diagnostics.ts';
import { hasCode, ShardError } from '../errors.ts';
import type { Attachment, StoredRecord } from '../format/envelope.ts';
import { compare } from '../format/keys.ts';
import type { ShardMap } from '../format/map.ts';
import { definitionOf, type ListedIndex, notReady } from '../index-entries/definition.ts';
import type { IndexPage, Interval } from '../index-entries/query.ts';
import { moverOf } from '../moves/mover.ts';
import { send } from '../routing/reads.ts';
import { Rerouted, type Route, type Router } from '../routing/router.ts';
import { replaceRecord, unchanged } from '../routing/writes.ts';
import { recordPages, settled, withRecord } from './records.ts';

const CHECKPOINT_RECORDS = 1024;

/** The options of every call on an {@link Index}. */
export interface IndexCallOptions {
  /** Rejects the call with `signal.reason`. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Options of {@link Index.query}. With a global index, `consistency` and `bookmark` do not make the
 * query wait for the index to catch up. They govern how the records are read.
 */
export interface IndexReadOptions extends IndexCallOptions {
  /** The read level. @default the store's */
  readonly consistency?: Consistency | undefined;
  /** A session token, which the query advances. */
  readonly bookmark?: Bookmark | undefined;
}

/** Options of {@link Index.build} and {@link Index.drop}. */
export interface IndexBuildOptions extends IndexCallOptions {
  /** Receives the number of records that this call has scanned. */
  readonly onProgress?: ((progress: { readonly records: number }) => void) | undefined;
}

/** The result of {@link Index.verify}. */
export interface IndexReport {
  /** Whether no entry is missing or extra, and no key of a unique index is shared. */
  readonly ok: boolean;
  /** The records that were checked. */
  readonly records: number;
  /** The index entries that were checked. */
  readonly entries: number;
  /** Entries that a record should have and the index lacks. */
  readonly missing: number;
  /** Entries that match no record. */
  readonly extra: number;
  /** For a unique index: the records that share a key with an earlier one. */
  readonly duplicates?: number;
  /** The keys of up to 100 affected records. */
  readonly keys: Uint8Array[];
}

/** The part of an index that depends on its scope. */
export interface IndexDriver {
  /**
   * Returns all the attachments, such as index entries, that a record must have when the build or
   * drop has visited it. Returns undefined if the record needs no change.
   */
  sweep(index: ListedIndex, record: StoredRecord): readonly Attachment[] | undefined;
  /** Called after the sweep, before the index becomes ready or leaves the map. */
  finish(index: ListedIndex, call: IndexCallOptions): Promise<void>;
  query(index: ListedIndex, interval: Interval, call: IndexReadOptions): Promise<IndexPage>;
  verify(index: ListedIndex, call: IndexCallOptions): Promise<IndexReport>;
  /** Whether the entries of a record in a built index differ from what the function gives now. */
  differs(index: ListedIndex, record: StoredRecord, call: IndexCallOptions): Promise<boolean>;
}

export type Drivers = Readonly<Record<ListedIndex['scope'], IndexDriver>>;

export function listed(map: ShardMap, name: string): ListedIndex | undefined {
  return map.indexes.find((each) => each.name === name);
}

export async function build(
  router: Router,
  drivers: Drivers,
  name: string,
  options: IndexBuildOptions,
): Promise<void> {
  const { signal } = options;
  const { scope = 'local' } = definitionOf(router.options.definitions, name);
  if (listed(await router.refresh(signal), name)?.state === 'dropping')
    await drop(router, drivers, name, { signal });
  const index = (await change(router, name, signal, (now, { nextId, epoch }) =>
    now ? now : { name, id: nextId, listedAt: epoch + 1, scope, state: 'building' },
  ))!;
  if (index.scope !== scope) {
    throw new ShardError(
      'SHARD_MISMATCH',
      `index '${name}' was built as ${index.scope}, but is defined as ${scope}; drop it first`,
    );
  }
  if (index.state === 'ready') return;
  if (index.state === 'building') await sweep(router, drivers[scope], index, options);
  const built = await change(router, name, signal, (now) =>
    now?.id === index.id && now.state === 'building'
      ? { ...now, state: 'ready', checkpoint: undefined }
      : now,
  );
  if (built?.state !== 'ready') throw notReady(name, built);
}

export async function drop(
  router: Router,
  drivers: Drivers,
  name: string,
  options: IndexBuildOptions,
): Promise<void> {
  const { signal } = options;
  let index = listed(await router.refresh(signal), name);
  const id = index?.id;
  while (index && index.id === id && index.state !== 'dropping') {
    // Queries under an older map are fenced off while writers still maintain the index.
    await change(router, name, signal, (now) =>
      now && now.id === id && now.state === 'ready' ? { ...now, state: 'building' } : now,
    );
    await moverOf(router).rewriteOwnership({ signal });
    index = await change(router, name, signal, (now) =>
      now && now.id === id && now.state === 'building'
        ? { ...now, state: 'dropping', checkpoint: undefined }
        : now,
    );
  }
  if (!index || index.id !== id) return;
  await sweep(router, drivers[index.scope], index, options);
  await change(router, name, signal, (now) => (now?.id === id ? undefined : now));
}

/** Replaces the listing of an index, unless `next` returns its argument. Resolves to the listing. */
async function change(
  router: Router,
  name: string,
  signal: AbortSignal | undefined,
  next: (now: ListedIndex | undefined, map: ShardMap) => ListedIndex | undefined,
): Promise<ListedIndex | undefined> {
  let before: ListedIndex | undefined;
  const map = await router.updateMap((map) => {
    before = listed(map, name);
    const after = next(before, map);
    if (after === before) return undefined;
    const others = map.indexes.filter((each) => each !== before);
    return {
      ...map,
      nextId: map.nextId + (before ? 0 : 1),
      indexes: after ? [...others, after] : others,
    };
  }, signal);
  const index = listed(map, name);
  if (index?.state !== before?.state && indexChanged.hasSubscribers) {
    indexChanged.publish({ name: map.name, index: name, state: index?.state });
  }
  return index;
}

/** Ends early if another router changes the state of the index. */
async function sweep(
  router: Router,
  driver: IndexDriver,
  index: ListedIndex,
  { onProgress, signal }: IndexBuildOptions,
): Promise<void> {
  const call = { signal };
  const isSame = (now = listed(router.map, index.name)): boolean =>
    now?.id === index.id && now.state === index.state;
  const rewrite = async (record: StoredRecord | undefined, route: Route): Promise<void> => {
    // `isSame` uses the cached map, which may be out of date. That is safe: the route was loaded
    // before this check, so the shard rejects the write if the index's state has changed since.
    const attachments = record && isSame() ? driver.sweep(index, record) : undefined;
    if (!record || !attachments) return;
    const writes = replaceRecord(
      router,
      record.key,
      record,
      { ...record, attachments },
      unchanged(record),
    );
    try {
      await send(router, [route], call, (fence) => route.shard.kv.batch(writes, { fence, signal }));
    } catch (cause) {
      signal?.throwIfAborted();
      throw hasCode(cause, 'KV_UNCERTAIN')
        ? new Rerouted('a rewrite was not acknowledged', { cause })
        : cause;
    }
  };
  await moverOf(router).rewriteOwnership(call);
  let scanned = 0;
  let saved = 0;
  for await (const { shard, records, next } of recordPages(router, call, index.checkpoint)) {
    await settled(
      records.map((record) => withRecord(router, record.key, call, rewrite, { shard, record })),
    );
    if (!isSame()) return;
    scanned += records.length;
    if (next && scanned - saved >= CHECKPOINT_RECORDS) {
      saved = scanned;
      await change(router, index.name, signal, (now) =>
        now && isSame(now) && (!now.checkpoint || compare(now.checkpoint, next) < 0)
          ? { ...now, checkpoint: next }
          : now,
      );
    }
    onProgress?.({ records: scanned });
  }
  await driver.finish(index, call);
}
