/**
 * The format of claims. A transaction that keeps losing conflicts claims what it reads, and all
 * other writers of the store then wait for it. `@ds/txn` writes the claims and documents them in
 * its docs/format.md. Keys in this file are strings with one character per byte.
 *
 * A claim can also hold back writes by their effect: that they delete a key, or add an entry to an
 * index. Each such effect has a lock name, a string that is treated like one more key of the write.
 */
import { byteString, crc32 } from '@ds/internal';
import { RESERVED_PREFIX } from './format.ts';
import type { IndexedAs } from './hooks.ts';

/**
 * A range from `lower` up to `upper` that a transaction has claimed. It is a range of keys or, if
 * `lower` is a lock name, a range of lock names.
 */
export interface ClaimedSpan {
  readonly lower: string;
  readonly upper: string | undefined;
}

/** What some transactions of one process read. Later writers must not write it. */
export interface Claim {
  readonly id: string;
  /** Changes with every heartbeat. */
  readonly beat: number;
  /** How many of its members were decided. Waiters see by it that the queue advances. */
  readonly decided?: number;
  /** The CRC-32 of each key or lock name. */
  readonly keys: readonly number[];
  readonly spans: readonly ClaimedSpan[];
}

const FORMAT = 1;
const LOCKS = `${RESERVED_PREFIX}lock/`;
const DELETES = `${LOCKS}d/`;
/** No byte is as large as this character. */
const AFTER_ALL = '\u0100';

const indexLocks = (index: string): string => `${LOCKS}i/${index}/`;

function isClaim({ id, beat, decided = 0, keys, spans }: Claim): boolean {
  return (
    typeof id === 'string' &&
    [beat, decided, ...keys].every(Number.isSafeInteger) &&
    Array.isArray(keys) &&
    spans.every(({ lower, upper = '' }) => typeof lower === 'string' && typeof upper === 'string')
  );
}

/** The value of the queue key: the claims of waiting processes, in order. */
export const Claims = {
  hash: (key: string): number => crc32(Uint8Array.from(key, (each) => each.charCodeAt(0))),

  /** Whether the claim holds back a write with these keys and lock names. */
  covers({ keys, spans }: Claim, written: Iterable<string>): boolean {
    for (const key of written) {
      if (spans.some((span) => LockNames.isIn(key, span))) return true;
      if (keys.includes(Claims.hash(key))) return true;
    }
    return false;
  },

  encode: (claims: readonly Claim[]): Uint8Array =>
    new TextEncoder().encode(JSON.stringify({ format: FORMAT, claims })),

  /** Returns undefined for a malformed value or another format. */
  decode(value: Uint8Array): Claim[] | undefined {
    try {
      const { format, claims } = JSON.parse(
        new TextDecoder('utf-8', { fatal: true }).decode(value),
      );
      return format === FORMAT && claims.every(isClaim) ? claims : undefined;
    } catch {
      return undefined;
    }
  },
};

/** The names for the effects of a write. They are never stored as keys. */
export const LockNames = {
  is: (key: string): boolean => key.startsWith(LOCKS),

  /** A span of keys has no lock names, although they sort among the keys. */
  isIn(key: string, { lower, upper }: ClaimedSpan): boolean {
    const isWithin = key >= lower && (upper === undefined || key < upper);
    return isWithin && LockNames.is(key) === LockNames.is(lower);
  },

  ofDelete: (key: string): string => DELETES + key,

  /**
   * The lock name of a write's index entry. In a unique index, the name omits the record's key.
   * Writes that give different records the same index key then share a name, and exclude each
   * other.
   */
  ofEntry: (key: string, { index, indexKey, isUnique }: IndexedAs): string =>
    indexLocks(index) + byteString(indexKey) + (isUnique ? '' : key),

  allDeletes: (): ClaimedSpan => ({ lower: DELETES, upper: DELETES + AFTER_ALL }),

  /** The entries of an interval of an index, or all of them. */
  entries(
    index: string,
    interval?: { readonly gte: Uint8Array; readonly lt: Uint8Array },
  ): ClaimedSpan {
    const prefix = indexLocks(index);
    if (interval === undefined) return { lower: prefix, upper: prefix + AFTER_ALL };
    return { lower: prefix + byteString(interval.gte), upper: prefix + byteString(interval.lt) };
  },
};
