/**
 * Checks, before a restore changes anything, that the indexes of a definition can hold its records.
 *
 * The first pass keeps only a hash of each unique entry, in 8 bytes. If two hashes are equal, a
 * further pass compares those entries themselves, and names the records.
 *
 * An expired record is never a reason to reject a backup: it is omitted if an index might refuse it.
 * The others are written, so that the cluster's clock decides on them, and not this process's.
 */
import { byteString, showKey, xxh32 } from '@ds/internal';
import { UnindexableError, type UniqueEntry, uniqueEntriesOf } from '@ds/raft-store/internal';
import type { StoreDefinition } from '../../interfaces/store.ts';
import { RELEASE } from '../../releases/features.ts';
import type { StoreRecord } from '../../stores/backup-source/record-pages.ts';
import { checkDefinition } from '../../stores/definition.ts';
import { rejected } from './restore-stores-target.ts';

const REMEDY =
  'restore it with a definition without that index, correct the records, and add the index';
/** Bounds the memory of a pass. Nearly every suspect is a duplicate, which ends the check. */
const SUSPECTS_PER_PASS = 1_024;
/** Added to the hash, which is even, so that the entries of expired records sort beside their rivals. */
const EXPIRED = 1;

export class IndexCheck {
  readonly name: string;
  readonly #entriesOf: ReturnType<typeof uniqueEntriesOf>;
  readonly #nowMs: number;
  #hashes = new Float64Array(64);
  #count = 0;
  /** How many of the sorted hashes were searched for suspects. */
  #searched = 0;
  /** The hashes of this pass that several unexpired entries have. */
  readonly #suspects = new Set<number>();
  /** The first record of each entry with such a hash. */
  readonly #holders = new Map<string, Uint8Array>();

  constructor(name: string, definition: StoreDefinition, nowMs: number) {
    this.name = name;
    this.#entriesOf = uniqueEntriesOf(checkDefinition(definition), RELEASE);
    this.#nowMs = nowMs;
  }

  /** The first pass. */
  add(record: StoreRecord): void {
    const flag = this.#isExpired(record) ? EXPIRED : 0;
    for (const entry of this.#uniqueEntries(record) ?? []) {
      if (this.#count === this.#hashes.length) {
        const grown = new Float64Array(2 * this.#count);
        grown.set(this.#hashes);
        this.#hashes = grown;
      }
      this.#hashes[this.#count++] = hashOf(entry) + flag;
    }
  }

  /** Ends a pass. Returns whether another is needed. */
  findSuspects(): boolean {
    if (this.#searched === 0) this.#hashes = this.#hashes.subarray(0, this.#count).sort();
    this.#suspects.clear();
    this.#holders.clear();
    while (this.#searched < this.#count && this.#suspects.size < SUSPECTS_PER_PASS) {
      const hash = this.#hashes[this.#searched++]!;
      const isRepeated = hash === this.#hashes[this.#searched];
      if (isRepeated && hash % 2 !== EXPIRED) this.#suspects.add(hash);
    }
    return this.#suspects.size > 0;
  }

  /** The further passes. */
  rejectDuplicate(record: StoreRecord): void {
    if (this.#isExpired(record)) return;
    for (const entry of this.#uniqueEntries(record) ?? []) {
      if (!this.#suspects.has(hashOf(entry))) continue;
      const holder = this.#holders.get(byteString(entry.key)) ?? record.key;
      // A backup without a quorum may have a moving key from both of its shards.
      if (byteString(holder) !== byteString(record.key)) {
        const records = `${showKey(holder)} and ${showKey(record.key)}`;
        throw rejected(this, `${records} collide in the unique index '${entry.index}'`, REMEDY);
      }
      this.#holders.set(byteString(entry.key), new Uint8Array(record.key));
    }
  }

  /** After the last pass: whether the record has expired, and writing it might fail. */
  omits(record: StoreRecord): boolean {
    if (!this.#isExpired(record)) return false;
    const entries = this.#uniqueEntries(record);
    return entries === undefined || entries.some((entry) => this.#isContested(hashOf(entry)));
  }

  /** Whether several entries have the hash, expired or not. A binary search finds the first. */
  #isContested(hash: number): boolean {
    let low = 0;
    for (let high = this.#count; low < high;) {
      const middle = (low + high) >>> 1;
      if (this.#hashes[middle]! < hash) low = middle + 1;
      else high = middle;
    }
    const second = this.#hashes[low + 1];
    return second === hash || second === hash + EXPIRED;
  }

  #isExpired({ expiresAtMs = Infinity }: StoreRecord): boolean {
    return expiresAtMs <= this.#nowMs;
  }

  /** Undefined for an expired record that an index cannot hold. */
  #uniqueEntries(record: StoreRecord): UniqueEntry[] | undefined {
    try {
      return this.#entriesOf(record.key, record.values[0]);
    } catch (error) {
      if (!(error instanceof UnindexableError)) throw error;
      if (this.#isExpired(record)) return undefined;
      throw rejected(this, error.message, `to do so, ${REMEDY}`);
    }
  }
}

/** An even integer of 53 bits, which a number holds exactly. */
function hashOf({ key: bytes }: UniqueEntry): number {
  const high = xxh32(bytes, 0, bytes.length, 0) >>> 12;
  const low = xxh32(bytes, 0, bytes.length, 1) >>> 0;
  return 2 * (high * 2 ** 32 + low);
}
