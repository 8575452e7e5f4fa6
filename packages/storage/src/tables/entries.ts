/**
 * The entries of one stored index. It has two forms of entry, which begin with `[null, table, n]`:
 *
 *     long     [...values, ...key] -> 0
 *     short    [...values]         -> key
 *
 * A plain index has only long entries. A unique index has short ones, so that a lookup, and the check
 * of a new record, are one point read. Both forms sort by values and then by key.
 *
 * Values can repeat in a unique index too, and their entries are then long. That is so if one of
 * them is `null`, which equals nothing. It is also so if the build has found several records with
 * them. The short entry then holds `SHARED`, which sends a lookup to the long ones. It stays until the
 * last of those is deleted, so that deleting a record puts nothing, and works on a full disk.
 */
import { encodeKeyParts } from '@ds/internal';
import type { KeyPart, TypedBounds } from '../typed/keys.ts';
import type { TypedTransaction } from '../typed/reader.ts';
import type { Scalar } from './definition.ts';
import { compareKeys, joined, LAST, type Parts } from './fields.ts';
import type { StoredIndex } from './layout.ts';

const LONG = 0;
const SHARED = true;

export class IndexEntries {
  readonly index: StoredIndex;
  readonly prefix: Parts;
  readonly #store: TypedTransaction;

  constructor(store: TypedTransaction, table: string, index: StoredIndex) {
    this.#store = store;
    this.index = index;
    this.prefix = [null, table, index.number];
  }

  /**
   * Whether a write of this record must maintain the index. The records that a build has yet to reach
   * are left to it, so that one which stops it can be repaired.
   */
  covers(key: Parts): boolean {
    const { build } = this.index;
    return build === undefined || compareKeys(key, build.lastKey) <= 0;
  }

  /** Whether no other record may have these values. */
  isExclusive(values: Parts): boolean {
    return this.index.isUnique && !values.includes(null);
  }

  /** Like `scan`, for the records with these exclusive values. */
  scanHolders(values: Parts, visit: (key: Parts) => boolean): void {
    const short = this.#keyOf(values);
    const holder = this.#store.get(short) as Parts | typeof SHARED | undefined;
    if (holder === SHARED) this.scan({ gte: short, lt: [...short, LAST] }, values, visit);
    else if (holder !== undefined) visit(holder);
  }

  /** Adds an entry. Exclusive values must have no holder. */
  add(values: Parts, key: Parts): void {
    if (this.isExclusive(values)) this.#store.put(this.#keyOf(values), key);
    else this.#store.put(this.#keyOf(values, key), LONG);
  }

  /** Adds an entry for the build, and returns the key of another record with its exclusive values. */
  addBesideHolders(values: Parts, key: Parts): Parts | undefined {
    const other = this.isExclusive(values) ? this.#firstHolder(values) : undefined;
    if (other === undefined) return void this.add(values, key);

    this.#store.put(this.#keyOf(values, key), LONG);
    this.#store.put(this.#keyOf(values, other), LONG);
    this.#store.put(this.#keyOf(values), SHARED);
    return other;
  }

  remove(values: Parts, key: Parts): void {
    const store = this.#store;
    const short = this.#keyOf(values);
    const isExclusive = this.isExclusive(values);
    const isLong = !isExclusive || store.get(short) === SHARED;
    store.delete(isLong ? this.#keyOf(values, key) : short);
    if (isExclusive && isLong && !this.#firstHolder(values)) store.delete(short);
  }

  /**
   * The bound between the page that ends with this record and the next page: the next begins at it
   * or, in reverse, ends before it. The record may have been deleted since.
   */
  boundAfter(values: Parts, key: Parts, reverse: boolean): readonly KeyPart[] {
    const short = this.#keyOf(values);
    const holder = this.isExclusive(values) ? this.#store.get(short) : undefined;
    if (!Array.isArray(holder)) return boundAfterKey(this.#keyOf(values, key), reverse);

    // A short entry stands for its holder, which may be another record by now, on either side.
    const order = compareKeys(holder, key);
    return order > 0 || (order === 0 && reverse) ? short : [...short, LAST];
  }

  /**
   * Passes the key of each record within `range` to `visit`, for as long as that returns true.
   * @param equal the leading values, which the whole range shares
   */
  scan(range: TypedBounds, equal: Parts, visit: (key: Parts) => boolean): void {
    const { isUnique, fields } = this.index;
    if (isUnique) {
      const keyStart = this.prefix.length + fields.length;
      for (const { key, value } of this.#store.range(range)) {
        if (value === SHARED) continue;
        if (!visit(value === LONG ? (key as Parts).slice(keyStart) : (value as Parts))) return;
      }
      return;
    }
    for (const rest of this.#store.keySuffixes(range, encodeKeyParts(this.#keyOf(equal)).length)) {
      if (!visit(Array.isArray(rest) ? rest.slice(fields.length - equal.length) : [rest])) return;
    }
  }

  #firstHolder(values: Parts): Parts | undefined {
    const keys: Parts[] = [];
    this.scanHolders(values, (key) => keys.push(key) < 1);
    return keys[0];
  }

  #keyOf(values: Parts, key?: Parts): Scalar[] {
    return joined(this.prefix, values, key);
  }
}

/** Like {@link IndexEntries.boundAfter}, for a key of the store that ends with the record's key. */
export function boundAfterKey(key: Parts, reverse: boolean): readonly KeyPart[] {
  return reverse ? key : [...key, LAST];
}
