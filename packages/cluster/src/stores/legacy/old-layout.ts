/**
 * Translates between the shards of a store of 0.4.0 and the `ClientView` of the store that replaces
 * it. With several shards, a router (`@ds/shard`, docs/format.md) has stored these:
 *
 *     in a shard                        in the view
 *     a placement key                   the user's key
 *     00 10, shard number, rest         \0txn/@<shard number>/<rest>, as transactions name it
 *     the marker of transactions        itself, once for all shards
 *     any other system key              \0txn/shard/<shard>/<system key>
 */
import { byteString, concat, prefixEnd } from '@ds/internal';
import type { PageRequest } from '@ds/kv';
import { RESERVED_PREFIX } from '@ds/kv/internal';
import {
  dataKey,
  layoutOf,
  type Layout as NewLayout,
  NOTHING,
  shardOf,
  utf8,
} from '@ds/raft-store/internal';
import {
  DATA_START,
  decodeEnvelope,
  encodeEnvelope,
  Layout,
  slotOf,
  slotStart,
  systemKey,
} from '@ds/shard/internal';
import { compareBytes } from '@ds/storage/internal';
import { type Definition, partitionKeyOf } from '../definition.ts';
import { MARKER } from '../layered/index.ts';
import { isKey } from './seal.ts';

export type Bounds = Pick<PageRequest, 'gte' | 'lt'>;

/** The keys of the view that a range or a watch of a shard covers. */
export interface Section extends Bounds {
  /**
   * Converts a key of the view, between this section's `gte` and `lt`, to the key under which the
   * old shard stored it. Returns undefined if the key belongs to another shard, which is possible
   * because hashing spreads the keys of one range over all shards.
   */
  storedKeyOf(key: Uint8Array): Uint8Array | undefined;
}

export interface OldShard {
  keyOf(stored: Uint8Array): Uint8Array;
  /**
   * The inverse of `keyOf`. Undefined for a key of another shard, and for the marker of
   * transactions, which the view holds once for all shards.
   */
  storedKeyOf(key: Uint8Array): Uint8Array | undefined;
  valueOf(storedKey: Uint8Array, stored: Uint8Array): Uint8Array;
  storedValueOf(storedKey: Uint8Array, value: Uint8Array): Uint8Array;
  isSystemKey(stored: Uint8Array): boolean;
  /**
   * Converts a range of stored keys to the view. The range must lie within one of three groups: the
   * pinned keys (prefix `00 10`), the other system keys, or the user's keys.
   */
  sectionOf(stored: Bounds): Section;
}

const STORED_PINNED = systemKey('pinned');
const PINNED = utf8(`${RESERVED_PREFIX}@`);
const SYSTEM = `${RESERVED_PREFIX}shard/`;

const UNROUTED: OldShard = {
  keyOf: (stored) => stored,
  storedKeyOf: (key) => key,
  valueOf: (_, stored) => stored,
  storedValueOf: (_, value) => value,
  isSystemKey: () => false,
  sectionOf: ({ gte, lt }) => ({ gte, lt, storedKeyOf: (key) => key }),
};

export function oldShardOf(definition: Definition, shard: number): OldShard {
  return definition.shards === 1 ? UNROUTED : new RoutedShard(definition, shard);
}

class RoutedShard implements OldShard {
  readonly #shard: number;
  readonly #layout: Layout;
  /** By range, both formats assign a key to the same shard. */
  readonly #ranges: NewLayout | undefined;
  readonly #systemPrefix: Uint8Array;
  readonly #pinnedPrefix: Uint8Array;

  constructor(definition: Definition, shard: number) {
    const { splitAt, shards, partitionDelimiter } = definition;
    this.#shard = shard;
    this.#layout = new Layout({
      by: splitAt ? 'range' : 'hash',
      slots: splitAt ? 1 : shards,
      partitionKey: partitionKeyOf(partitionDelimiter),
    });
    this.#ranges = splitAt && layoutOf(definition, 1, []);
    this.#systemPrefix = utf8(`${SYSTEM}${shard}/`);
    // A router numbers its shards from 1.
    this.#pinnedPrefix = concat(PINNED, utf8(`${shard + 1}/`));
  }

  keyOf(stored: Uint8Array): Uint8Array {
    if (!this.isSystemKey(stored)) return this.#layout.userKey(stored);
    if (isKey(stored, MARKER)) return stored;
    return startsWith(stored, STORED_PINNED)
      ? concat(PINNED, stored.subarray(STORED_PINNED.length))
      : concat(this.#systemPrefix, stored);
  }

  storedKeyOf(key: Uint8Array): Uint8Array | undefined {
    if (startsWith(key, this.#systemPrefix)) return key.subarray(this.#systemPrefix.length);
    if (!startsWith(key, this.#pinnedPrefix)) return this.#placed(key);
    return concat(STORED_PINNED, key.subarray(PINNED.length));
  }

  /** Keys never moved and had no indexes, so an envelope only escapes a value. */
  valueOf(storedKey: Uint8Array, stored: Uint8Array): Uint8Array {
    return this.isSystemKey(storedKey) ? stored : decodeEnvelope(stored).value!;
  }

  storedValueOf(storedKey: Uint8Array, value: Uint8Array): Uint8Array {
    return this.isSystemKey(storedKey) ? value : encodeEnvelope({ value, attachments: [] });
  }

  isSystemKey(stored: Uint8Array): boolean {
    return stored.length > 0 && compareBytes(stored, DATA_START) < 0;
  }

  sectionOf(bounds: Bounds): Section {
    if (startsWith(bounds.gte, STORED_PINNED)) return renamed(bounds, STORED_PINNED, PINNED);
    if (this.isSystemKey(bounds.gte)) return renamed(bounds, NOTHING, this.#systemPrefix);
    const storedKeyOf = (key: Uint8Array): Uint8Array | undefined => this.#placed(key);
    if (this.#ranges === undefined) {
      return { ...renamed(bounds, slotStart(this.#shard), NOTHING), storedKeyOf };
    }
    const unplaced = (bound: Uint8Array): Uint8Array => this.#layout.userKey(bound);
    return { gte: unplaced(bounds.gte), lt: bounds.lt && unplaced(bounds.lt), storedKeyOf };
  }

  #placed(key: Uint8Array): Uint8Array | undefined {
    const isSystem =
      key[0] === 0 &&
      (isKey(key, MARKER) || startsWith(key, PINNED) || byteString(key).startsWith(SYSTEM));
    if (isSystem) return undefined;
    const placed = this.#layout.place(key);
    const owner = this.#ranges ? shardOf(this.#ranges, dataKey(key)) : slotOf(placed);
    return owner === this.#shard ? placed : undefined;
  }
}

/** The part of `bounds` under the prefix `from`, with `to` in its place. */
function renamed({ gte, lt }: Bounds, from: Uint8Array, to: Uint8Array): Section {
  const rename = (bound: Uint8Array | undefined): Uint8Array | undefined => {
    if (bound && startsWith(bound, from)) return concat(to, bound.subarray(from.length));
    return bound && compareBytes(bound, from) < 0 ? to : prefixEnd(to);
  };
  const storedKeyOf = (key: Uint8Array): Uint8Array => concat(from, key.subarray(to.length));
  const lower = rename(gte);
  return { gte: lower ?? to, lt: lower ? rename(lt) : to, storedKeyOf };
}

function startsWith(key: Uint8Array, prefix: Uint8Array): boolean {
  return compareBytes(key.subarray(0, prefix.length), prefix) === 0;
}
