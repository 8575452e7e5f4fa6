/**
 * Multi-version reads over a store that holds one version.
 *
 * A commit adds versions in memory. They stay until they are durable and every open snapshot sees
 * them. Before the store overwrites a value that a snapshot still sees, that value is saved as the
 * key's oldest version. So a read that finds no version can use the store, and its result is
 * durable. A snapshot is only a sequence number and costs the engine nothing.
 */

import { SortedKeys } from '@ds/internal';
import type { Reader } from '@ds/storage';
import { type Change, mergeRows, type Row, type Scan, type Value } from '../attempt.ts';
import { boundsOf, bytesOfKey, type Key, keyOfBytes } from '../keys.ts';

export interface Version {
  /** The commit that wrote it; 0 for a value saved from the store. */
  sequence: number;
  value: Value;
  older: Version | undefined;
}

/** The keys of the commits up to `sequence` that were synced together. */
interface Synced {
  readonly sequence: number;
  readonly keys: readonly Key[];
  next?: Synced;
}

export class Versions {
  /** The latest commit. */
  sequence = 0;
  readonly #store: Reader;
  #latest = new Map<Key, Version>();
  /** The keys of `#latest`, from a range until none is left. */
  #order: SortedKeys | undefined;
  /** The number of open snapshots of each sequence number, oldest first. */
  readonly #snapshots = new Map<number, number>();
  /** No open snapshot is newer. */
  #newestSnapshot = -1;
  #firstSynced: Synced | undefined;
  #lastSynced: Synced | undefined;

  constructor(store: Reader) {
    this.#store = store;
  }

  get size(): number {
    return this.#latest.size;
  }

  openSnapshot(): number {
    const { sequence } = this;
    this.#snapshots.set(sequence, (this.#snapshots.get(sequence) ?? 0) + 1);
    this.#newestSnapshot = sequence;
    return sequence;
  }

  closeSnapshot(snapshot: number): void {
    const count = this.#snapshots.get(snapshot)!;
    if (count > 1) this.#snapshots.set(snapshot, count - 1);
    else this.#snapshots.delete(snapshot);
    if (this.#snapshots.size === 0) this.#newestSnapshot = -1;
    if (count === 1) this.#prune();
  }

  /** The version that `snapshot` sees, or `undefined` if that is the store's. */
  find(key: Key, snapshot: number): Version | undefined {
    return versionAt(this.#latest.get(key), snapshot);
  }

  /** The latest commit that wrote `key`, if its version is still in memory. */
  lastWrite(key: Key): number | undefined {
    return this.#latest.get(key)?.sequence;
  }

  /** @param ownWrites in the order of `scan` */
  range(scan: Scan, snapshot: number, ownWrites: readonly Change[]): Row[] {
    // Each own write hides at most one row.
    const wider = { ...scan, limit: scan.limit + ownWrites.length };
    const rows = mergeRows(this.#storedRows(scan), this.#visible(scan, snapshot), wider);
    return ownWrites.length === 0 ? rows : mergeRows(rows, ownWrites.values(), scan);
  }

  *#storedRows({ span, reverse }: Scan): Generator<Row> {
    for (const { key, value } of this.#store.range({ ...boundsOf(span), reverse })) {
      yield [keyOfBytes(key), value];
    }
  }

  *#visible(scan: Scan, snapshot: number): Generator<Change, void> {
    if (this.#latest.size === 0) return;
    this.#order ??= new SortedKeys(this.#latest.keys());
    for (const key of this.#order.within(scan)) {
      const version = this.find(key, snapshot);
      if (version) yield [key, version.value];
    }
  }

  /** Adds a version to the commit `sequence`. */
  add(key: Key, value: Value): void {
    const { sequence } = this;
    const older = this.#latest.get(key);
    if (older === undefined) this.#order?.add(key);
    if (older === undefined || older.sequence <= this.#newestSnapshot) {
      this.#latest.set(key, { sequence, value, older });
    } else {
      // No snapshot sees the previous version.
      older.sequence = sequence;
      older.value = value;
    }
  }

  /** Must be called before the store receives a write of these keys. */
  preserve(keys: readonly Key[]): void {
    if (this.#snapshots.size === 0) return;
    const horizon = this.#horizon();
    for (const key of keys) {
      let version = this.#latest.get(key)!;
      while (version.sequence > horizon) {
        version.older ??= {
          sequence: 0,
          value: this.#store.get(bytesOfKey(key)),
          older: undefined,
        };
        version = version.older;
      }
    }
  }

  /** The store has synced the commits up to `sequence`, which wrote `keys`. */
  synced(sequence: number, keys: readonly Key[]): void {
    const synced: Synced = { sequence, keys };
    if (this.#lastSynced) this.#lastSynced.next = synced;
    else this.#firstSynced = synced;
    this.#lastSynced = synced;
    this.#prune();
  }

  #forget(key: Key): void {
    this.#latest.delete(key);
    if (this.#latest.size === 0) this.#order = undefined;
    else this.#order?.delete(key);
  }

  #horizon(): number {
    return this.#snapshots.keys().next().value ?? this.sequence;
  }

  #prune(): void {
    if (this.#firstSynced === undefined) return;
    const horizon = this.#horizon();
    for (; this.#firstSynced; this.#firstSynced = this.#firstSynced.next) {
      const { sequence, keys } = this.#firstSynced;
      if (sequence > horizon) return;
      for (const key of keys) {
        const latest = this.#latest.get(key)!;
        if (latest.sequence <= sequence) this.#forget(key);
        else {
          const oldest = versionAt(latest, horizon);
          if (oldest) oldest.older = undefined;
        }
      }
      // V8 links a map's outgrown tables, so one long-lived map would keep pruned versions alive.
      if (this.#latest.size <= keys.length) this.#latest = new Map(this.#latest);
    }
    this.#lastSynced = undefined;
  }
}

function versionAt(latest: Version | undefined, snapshot: number): Version | undefined {
  let version = latest;
  while (version !== undefined && version.sequence > snapshot) version = version.older;
  return version;
}
