/**
 * One replica's data in its engine: key states, the digest index, tombstones, hints, states that
 * were set aside, and metadata. See docs/format.md.
 *
 * Changes are visible to `get` immediately and are committed in groups, one durable batch at a
 * time. The Merkle tree reflects committed data, and is loaded from the index when first needed.
 *
 * The other replicas can complete quorums without this one, so no caller paces its disk. Its
 * unsynced changes are bounded instead: see `isBacklogged` and `isSaturated`.
 *
 * Invariant: the engine holds a prefix of the changes. If it rejects a group for lack of space, that
 * group and the one built on it are rolled back, as a crash would do, and the replica carries on.
 */

import { sleep } from '@ds/clock';
import { byteString, prefixedKey, successor } from '@ds/internal';
import { DiskSpace, type KvError, type PageRequest } from '@ds/kv';
import type { Entry, Operation } from '@ds/storage';
import { compareBytes, isResourceExhausted } from '@ds/storage/internal';
import { decodeState, summarizeState, valuesOf } from '../conflicts/key-state.ts';
import { storageFailure } from '../recovery/storage-failure.ts';
import { leafOf } from './membership.ts';
import { digestOf, MerkleTree } from './merkle-tree.ts';
import type { Page, Pair } from './messages.ts';
import { encodeMetadata, METADATA_KEY, type Metadata } from './metadata.ts';
import type { Settings } from './options.ts';
import { isBloated } from './version-vectors.ts';

export const DATA = 0x64;
export const HINT = 0x68;
export const INDEX = 0x69;
/** The keys whose states are tombstones or have bloated version vectors. */
export const COLLECTABLE = 0x74;
export const SET_ASIDE = 0x78;
type Table = Change['table'] | typeof INDEX | typeof COLLECTABLE;

const NOTHING = new Uint8Array(0);
const LEAVES = 65_536;
const BACKLOGGED_BYTES = 8 * 2 ** 20;
const SATURATED_BYTES = 32 * 2 ** 20;
/** The entries read between two yields to the event loop. */
export const SCAN_ENTRIES = 2048;

interface Change {
  readonly table: typeof DATA | typeof HINT | typeof SET_ASIDE;
  readonly key: Uint8Array;
  readonly before: Uint8Array | undefined;
  after: Uint8Array | undefined;
}

class Group {
  readonly changes = new Map<string, Change>();
  bytes = 0;
  resolve!: () => void;
  reject!: (error: unknown) => void;
  readonly done = new Promise<void>((resolve, reject) => {
    this.resolve = resolve;
    this.reject = reject;
  });
}

export interface ReplicaEvents {
  /** Changes that peers may already have received were undone. */
  onRollback(): void;
  onSpaceChange(): void;
  /** A commit has ended while the replica was backlogged. */
  onDrain(): void;
}

type Counters = Pick<Metadata, 'keys' | 'tombstones' | 'hints' | 'hintBytes' | 'setAside'>;

export class Replica {
  readonly metadata: Metadata;
  /** The generation of the last commit that is durable. */
  generation: number;
  failure: KvError | undefined;
  readonly space: DiskSpace;
  readonly #settings: Settings;
  readonly #events: ReplicaEvents;
  #committed: Counters;
  readonly #tree = new MerkleTree();
  #loadedLeaves = 0;
  #open: Group | undefined;
  #committing: Group | undefined;
  #committingSince = 0;
  #betweenCommits: (() => void)[] = [];

  constructor(settings: Settings, metadata: Metadata, events: ReplicaEvents) {
    this.#settings = settings;
    this.#events = events;
    this.metadata = metadata;
    this.generation = metadata.generation;
    this.#committed = countersOf(metadata);
    const onChange = (): void => {
      // The metadata may have changed while nothing could be committed.
      if (!this.space.isFull) void this.save();
      events.onSpaceChange();
    };
    this.space = new DiskSpace({ store: settings.store, clock: settings.clock, onChange });
  }

  /** The size of the changes that are not durable yet. */
  get backlogBytes(): number {
    return (this.#open?.bytes ?? 0) + (this.#committing?.bytes ?? 0);
  }

  /** Whether new writes must wait before this node coordinates them. */
  get isBacklogged(): boolean {
    return this.backlogBytes >= BACKLOGGED_BYTES;
  }

  /** Whether the backlog has not moved for as long as a write may wait. */
  get isStalled(): boolean {
    if (!this.isBacklogged || this.#committing === undefined) return false;
    const { clock, timeoutMs } = this.#settings;
    return clock.monotonic() - this.#committingSince >= timeoutMs / 2;
  }

  /** Whether the states of peers must be declined too. Hints and anti-entropy make up for them. */
  get isSaturated(): boolean {
    return this.backlogBytes >= SATURATED_BYTES;
  }

  /**
   * Whether a change may be added to the next commit. On a full disk only deletions may, because
   * any other change would make the engine reject the whole group of changes.
   */
  hasRoomFor(before: Uint8Array | undefined, after: Uint8Array): boolean {
    return !this.space.isFull || isDeletion(before, after);
  }

  get(table: Change['table'], key: Uint8Array): Uint8Array | undefined {
    const stored = prefixedKey(table, key);
    if (this.#open !== undefined || this.#committing !== undefined) {
      const id = byteString(stored);
      const change = this.#open?.changes.get(id) ?? this.#committing?.changes.get(id);
      if (change !== undefined) return change.after;
    }
    try {
      return this.#settings.store.get(stored);
    } catch (cause) {
      throw storageFailure(cause);
    }
  }

  /** Replaces `before`, the result of `get` in this tick, and resolves when that is durable. */
  set(
    table: Change['table'],
    key: Uint8Array,
    before: Uint8Array | undefined,
    after: Uint8Array | undefined,
  ): Promise<void> {
    const group = this.#group();
    const id = byteString(prefixedKey(table, key));
    const change = group.changes.get(id);
    group.bytes += (after?.length ?? 0) - (change?.after?.length ?? 0);
    if (change === undefined) {
      group.changes.set(id, { table, key, before, after });
      group.bytes += key.length + (before?.length ?? 0);
    } else change.after = after;
    const added = Number(after !== undefined) - Number(before !== undefined);
    if (table === SET_ASIDE) this.metadata.setAside += added;
    if (table === HINT) {
      this.metadata.hints += added;
      this.metadata.hintBytes += hintBytes(key, after) - hintBytes(key, before);
    }
    return group.done;
  }

  /** Commits the metadata. */
  save(): Promise<void> {
    return this.#group().done;
  }

  /** Resolves when all changes so far are durable. */
  flushed(): Promise<void> {
    if (this.failure) return Promise.reject(this.failure);
    return (this.#open ?? this.#committing)?.done ?? Promise.resolve();
  }

  /** A page of committed entries, of at most `maxStateBytes` unless it has only one. */
  scan(table: Table, { gte, lt, limit, reverse }: PageRequest): Page {
    const pairs: Pair[] = [];
    const end = lt === undefined ? Uint8Array.of(table + 1) : prefixedKey(table, lt);
    let bytes = 0;
    for (const { key, value } of this.#range(prefixedKey(table, gte), end, reverse)) {
      bytes += key.length + value.length + 12;
      const full = pairs.length >= limit || bytes > this.#settings.maxStateBytes;
      if (full && pairs.length > 0) return [pairs, true];
      pairs.push([key.slice(1), value]);
    }
    return [pairs, false];
  }

  /** The committed entries of a table, page by page, yielding to the event loop in between. */
  async *pages(table: Table, signal: AbortSignal): AsyncIterable<Pair[]> {
    for (let gte: Uint8Array = NOTHING; ; await sleep(this.#settings.clock, 0, signal)) {
      const page = { gte, lt: undefined, limit: SCAN_ENTRIES, reverse: false };
      const [pairs, more] = this.scan(table, page);
      if (pairs.length > 0) yield pairs;
      if (!more) return;
      gte = successor(pairs.at(-1)![0]);
    }
  }

  /** A page of the index entries of `leaves`, which must ascend, from the index key `gte` on. */
  digests(leaves: readonly number[], gte: Uint8Array): Page {
    const pairs: Pair[] = [];
    let bytes = 0;
    for (const leaf of leaves) {
      const first = leafKey(leaf);
      const start =
        compareBytes(first, prefixedKey(INDEX, gte)) > 0 ? first : prefixedKey(INDEX, gte);
      for (const { key, value } of this.#range(start, leafKey(leaf + 1), false)) {
        bytes += key.length + value.length + 12;
        const full = pairs.length >= SCAN_ENTRIES || bytes > this.#settings.maxStateBytes;
        if (full) return [pairs, true];
        pairs.push([key.slice(1), value]);
      }
    }
    return [pairs, false];
  }

  /** The tree of all changes made before the call. */
  async tree(signal: AbortSignal): Promise<MerkleTree> {
    await this.flushed();
    while (this.#loadedLeaves < LEAVES) {
      await new Promise<void>((resolve, reject) => {
        const load = (): void => {
          try {
            resolve(this.#loadLeaves());
          } catch (error) {
            reject(error);
          }
        };
        if (this.#committing === undefined) load();
        else this.#betweenCommits.push(load);
      });
      if (this.#loadedLeaves < LEAVES) await sleep(this.#settings.clock, 0, signal);
    }
    return this.#tree;
  }

  #loadLeaves(): void {
    const digests: [number, Uint8Array][] = [];
    let end = LEAVES;
    for (const { key, value } of this.#range(leafKey(this.#loadedLeaves), leafKey(LEAVES), false)) {
      const leaf = (key[1]! << 8) | key[2]!;
      if (digests.length >= SCAN_ENTRIES && leaf !== digests.at(-1)![0]) {
        end = leaf;
        break;
      }
      digests.push([leaf, value]);
    }
    for (const [leaf, digest] of digests) this.#tree.toggle(leaf, digest);
    this.#loadedLeaves = end;
  }

  *#range(gte: Uint8Array, lt: Uint8Array, reverse: boolean): Iterable<Entry> {
    try {
      if (compareBytes(gte, lt) < 0) yield* this.#settings.store.range({ gte, lt, reverse });
    } catch (cause) {
      throw storageFailure(cause);
    }
  }

  #group(): Group {
    if (this.#open === undefined) {
      this.#open = new Group();
      // Not every change has a caller that waits. `failure` reports the error to later calls.
      this.#open.done.catch(() => {});
      // Start the commit two microtasks later. The writes to peers are sent after one, so the peers
      // can start work before this node spends time on encoding its own batch.
      if (this.#committing === undefined)
        void Promise.resolve()
          .then()
          .then(() => this.#commit());
    }
    return this.#open;
  }

  async #commit(): Promise<void> {
    while (this.#open !== undefined) {
      const group = this.#open;
      this.#open = undefined;
      this.#committing = group;
      this.#committingSince = this.#settings.clock.monotonic();
      try {
        if (this.failure) throw this.failure;
        const toggles: [number, Uint8Array][] = [];
        const generation = ++this.metadata.generation;
        const batch = this.#batch(group, toggles);
        const counters = countersOf(this.metadata);
        await this.space.write(batch, { durable: true, useReserve: !grows(group) });
        this.generation = generation;
        this.#committed = counters;
        for (const [leaf, digest] of toggles) {
          if (leaf < this.#loadedLeaves) this.#tree.toggle(leaf, digest);
        }
        group.resolve();
      } catch (cause) {
        if (isResourceExhausted(cause)) this.#rollBack(group, this.space.refusal(cause));
        else {
          this.failure ??= storageFailure(cause);
          group.reject(this.failure);
        }
      }
      const wasBacklogged = this.isBacklogged;
      this.#committing = undefined;
      for (const task of this.#betweenCommits.splice(0)) task();
      // Deferred, because a change made between two commits would start a second loop.
      if (wasBacklogged) void Promise.resolve().then(() => this.#events.onDrain());
    }
  }

  #rollBack(group: Group, refusal: KvError): void {
    const undone = this.#open === undefined ? [group] : [group, this.#open];
    this.#open = undefined;
    Object.assign(this.metadata, this.#committed);
    for (const { reject } of undone) reject(refusal);
    if (undone.every(({ changes }) => changes.size === 0)) return;
    this.#events.onRollback();
    // The metadata alone may fit into the engine's reserve.
    void this.save();
  }

  #batch({ changes }: Group, toggles: [number, Uint8Array][]): Operation[] {
    const batch: Operation[] = [];
    const store = (key: Uint8Array, value: Uint8Array | undefined): void => {
      batch.push(value === undefined ? { type: 'delete', key } : { type: 'put', key, value });
    };
    for (const { table, key, before, after } of changes.values()) {
      store(prefixedKey(table, key), after);
      if (table !== DATA) continue;
      const leaf = leafOf(key);
      const digest = after && digestOf(key, after);
      store(leafKey(leaf, key), digest);
      if (digest) toggles.push([leaf, digest]);
      if (before && leaf < this.#loadedLeaves) toggles.push([leaf, digestOf(key, before)]);
      const old = kindOf(before, this.#settings.replicas);
      const next = kindOf(after, this.#settings.replicas);
      const wasDeleted = old === 'tombstone';
      const isDeleted = next === 'tombstone';
      if (isDeleted || next === 'bloated') store(prefixedKey(COLLECTABLE, key), NOTHING);
      else if (wasDeleted || old === 'bloated') store(prefixedKey(COLLECTABLE, key), undefined);
      this.metadata.tombstones += Number(isDeleted) - Number(wasDeleted);
      this.metadata.keys += Number(!!after && !isDeleted) - Number(!!before && !wasDeleted);
    }
    store(METADATA_KEY, encodeMetadata(this.metadata));
    return batch;
  }
}

function kindOf(
  state: Uint8Array | undefined,
  replicas: number,
): 'absent' | 'tombstone' | 'bloated' | 'live' {
  if (state === undefined) return 'absent';
  const { writers, hasValue } = summarizeState(state);
  if (!hasValue) return 'tombstone';
  return writers > replicas && isBloated(decodeState(state), replicas) ? 'bloated' : 'live';
}

function countersOf({ keys, tombstones, hints, hintBytes, setAside }: Metadata): Counters {
  return { keys, tombstones, hints, hintBytes, setAside };
}

/** Whether the change leaves no value, or fewer values and fewer bytes. */
function isDeletion(before: Uint8Array | undefined, after: Uint8Array): boolean {
  const values = valuesOf(decodeState(after)).length;
  if (values === 0) return true;
  return !!before && after.length < before.length && values < valuesOf(decodeState(before)).length;
}

function grows({ changes }: Group): boolean {
  for (const { before, after } of changes.values()) {
    if (after !== undefined && !isDeletion(before, after)) return true;
  }
  return false;
}

export function hintBytes(key: Uint8Array, state: Uint8Array | undefined): number {
  return state === undefined ? 0 : key.length + state.length;
}

function leafKey(leaf: number, key: Uint8Array = NOTHING): Uint8Array {
  const stored = new Uint8Array(key.length + 3);
  stored[0] = INDEX + (leaf >>> 16);
  stored[1] = leaf >>> 8;
  stored[2] = leaf;
  stored.set(key, 3);
  // Past the last leaf, the bound is the start of the next table.
  return leaf === LEAVES ? stored.subarray(0, 1) : stored;
}
