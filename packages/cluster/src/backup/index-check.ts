/**
 * Checks, before a restore changes anything, that the indexes of a definition can hold its records.
 *
 * The first pass keeps only a hash of each unique entry, in 8 bytes. If two hashes are equal, a second
 * pass compares those entries themselves, and names the records.
 */
import { showKey, xxh32 } from '@ds/internal';
import { initialConfig } from '../raft-store/alter/configuration.ts';
import type { IndexConfig } from '../raft-store/format/config.ts';
import {
  entriesOf,
  type IndexEntry,
  UnindexableError,
} from '../raft-store/format/index-entries.ts';
import { bytesOf, dataKey, type Key } from '../raft-store/format/keys.ts';
import type { StoreRecord } from '../stores/backup-source/records.ts';
import { checkDefinition } from '../stores/definition.ts';
import type { StoreDefinition } from '../stores/store.ts';
import { rejected } from './restore-target.ts';

const REMEDY =
  'restore it with a definition without that index, correct the records, and add the index';

export class IndexCheck {
  readonly name: string;
  readonly #indexes: readonly IndexConfig[];
  readonly #nowMs: number;
  #hashes = new Float64Array(64);
  #count = 0;
  readonly #repeated = new Set<number>();
  /** The first record of each entry whose hash is repeated. */
  readonly #holders = new Map<Key, string>();

  constructor(name: string, definition: StoreDefinition, nowMs: number) {
    this.name = name;
    this.#indexes = initialConfig(checkDefinition(definition)).indexes;
    this.#nowMs = nowMs;
  }

  /** The first pass. */
  add(record: StoreRecord): void {
    for (const entry of this.#uniqueEntries(record)) {
      if (this.#count === this.#hashes.length) {
        const grown = new Float64Array(2 * this.#count);
        grown.set(this.#hashes);
        this.#hashes = grown;
      }
      this.#hashes[this.#count++] = hashOf(entry);
    }
  }

  /** Ends the first pass. Returns whether the second is needed. */
  findRepeatedHashes(): boolean {
    const sorted = this.#hashes.subarray(0, this.#count).sort();
    for (let at = 1; at < sorted.length; at += 1) {
      if (sorted[at] === sorted[at - 1]) this.#repeated.add(sorted[at]!);
    }
    return this.#repeated.size > 0;
  }

  /** The second pass. */
  rejectDuplicate(record: StoreRecord): void {
    for (const entry of this.#uniqueEntries(record)) {
      if (!this.#repeated.has(hashOf(entry))) continue;
      const holder = this.#holders.get(entry.key);
      const shown = showKey(record.key);
      if (holder !== undefined) {
        const problem = `${holder} and ${shown} collide in the unique index '${entry.index.name}'`;
        throw rejected(this, problem, REMEDY);
      }
      this.#holders.set(entry.key, shown);
    }
  }

  /** An expired record gives way to another one. */
  #uniqueEntries({ key, values, expiresAtMs = Infinity }: StoreRecord): IndexEntry[] {
    try {
      const entries = entriesOf(this.#indexes, dataKey(key), values[0]);
      return expiresAtMs <= this.#nowMs ? [] : entries.filter(({ isUnique }) => isUnique);
    } catch (error) {
      if (!(error instanceof UnindexableError)) throw error;
      throw rejected(this, error.message, `to do so, ${REMEDY}`);
    }
  }
}

/** 53 bits, which a number holds exactly. */
function hashOf({ key }: IndexEntry): number {
  const bytes = bytesOf(key);
  return (
    (xxh32(bytes, 0, bytes.length, 0) >>> 11) * 2 ** 32 + (xxh32(bytes, 0, bytes.length, 1) >>> 0)
  );
}
