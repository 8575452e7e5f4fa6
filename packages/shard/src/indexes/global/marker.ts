/**
 * A record's marker lists the entries of one global index that must still be added or removed for
 * that record. The marker is an attachment: it is written in the same batch as the record, and
 * moves with it. A deleted record stays as a tombstone until its markers are cleared.
 *
 * Invariant: take a built index, and an index key that the record's marker does not list. The index
 * has an entry (not a placeholder) for that key if and only if the record has the key.
 */
import { ByteReader, ByteWriter } from '@ds/internal';
import { KvError } from '@ds/kv';
import { hasCode, ShardError } from '../../errors.ts';
import { type Attachment, corrupt, type StoredRecord } from '../../format/envelope.ts';
import { compare, concat, showKey, toBytes, toText } from '../../format/keys.ts';
import { systemKey } from '../../format/layout.ts';
import type { ShardMap } from '../../format/map.ts';
import type { IndexDefinition, ListedIndex } from '../../index-entries/definition.ts';
import type { RecordChange, Router } from '../../routing/router.ts';
import { holdsIntent, storedIndexKeys } from '../committed.ts';

/** One entry to add or remove. */
export interface Update {
  readonly indexKey: Uint8Array;
  readonly isWanted: boolean;
  /** Differs for each change of `isWanted`. */
  readonly stamp: string;
  /** The writer's wall time when the entry first fell behind. */
  readonly sinceMs: number;
}

/** A listed global index, with its definition. */
export interface GlobalIndex {
  readonly name: string;
  readonly id: number;
  readonly definition: IndexDefinition;
  readonly store: NonNullable<IndexDefinition['store']>;
  /** Followed by a placement key, in the shards. */
  readonly markerPrefix: Uint8Array;
  /** Followed by an index key and a user's key, in `store`. */
  readonly entryPrefix: Uint8Array;
}

const FORMAT_VERSION = 1;
/** Bounds the marker of a record that keeps changing while the index store is down. */
const MAX_PENDING_REMOVALS = 1000;

export function markerPrefixOf({ id }: Pick<ListedIndex, 'id'>): Uint8Array {
  return systemKey('marker', toBytes('the index id', `${id}/`));
}

export function globalIndex(
  { storeId }: ShardMap,
  { name, id }: ListedIndex,
  definition: IndexDefinition,
): GlobalIndex {
  if (!definition.store) {
    const message = `index '${name}' was built as global, but is defined as local; correct the definition, or drop the index`;
    throw new ShardError('SHARD_MISMATCH', message);
  }
  const markerPrefix = markerPrefixOf({ id });
  const entryPrefix = toBytes('the index id', `${storeId}/${id}/`);
  return { name, id, definition, store: definition.store, markerPrefix, entryPrefix };
}

export function encodeMarker(updates: readonly Update[]): Uint8Array {
  const writer = new ByteWriter();
  writer.byte(FORMAT_VERSION);
  for (const { indexKey, isWanted, stamp, sinceMs } of updates) {
    writer.byte(Number(isWanted));
    writer.integer(sinceMs);
    for (const field of [toBytes('the stamp', stamp), indexKey]) {
      writer.integer(field.length);
      writer.bytes(field);
    }
  }
  return writer.take();
}

/** @throws {KvError} `KV_CORRUPT` */
export function decodeMarker(stored: Uint8Array): Update[] {
  try {
    const reader = new ByteReader(stored);
    const field = (): Uint8Array => reader.bytes(reader.integer());
    if (reader.byte() !== FORMAT_VERSION) throw new RangeError('unknown format version');
    const updates: Update[] = [];
    while (reader.remaining > 0) {
      const isWanted = reader.byte() === 1;
      const sinceMs = reader.integer();
      updates.push({ isWanted, sinceMs, stamp: toText(field()), indexKey: field() });
    }
    return updates;
  } catch (cause) {
    throw corrupt('the marker of a global index', cause);
  }
}

/** The pending updates of a record, by the hex of their index key. */
export function updatesOf(index: GlobalIndex, record?: StoredRecord): Map<string, Update> {
  const key = record && concat(index.markerPrefix, record.key);
  const marker = record?.attachments.find((each) => compare(each.key, key!) === 0);
  const updates = marker ? decodeMarker(marker.value) : [];
  return new Map(updates.map((update) => [update.indexKey.toHex(), update]));
}

/** The marker that holds `updates`, or none if there are none. */
export function markerOf(index: GlobalIndex, placed: Uint8Array, updates: Update[]): Attachment[] {
  if (updates.length === 0) return [];
  return [{ key: concat(index.markerPrefix, placed), value: encodeMarker(updates) }];
}

/**
 * The index keys of a stored value, in a map whose keys are their hex encodings. A value that the
 * index function rejects has no index keys.
 */
export function storedKeys(
  { name, definition }: GlobalIndex,
  value: Uint8Array | undefined,
  key: Uint8Array,
): Map<string, Uint8Array> {
  try {
    return keysOf(name, definition, value, key);
  } catch (error) {
    // It predates the index, and must remain possible to correct or delete.
    if (hasCode(error, 'KV_INVALID_VALUE')) return new Map();
    throw error;
  }
}

/**
 * Computes the marker that a write leaves with its record: the index entries to add or remove.
 * During a build, it lists every index key of the record, which may not have been indexed yet.
 * Afterwards a write that changes no index key adds nothing to the marker.
 */
export function nextMarker(
  { clock, options }: Pick<Router, 'clock' | 'options'>,
  index: GlobalIndex,
  isBuilding: boolean,
  { key, placed, value, previous }: Omit<RecordChange, 'map'>,
): Attachment[] {
  const before = storedKeys(index, previous?.value, key);
  const after = keysOf(index.name, index.definition, value, key);
  const updates = updatesOf(index, previous);
  const removals = [...updates.values()].filter(({ isWanted }) => !isWanted).length;
  const mark = (id: string, indexKey: Uint8Array, isWanted: boolean): void => {
    const pending = updates.get(id);
    if (pending?.isWanted === isWanted) return;
    if (isWanted) checkRoom(index, key, indexKey, pending ? 0 : removals);
    const stamp = previous?.version ?? options.random().toString(36);
    const sinceMs = pending?.sinceMs ?? Math.max(0, Math.floor(clock.now()));
    updates.set(id, { indexKey, isWanted, stamp, sinceMs });
  };
  for (const [id, indexKey] of before) {
    if (!after.has(id) && fits(index, key, indexKey)) mark(id, indexKey, false);
  }
  // In old data, a record that holds an intent may have no entries.
  const marksAll = isBuilding || holdsIntent(key, previous?.value);
  for (const [id, indexKey] of after) if (marksAll || !before.has(id)) mark(id, indexKey, true);
  return markerOf(index, placed, [...updates.values()]);
}

function fits({ store, entryPrefix }: GlobalIndex, key: Uint8Array, indexKey: Uint8Array): boolean {
  return entryPrefix.length + indexKey.length + key.length <= store.guarantees.maxKeyBytes;
}

/**
 * Rejects a write if its index entry would be too long for the index store, or if its record
 * already has `MAX_PENDING_REMOVALS` old entries waiting to be removed.
 */
function checkRoom(index: GlobalIndex, key: Uint8Array, indexKey: Uint8Array, removals: number) {
  if (!fits(index, key, indexKey)) {
    const message = `the entry of ${showKey(key)} in index '${index.name}' exceeds the index store's limit of ${index.store.guarantees.maxKeyBytes} bytes per key; shorten the key or the index key`;
    throw new KvError('KV_TOO_LARGE', message, { key });
  }
  if (removals >= MAX_PENDING_REMOVALS) {
    const message = `index '${index.name}' is ${removals} entries behind on ${showKey(key)}; the write had no effect; check lag() and the index store, then retry`;
    throw new KvError('KV_UNAVAILABLE', message, { key });
  }
}

function keysOf(...record: Parameters<typeof storedIndexKeys>): Map<string, Uint8Array> {
  return new Map([...storedIndexKeys(...record)].map(([id, { indexKey }]) => [id, indexKey]));
}
