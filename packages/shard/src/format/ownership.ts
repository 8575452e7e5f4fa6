/**
 * Ownership keys and shard identities.
 *
 * The map says where to look, and the ownership key decides. A router reads the key of a range,
 * and fences every call on that version. It serves a key only if the state is `'serving'` and the
 * key is within both the map's range and the ownership's span. So any write of an ownership key
 * rejects all calls routed before it.
 */
import { decodeDocument, encodeDocument, isCount } from './document.ts';
import { type Span, toBytes } from './keys.ts';
import { systemKey } from './layout.ts';

const STATES = ['serving', 'frozen', 'importing', 'released'] as const;

export interface Ownership extends Span {
  readonly state: (typeof STATES)[number];
  /**
   * The epoch of a map that was stored before this write. A router refreshes its map to at least
   * this epoch before it serves, and so learns of a new index.
   */
  readonly epoch: number;
}

/** Marks a `Kv` as one shard of one sharded store. */
export interface Identity {
  readonly name: string;
  readonly storeId: string;
  readonly shard: string;
  readonly number: number;
  /** The layout, for rebuilding the map. Absent if 0.3.0 wrote the identity. */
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
