/**
 * Snapshots, for a neighbor that needs changes that the log no longer holds.
 *
 * 1. The sender reads one state of its data in pages.
 * 2. The receiver stages the pages in its engine, and keeps serving calls.
 * 3. It joins them with its own data, which may hold writes that the sender lacks. Calls wait, since
 *    a partial join could show an effect before its cause. The join is idempotent, and the next
 *    start repeats an interrupted one, as does the end of a full disk.
 *
 * Invariant: the join drops a value only if the other side has seen and superseded it, so neither
 * an empty nor an outdated sender can erase anything.
 */
import { sleep } from '@ds/clock';
import { KvError } from '@ds/kv';
import type { KeyValueStore } from '@ds/storage';
import { compareBytes } from '@ds/storage/internal';
import { compareDots } from '../conflicts/key-state.ts';
import { type Change, covers, joinValues, type Value, type Vector, vectorOf } from './causality.ts';
import {
  BlockWriter,
  corrupt,
  DATA,
  decodeBlock,
  decodeValues,
  GONE,
  numberedKey,
  STAGED,
} from './format.ts';
import { isRefusal, type Replica, sizeOf } from './replica.ts';
import type { Update } from './transaction.ts';
import type { VectorEntry } from './version-vector.ts';

type Staged = Change & Value;

const REPLICATED = { gte: Uint8Array.of(DATA), lte: Uint8Array.of(GONE, 0xff) };
const CLEAR_STAGED = { type: 'deleteRange', prefix: Uint8Array.of(STAGED) } as const;
const INSTALL_BATCH_KEYS = 2048;
const INSTALL_BATCH_BYTES = 2 ** 20;

/** The sender's half. Construct it within `replica.read`. */
export class OutgoingSnapshot {
  readonly vector: readonly VectorEntry[];
  readonly #pages: Generator<Uint8Array, undefined>;
  #index = 0;
  #page: Uint8Array | undefined;
  #failure: { readonly error: unknown } | undefined;

  constructor(replica: Replica) {
    this.vector = [...replica.versions.entries.values()];
    this.#pages = pagesOf(replica.settings.store, replica.settings.batchBytes);
    // A range reads the state at the start of its iteration.
    this.#page = this.#pages.next().value;
  }

  /** The current page again, or the next one. Null after the last. */
  page(index: number): Uint8Array | null {
    if (this.#failure) throw this.#failure.error;
    if (index === this.#index + 1) {
      try {
        this.#page = this.#pages.next().value;
      } catch (error) {
        // A generator that has thrown is done, which a repeated request would take for the end.
        this.#failure = { error };
        throw error;
      }
      this.#index = index;
    }
    if (index !== this.#index) throw new RangeError(`page ${index} was requested out of order`);
    return this.#page ?? null;
  }

  release(): void {
    this.#pages.return(undefined);
  }
}

function* pagesOf(store: KeyValueStore, pageBytes: number): Generator<Uint8Array, undefined> {
  const block = new BlockWriter();
  for (const { key, value } of store.range(REPLICATED)) {
    for (const each of decodeValues(value)) {
      block.add({ ...each, replica: 0, sequence: 0, key, replaces: [] });
      if (block.length >= pageBytes) yield block.take();
    }
  }
  if (block.length > 0) yield block.take();
}

/** Stages and installs a snapshot. A replica must receive one snapshot at a time. */
export async function receiveSnapshot(
  replica: Replica,
  vector: readonly VectorEntry[],
  fetch: (index: number) => Promise<Uint8Array | null>,
): Promise<void> {
  if (replica.space.isFull) throw replica.space.refusal();
  const theirs = vectorOf(vector);
  try {
    const pages = await stage(replica, theirs, fetch);
    await replica.exclusively(async () => {
      replica.checkInstalled();
      await checkJoin(replica, theirs, pages);
      await replica.commit([], {
        metadata: { ...replica.metadata, installing: { vector, pages } },
      });
      await finishInstallation(replica);
    });
  } catch (error) {
    // Returns the space of the staged pages, unless the installation has begun and needs them.
    if (isRefusal(error) && !replica.metadata.installing) {
      await replica.exclusively(() => finishInstallation(replica));
    }
    throw error;
  }
}

/** Stores the sender's pages, and resolves with their number. */
async function stage(
  replica: Replica,
  theirs: Vector,
  fetch: (index: number) => Promise<Uint8Array | null>,
): Promise<number> {
  let pages = 0;
  let last: Staged | undefined;
  for (let value = await fetch(0); value !== null; value = await fetch(++pages)) {
    for (const each of decodeBlock(value)) {
      const isSorted = !last || (compareBytes(last.key, each.key) || compareDots(last, each)) < 0;
      if (!isSorted || !each.value || !covers(theirs, each)) throw corrupt('an invalid snapshot');
      last = each as typeof last;
    }
    const put = { type: 'put', key: numberedKey(STAGED, pages), value } as const;
    await replica.exclusively(() => {
      replica.checkInstalled();
      return replica.store([put], {});
    });
  }
  return pages;
}

/** A dry run, which refuses a join that cannot be completed before anything is overwritten. */
async function checkJoin(replica: Replica, theirs: Vector, pages: number): Promise<void> {
  const { store, clock } = replica.settings;
  let bytes = 0;
  for (const updates of joinStaged(replica, theirs, pages)) {
    for (const { key, values } of updates) {
      replica.check(key, values);
      bytes += key.length + sizeOf(values);
    }
    await sleep(clock, 0, replica.closing.signal);
  }
  const { freeBytes = bytes } = store.status();
  if (freeBytes >= bytes) return;
  const message = `a snapshot needs ${bytes} bytes, but ${freeBytes} are free; free disk space`;
  throw new KvError('KV_UNAVAILABLE', message);
}

/** Completes the installation that the metadata records, if any, and drops all staged pages. */
export async function finishInstallation(replica: Replica): Promise<void> {
  const { installing } = replica.metadata;
  const { vector, pages } = installing ?? { vector: [], pages: 0 };
  try {
    for (const updates of installing ? joinStaged(replica, vectorOf(vector), pages) : []) {
      // No call is served until the join ends, which also frees the staged pages.
      await replica.commit(updates, { metadata: replica.metadata, useReserve: true });
    }
    await replica.commit([], {
      metadata: { ...replica.metadata, installing: null },
      batch: [CLEAR_STAGED],
      vector: replica.versions.joined(vector),
      // The log lacks the changes that arrived in the snapshot.
      floor: vector.filter((origin) => !covers(replica.vector, origin)),
      useReserve: true,
    });
    if (installing) replica.watches.reset();
  } catch (cause) {
    throw isRefusal(cause) ? cause : replica.fail(cause);
  }
}

/** A merge join of the stored and the staged keys. Yields the changed keys in bounded batches. */
function* joinStaged(replica: Replica, theirVector: Vector, pages: number): Generator<Update[]> {
  const { store } = replica.settings;
  const stored = store.range(REPLICATED)[Symbol.iterator]();
  const staged = stagedValues(store, pages);
  try {
    let [local, remote] = [stored.next(), staged.next()];
    let [updates, keys, bytes]: [Update[], number, number] = [[], 0, 0];
    while (!local.done || !remote.done) {
      const isLocal =
        remote.done || (!local.done && compareBytes(local.value.key, remote.value.key) <= 0);
      const key: Uint8Array = isLocal ? local.value.key : remote.value.key;
      const ours = decodeValues(isLocal ? local.value.value : undefined);
      if (isLocal) local = stored.next();
      const theirs: Value[] = [];
      for (; !remote.done && compareBytes(remote.value.key, key) === 0; remote = staged.next()) {
        theirs.push(remote.value);
      }
      const values = joinValues(ours, replica.vector, theirs, theirVector);
      if (values.length !== ours.length || values.some((each, at) => each !== ours[at])) {
        updates.push({ key, existed: ours.length > 0, values });
      }
      bytes += sizeOf(values);
      if (++keys < INSTALL_BATCH_KEYS && bytes < INSTALL_BATCH_BYTES) continue;
      yield updates;
      [updates, keys, bytes] = [[], 0, 0];
    }
    yield updates;
  } finally {
    stored.return?.();
  }
}

function* stagedValues(store: KeyValueStore, pages: number): Generator<Staged> {
  for (let index = 0; index < pages; index += 1) {
    yield* decodeBlock(store.get(numberedKey(STAGED, index))) as Staged[];
  }
}
