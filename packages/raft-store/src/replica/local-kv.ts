/** One replica as a read-only `Kv`: the source of watches, backups and health reports. */
import {
  type Change,
  createKv,
  type Entry,
  type Guarantees,
  type Kv,
  KvError,
  MAX_PAGE_BYTES,
  type Page,
  type PageRequest,
  WatchHub,
} from '@ds/kv';
import type { Reader } from '@ds/storage';
import { isReserved, weakView } from '../coordinator/committed-reader.ts';
import { spanOfPage } from '../coordinator/plain-calls.ts';
import { entryOf, type Item } from '../format/items.ts';
import { dataKey, type Key, spanOf, userKeyOf } from '../format/keys.ts';
import { isOwn } from '../format/placement.ts';
import { legacyValueOf } from '../legacy/client-view.ts';
import type { ShardMachine } from './machine.ts';
import { isAnyPrepared } from './reads.ts';
import type { ShardServer } from './server.ts';
import type { ShardEvent, ShardState } from './shard-state.ts';

const WAIT_MS = 4_000;

export function openLocalKv(server: ShardServer, guarantees: Guarantees): Kv {
  const { machine } = server;
  const { state } = machine;

  async function when(holds: () => boolean): Promise<void> {
    if (await server.until(WAIT_MS, holds)) return;
    throw new KvError(
      'KV_UNAVAILABLE',
      'the replica is waiting for a transaction, a cutover or its disk',
    );
  }

  async function confirm(): Promise<void> {
    await server.confirm().catch((cause: Error) => {
      throw new KvError('KV_UNAVAILABLE', cause.message, { cause });
    });
  }

  /** An expired key is listed until the janitor deletes it, which the watch then reports. */
  async function list(page: PageRequest): Promise<Page> {
    const isStable = (): boolean => !machine.isApplying && state.config?.previous === undefined;
    while (!isStable()) await when(isStable);
    return pageOf(state, machine.reader, page, (key, item) =>
      isReserved(key) || !state.isOwnRow({ key, item }) ? undefined : weakView(key, item, 0),
    );
  }

  const hub = new WatchHub({ list });

  function publish(event: ShardEvent): void {
    if (event === 'reset') hub.reset();
    else if (!isReserved(event.key) && !event.item?.isLegacyIntent) {
      const key = userKeyOf(event.key);
      hub.publish(
        event.item ? { type: 'put', ...entryOf(key, event.item) } : { type: 'delete', key },
      );
    }
  }

  let watches = 0;
  machine.onApplied = (events) => {
    for (const event of events) publish(event);
    server.waiters.check();
  };

  async function* watch(prefix: Uint8Array, signal: AbortSignal): AsyncGenerator<Change> {
    // The listing includes every write that was acknowledged before the watch began.
    await confirm();
    const writers = state.locks.writersOf(spanOf(dataKey(prefix)));
    await when(() => !isAnyPrepared(machine, writers));
    watches += 1;
    state.events ??= [];
    try {
      yield* hub.watch(prefix, signal);
    } finally {
      if (--watches === 0) state.events = undefined;
    }
  }

  return createKv({
    guarantees,
    async get(key) {
      await confirm();
      const item = state.item(machine.reader, dataKey(key));
      return item && entryOf(key, item);
    },
    /** For a backup without a quorum, and so like a snapshot. */
    async range(page, { consistency }) {
      if (consistency !== 'stale') await confirm();
      while (!machine.isSettled) await when(() => machine.isSettled);
      return pageOf(state, machine.reader, page, backupView(state));
    },
    write: () =>
      Promise.reject(new KvError('KV_UNSUPPORTED', 'a replica is written through its store')),
    watch,
    async snapshot() {
      await confirm();
      const writers = [...state.locks.prepared.values()].filter(
        ({ commit }) => commit.writes.length > 0,
      );
      await when(() => !isAnyPrepared(machine, writers));
      while (machine.isApplying) await when(() => !machine.isApplying);
      const snapshot = machine.snapshot();
      const view = backupView(state);
      return {
        range: (page) => pageOf(state, snapshot, page, view),
        release: () => snapshot.release(),
      };
    },
    health: async () => machine.reader.health?.() ?? {},
    close: async () => server.close(),
  });
}

/** Reads a machine that no longer changes, as a backup does. */
export function backupPageOf({ state, reader }: ShardMachine, page: PageRequest): Page {
  return pageOf(state, reader, page, backupView(state));
}

function pageOf(
  state: ShardState,
  reader: Reader,
  page: PageRequest,
  view: (key: Key, item: Item) => Item | undefined,
): Page {
  const entries: Entry[] = [];
  let bytes = 0;
  for (const { key, item: stored } of state.rows(reader, spanOfPage(page), page.reverse)) {
    const item = view(key, stored);
    if (item === undefined) continue;
    if (entries.length === page.limit || bytes >= MAX_PAGE_BYTES) return { entries, more: true };
    entries.push(entryOf(userKeyOf(key), item));
    bytes += key.length + item.value.length;
  }
  return { entries, more: false };
}

/**
 * Values are in the format of `@ds/kv/intents`, as those of every store with transactions. During a
 * cutover, only the former shard of a key has all its changes.
 */
function backupView(state: ShardState): (key: Key, item: Item) => Item | undefined {
  const layout = state.config?.previous ?? state.config?.layout;
  return (key, item) =>
    layout && isOwn(layout, state.shard, key, item)
      ? { ...item, value: legacyValueOf(key, item) }
      : undefined;
}
