/**
 * The data of one shard: its items, and what is kept with them in the same atomic write. A change
 * of a key also changes its local index entries, its place in the expiry index, and the change log.
 *
 * The fields are a cache of the stored state. After a failed command they are loaded again.
 */

import { byteString } from '@ds/internal';
import { RESERVED_PREFIX } from '@ds/kv/internal';
import type { Reader, Transaction } from '@ds/storage';
import {
  type Decoder,
  decode,
  type Encoder,
  NOTHING,
  Scratch,
  scratch,
  textOf,
  utf8,
} from '../format/codec.ts';
import { type Config, checkConfig, hasNullElements, type IndexConfig } from '../format/config.ts';
import { decodeItem, type Item, writeChange, writeItem } from '../format/items.ts';
import { bytesOf, type Key, numberText, SPACE, type Span, userKeyOf } from '../format/keys.ts';
import type { Commit } from '../format/operations.ts';
import { isOwn } from '../format/placement.ts';
import { entriesOf, isCovered, missingFrom, storedEntriesOf } from '../indexes/entries.ts';
import { assert } from '../invariant.ts';
import { ExpiringItems } from './expiring-items.ts';
import { type Footprint, Locks } from './locks.ts';
import { Outbox } from './outbox.ts';

export interface Counters {
  /** The highest version so far. */
  sequence: number;
  /** The change log holds the offsets from `logStart` up to `logEnd`. */
  logStart: number;
  logEnd: number;
  /**
   * While this and `mayHaveLegacyIntents` are false, a put need not read the value that it
   * replaces, unless an index covers the key.
   */
  mayExpire: boolean;
  mayHaveLegacyIntents: boolean;
}

/** For watches: a changed data key, or a change of the keys that the shard owns. */
export type ShardEvent = { readonly key: Key; readonly item: Item | undefined } | 'reset';

export interface Row {
  readonly key: Key;
  readonly item: Item;
  readonly stored: Uint8Array;
}

const FORMAT = 1;
/** The same layout. The number marks a shard whose configuration `hasNullElements`. */
const NULL_ELEMENTS_FORMAT = 2;
/**
 * The prefix of the records of legacy transactions. Each is deleted after its transaction.
 * Users cannot read these keys, so such a deletion does not advance `lastDeletion`.
 */
const LEGACY_RECORDS = SPACE.data + RESERVED_PREFIX;
const COUNTERS_KEY = bytesOf(SPACE.counters);
const CONFIG_KEY = bytesOf(SPACE.config);
/** `changes.put` copies its value. An item has its own buffer, because a logged change contains it. */
const itemScratch = new Scratch();

export class ShardState {
  readonly shard: number;
  /** Undefined until the store's creation has configured the shard. */
  config: Config | undefined;
  localIndexes: readonly IndexConfig[] = [];
  globalIndexes: readonly IndexConfig[] = [];
  counters: Counters = freshCounters();
  locks: Locks = new Locks();
  readonly outbox: Outbox = new Outbox();
  readonly expiring: ExpiringItems = new ExpiringItems();
  /** No key was deleted after this sequence number. Not stored, so only an upper bound. */
  lastDeletion = 0;
  /** No key expires before this time. Not stored, so only a lower bound. */
  nextExpiryMs = 0;
  /** Counts the writes of keys with a TTL. Not stored; it paces their deletion. */
  ttlWrites = 0;
  /** Undefined while the shard has no watch. */
  events: ShardEvent[] | undefined;

  constructor(shard: number) {
    this.shard = shard;
  }

  load(reader: Reader): void {
    const counters = reader.get(COUNTERS_KEY);
    const config = reader.get(CONFIG_KEY);
    this.counters = counters ? decode(readCounters, counters) : freshCounters();
    this.#adopt(config && checkConfig(JSON.parse(textOf(config))));
    const { logStart, logEnd } = this.counters;
    assert(logStart <= logEnd, 'the change log does not start after its end');
    this.locks = new Locks();
    this.expiring.clear();
    this.lastDeletion = this.counters.sequence;
    this.nextExpiryMs = 0;
    this.outbox.load(reader);
  }

  saveCounters(changes: Transaction): void {
    changes.put(COUNTERS_KEY, scratch.encode(writeCounters, this));
    this.outbox.save(changes);
  }

  /** A new layout goes into the change log, where it tells the feed to change shards. */
  configure(changes: Transaction, config: Config, timeMs: number): void {
    const former = this.config;
    assert(config.epoch > (former?.epoch ?? 0), 'the epoch of the configuration only rises');
    assert(this.locks.isEmpty, 'the configuration changes only while no part is prepared');
    changes.put(CONFIG_KEY, utf8(JSON.stringify(config)));
    this.#adopt(config);
    this.counters.sequence = Math.max(this.counters.sequence, config.minVersion);
    if (former === undefined || former.layout.epoch === config.layout.epoch) return;
    this.#log(changes, SPACE.config, utf8(JSON.stringify(config.layout)), timeMs);
    this.events?.push('reset');
  }

  item(reader: Reader, key: Key): Item | undefined {
    const stored = reader.get(bytesOf(key));
    return stored && decodeItem(stored);
  }

  /**
   * All items in `span`. During a move, some may belong to another shard: filter with `isOwnRow`.
   */
  *rows(reader: Reader, { lower, upper }: Span, reverse = false): Generator<Row> {
    for (const { key, value } of reader.range({
      gte: bytesOf(lower),
      lt: bytesOf(upper),
      reverse,
    })) {
      yield { key: byteString(key), item: decodeItem(value), stored: value };
    }
  }

  isOwnRow({ key, item }: Pick<Row, 'key' | 'item'>): boolean {
    const { isMoving, layout } = this.config!;
    return !isMoving || isOwn(layout, this.shard, key, item);
  }

  /** Applies a user's write. Undefined deletes the key. */
  write(changes: Transaction, key: Key, item: Item | undefined, timeMs: number): void {
    const { config } = this;
    assert(config !== undefined, 'a shard is configured before its first write');
    const stored = this.store(changes, key, item);
    if (stored === undefined) return;
    const { isMoving, feed } = config;
    const isData = key[0] === SPACE.data;
    if (isMoving || (feed && isData)) this.#log(changes, key, stored, timeMs);
    if (isData) this.events?.push({ key, item });
  }

  /**
   * Changes an item without logging it, as a move does. Returns its encoding, which is empty after
   * a delete, or undefined if there was nothing to delete. The next call overwrites it.
   * @param known the stored item, if the caller has just read it
   */
  store(
    changes: Transaction,
    key: Key,
    item: Item | undefined,
    known?: Item,
  ): Uint8Array | undefined {
    const { counters } = this;
    const isIndexed = this.localIndexes.length > 0 && isCovered(this.localIndexes, key);
    const needsFormer = item === undefined || isIndexed || counters.mayExpire;
    // A remembered item has no value, which the entries of an index are derived from.
    const remembered = isIndexed ? undefined : this.expiring.get(key);
    const former = known ?? remembered ?? (needsFormer ? this.item(changes, key) : undefined);
    this.expiring.forget(key);
    if (item === undefined && former === undefined) return undefined;
    if (isIndexed) this.#replaceEntries(changes, key, former, item);
    if (former?.expiresAtMs) changes.delete(expiryKey(former.expiresAtMs, key));
    if (item === undefined) {
      changes.delete(bytesOf(key));
      if (!key.startsWith(LEGACY_RECORDS)) this.lastDeletion = counters.sequence;
      return NOTHING;
    }
    if (item.expiresAtMs !== 0) {
      changes.put(expiryKey(item.expiresAtMs, key), NOTHING);
      counters.mayExpire = true;
      this.ttlWrites += 1;
      this.nextExpiryMs = Math.min(this.nextExpiryMs, item.expiresAtMs);
    }
    counters.mayHaveLegacyIntents ||= item.isLegacyIntent;
    const stored = itemScratch.encode(writeItem, item);
    changes.put(bytesOf(key), stored);
    return stored;
  }

  putEntry(changes: Transaction, entry: Key, record: Key, version: number): void {
    const item = { version, expiresAtMs: 0, isLegacyIntent: false, value: userKeyOf(record) };
    changes.put(bytesOf(entry), itemScratch.encode(writeItem, item));
  }

  /** @throws {UnindexableError} */
  footprintOf(reader: Reader, commit: Commit): Footprint {
    const writes = commit.writes.map(({ key }) => key);
    for (const { type, key, value } of this.localIndexes.length > 0 ? commit.writes : []) {
      if (!isCovered(this.localIndexes, key)) continue;
      const before = storedEntriesOf(
        this.localIndexes,
        key,
        indexedValueOf(this.item(reader, key)),
      );
      const after = entriesOf(this.localIndexes, key, type === 'put' ? value : undefined);
      for (const entry of [...missingFrom(after, before), ...missingFrom(before, after)]) {
        writes.push(entry.key);
      }
    }
    return { reads: commit.checks.map(({ key }) => key), spans: commit.spans, writes };
  }

  #replaceEntries(
    changes: Transaction,
    key: Key,
    former: Item | undefined,
    item: Item | undefined,
  ) {
    const before = storedEntriesOf(this.localIndexes, key, indexedValueOf(former));
    const after = storedEntriesOf(this.localIndexes, key, indexedValueOf(item));
    for (const entry of missingFrom(after, before)) {
      changes.delete(bytesOf(entry.key));
      this.lastDeletion = this.counters.sequence;
    }
    for (const entry of missingFrom(before, after)) {
      this.putEntry(changes, entry.key, key, item!.version);
    }
  }

  #log(changes: Transaction, key: Key, stored: Uint8Array, timeMs: number): void {
    changes.put(
      changeKey(this.counters.logEnd),
      scratch.encode(writeChange, { timeMs, key, stored }),
    );
    this.counters.logEnd += 1;
  }

  #adopt(config: Config | undefined): void {
    this.config = config;
    this.localIndexes = config?.indexes.filter(({ scope }) => scope === 'local') ?? [];
    this.globalIndexes = config?.indexes.filter(({ scope }) => scope === 'global') ?? [];
  }
}

/** The value that indexes see. */
export function indexedValueOf(item: Item | undefined): Uint8Array | undefined {
  return item?.isLegacyIntent ? undefined : item?.value;
}

export function changeKey(offset: number): Uint8Array {
  return bytesOf(SPACE.change + numberText(offset));
}

export function expiryKey(timeMs: number, key: Key = ''): Uint8Array {
  return bytesOf(SPACE.expiry + numberText(timeMs) + key);
}

function freshCounters(): Counters {
  return { sequence: 0, logStart: 0, logEnd: 0, mayExpire: false, mayHaveLegacyIntents: false };
}

function writeCounters(out: Encoder, { counters, config }: ShardState): void {
  out.byte(hasNullElements(config) ? NULL_ELEMENTS_FORMAT : FORMAT);
  out.integer(counters.sequence);
  out.integer(counters.logStart);
  out.integer(counters.logEnd);
  out.byte(Number(counters.mayExpire));
  out.byte(Number(counters.mayHaveLegacyIntents));
}

function readCounters(input: Decoder): Counters {
  const format = input.byte();
  if (format !== FORMAT && format !== NULL_ELEMENTS_FORMAT)
    throw new RangeError(`the shard has format ${format}; upgrade this member`);
  return {
    sequence: input.integer(),
    logStart: input.integer(),
    logEnd: input.integer(),
    mayExpire: input.byte() === 1,
    mayHaveLegacyIntents: input.byte() === 1,
  };
}
