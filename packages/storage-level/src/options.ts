/** The options of users, and those that abstract-level passes to its private methods. */
import { callable, type Fields, flag, object, validator } from '@ds/internal';
import { type Bounds, type DeleteRange, halfOpen } from '@ds/storage';
import type { YielderClock } from '@ds/storage/engine';
import type { AbstractDatabaseOptions, AbstractSnapshot } from 'abstract-level';
import { toStoredKey } from './stored-key.ts';

/** On `put`, `del`, `batch`, `clear` and the `write` of a chained batch. */
export interface SyncOption {
  /** Resolve only when the write would survive a power cut. @default that of the database */
  readonly sync?: boolean | undefined;
}

export interface StoreLevelOptions<K = string, V = string> extends AbstractDatabaseOptions<K, V> {
  /**
   * The `sync` of writes that do not set it. Use `true` for modules that never set it. @default
   * false
   */
  readonly sync?: boolean | undefined;
  /**
   * Whether there is a database already, asked before it is opened; `createIfMissing: false` and
   * `errorIfExists: true` need it. @default neither is supported
   */
  readonly exists?: (() => boolean | Promise<boolean>) | undefined;
  /**
   * Whether data outlives the process; for the manifest. Use false for a `MemoryStore`. @default
   * true
   */
  readonly permanence?: boolean | undefined;
  /** Decides when a loop of awaited calls lets the rest of the program run. @default systemClock */
  readonly clock?: YielderClock | undefined;
}

const encoding = validator('the name of an encoding, or one', (value) =>
  ['string', 'object'].includes(typeof value),
);

/** Every option of the constructor, Level's own among them. */
export const DATABASE_OPTIONS: Fields<StoreLevelOptions<unknown, unknown>> = {
  sync: flag,
  exists: callable,
  permanence: flag,
  clock: object<YielderClock>('a Clock', 'monotonic', 'setTimer'),
  keyEncoding: encoding,
  valueEncoding: encoding,
  createIfMissing: flag,
  errorIfExists: flag,
};

/** Of a read; Level holds the snapshot while the read goes on. */
export interface ReadOptions {
  readonly snapshot?: AbstractSnapshot | null | undefined;
}

/** Of an iterator or `clear`, encoded. Where a side is bounded twice the inclusive bound counts. */
export interface RangeOptions extends ReadOptions {
  readonly gt?: Uint8Array;
  readonly gte?: Uint8Array;
  readonly lt?: Uint8Array;
  readonly lte?: Uint8Array;
  readonly reverse: boolean;
  /** -1 for none. */
  readonly limit: number;
}

/** Of an iterator. */
export interface IteratorOptions extends RangeOptions {
  readonly keys?: boolean;
  readonly values?: boolean;
  readonly signal?: AbortSignal | null | undefined;
}

/** The bounds as the store takes them. They are copied, because the caller may reuse a buffer. */
export function storedBounds({ gt, gte, lt, lte, reverse }: RangeOptions): Bounds {
  return {
    ...(gte !== undefined
      ? { gte: storedBound(gte) }
      : gt !== undefined && { gt: storedBound(gt) }),
    ...(lte !== undefined
      ? { lte: storedBound(lte) }
      : lt !== undefined && { lt: storedBound(lt) }),
    reverse,
  };
}

/**
 * All keys within `bounds` as one operation. It uses only `gte` and `lt`: a store written for
 * release 78e7923 would ignore other bounds, and delete too much.
 */
export function deletionOf(bounds: Bounds): DeleteRange {
  const { lower: gte, upper: lt } = halfOpen(bounds);
  return { type: 'deleteRange', ...((gte ?? lt) ? { gte, lt } : { all: true }) };
}

function storedBound(bound: Uint8Array): Uint8Array {
  return new Uint8Array(toStoredKey(bound));
}
