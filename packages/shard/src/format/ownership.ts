/**
 * Encodes two kinds of record in a shard: its ownership keys, which say what ranges it serves, and
 * its identity, which says what shard of what store it is.
 *
 * The map only tells a router where to look, and the shard's ownership key decides. A router reads
 * the ownership key of a range, and makes every call conditional on that key's version. Any write
 * of an ownership key therefore makes the shard reject all calls that were routed before it. The
 * router uses the shard for a key only if the state is `'serving'`, and both the map's range and
 * the ownership key contain that key.
 */
import { decodeDocument, encodeDocument, isCount } from './document.ts';
import { type Span, toBytes } from './keys.ts';
import { systemKey } from './layout.ts';

const STATES = ['serving', 'frozen', 'importing', 'released'] as const;

export interface Ownership extends Span {
  readonly state: (typeof STATES)[number];
  /**
   * The epoch of the map when this ownership key was written. A router loads a map of at least this
   * epoch before it uses the range, which is how it learns of a new index.
   */
  readonly epoch: number;
}

/** Marks a `Kv` as one shard of one sharded store. */
export interface Identity {
  readonly name: string;
  readonly storeId: string;
  readonly shard: string;
  readonly number: number;
  /** The layout, for rebuilding the map. The oldest stored identities lack it. */
  readonly by?: 'range' | 'hash' | undefined;
  readonly slots?: number | undefined;
  readonly partitioned?: boolean | undefined;
}

export const IDENTITY_KEY: Uint8Array = /* @__PURE__ */ systemKey('identity');

export function ownershipKey(rangeId: number): Uint8Array {
  return systemKey('ownership', toBytes('the range id', `${rangeId}`));
}

export function encodeOwnership({ state, epoch, start, end }: Ownership): Uint8Array {
  return encodeDocument('ownership', { state, epoch, start, end });
}

/** @throws {KvError} `KV_CORRUPT` */
export function decodeOwnership(stored: Uint8Array): Ownership {
  return decodeDocument<Ownership>(
    'ownership',
    stored,
    ({ state, epoch, start, end = start }) =>
      STATES.includes(state) &&
      isCount(epoch) &&
      start instanceof Uint8Array &&
      end instanceof Uint8Array,
  );
}

export function encodeIdentity(identity: Identity): Uint8Array {
  const { name, storeId, shard, number, by, slots, partitioned } = identity;
  return encodeDocument('identity', { name, storeId, shard, number, by, slots, partitioned });
}

/** @throws {KvError} `KV_CORRUPT` */
export function decodeIdentity(stored: Uint8Array): Identity {
  return decodeDocument<Identity>(
    'identity',
    stored,
    ({ name, storeId, shard, number }) =>
      [name, storeId, shard].every((text) => typeof text === 'string') && isCount(number),
  );
}
