/**
 * Extends a plan by the entries of global indexes, so that they change in the same transaction as
 * their records. That needs the records' former values, whose versions become further checks.
 *
 * An entry of a unique index is written only if it is absent, or belongs to a record that gives it
 * up in the same transaction. Otherwise its check fails, and the write is a duplicate.
 */
import { byteString, showKey } from '@ds/internal';
import { KvError } from '@ds/kv';
import { decodeIndexKey } from '@ds/shard/internal';
import type { Found } from '../coordinator/item-reader.ts';
import type { Plan } from '../coordinator/plan.ts';
import type { Config, IndexConfig } from '../format/config.ts';
import type { Item } from '../format/items.ts';
import { bytesOf, INDEX_PREFIX_BYTES, type Key, SPACE, userKeyOf } from '../format/keys.ts';
import { type Check, type Mutation, put } from '../format/operations.ts';
import { entriesOf, type IndexEntry, isCovered, missingFrom, storedEntriesOf } from './entries.ts';

export interface Extended {
  readonly plan: Plan;
  /** The checks of former values. If one fails, the plan is extended again. */
  readonly ownChecks: ReadonlySet<Check>;
  /** The checks of unique entries, with the record that wants each. */
  readonly uniqueChecks: ReadonlyMap<Check, Addition>;
}

export interface Addition {
  readonly entry: IndexEntry;
  readonly record: Key;
  /** The records that give the entry up in the same commit. */
  readonly formerRecords?: readonly Key[] | undefined;
}

export function globalIndexesOf({ indexes }: Config): readonly IndexConfig[] {
  return indexes.length === 0 ? indexes : indexes.filter(({ scope }) => scope === 'global');
}

/**
 * Predicts, without reading, whether `writes` change entries of a global index. If the prediction
 * misses a change or an invalid value, the shard refuses the commit, and the committer handles
 * that.
 */
export function writesIndexedValue(config: Config, writes: readonly Mutation[]): boolean {
  const indexes = globalIndexesOf(config);
  if (indexes.length === 0) return false;
  return writes.some(({ type, key, value }) => {
    // A counter has no fields, before or after.
    if (type === 'increment') return false;
    return type === 'put'
      ? storedEntriesOf(indexes, key, value).length > 0
      : isCovered(indexes, key);
  });
}

/** @throws {UnindexableError} */
export async function withEntries(
  plan: Plan,
  config: Config,
  read: (key: Key) => Promise<Found>,
): Promise<Extended> {
  const indexes = globalIndexesOf(config);
  const covered = plan.writes.filter(({ key }) => isCovered(indexes, key));
  const formers = await Promise.all(covered.map(({ key }) => read(key)));
  const ownChecks = new Set<Check>();
  const additions: Addition[] = [...(plan.backfill ?? [])];
  /** By entry: the records that give it up. Duplicates exist while a unique index is being built. */
  const removals = new Map<Key, Key[]>();
  const overdue = new Set(plan.checks.flatMap(({ type, key }) => (type === 'overdue' ? key : [])));
  for (const [position, { type, key, value }] of covered.entries()) {
    const { item } = formers[position]!;
    // An overdue record is still checked by its version, and so can be deleted with its entries.
    if (!overdue.has(key)) {
      ownChecks.add({ key, type: item ? 'version' : 'absent', version: item?.version ?? 0 });
    }
    const before = storedEntriesOf(indexes, key, item?.isLegacyIntent ? undefined : item?.value);
    const after = entriesOf(indexes, key, type === 'put' ? value : undefined);
    for (const entry of missingFrom(after, before)) {
      if (removals.get(entry.key)?.push(key) === undefined) removals.set(entry.key, [key]);
    }
    for (const entry of missingFrom(before, after)) additions.push({ entry, record: key });
  }

  const writes = [...plan.writes];
  const uniqueChecks = new Map<Check, Addition>();
  const added = new Map<Key, Key>();
  for (const addition of additions) {
    const { entry, record } = addition;
    const rival = added.get(entry.key);
    if (rival !== undefined) throw duplicate(addition, userKeyOf(rival));
    added.set(entry.key, record);
    writes.push(put(entry.key, userKeyOf(record)));
    if (!entry.isUnique) continue;
    const formerRecords = removals.get(entry.key);
    const holder = userKeyOf(
      formerRecords ? await holderAmong(formerRecords, entry, read) : record,
    );
    const check: Check = { key: entry.key, type: 'holder', version: 0, holder };
    uniqueChecks.set(check, { entry, record, formerRecords });
  }
  for (const [key, records] of removals) {
    // The entry names at most one of the records, and only that one's unlink has an effect.
    if (!added.has(key)) for (const record of records) writes.push(unlink(key, record));
  }
  const pairsElements = indexes.some((index) => index.pairsElements);
  const hasNullElements = indexes.some((index) => index.hasNullElements);
  const checks = [...plan.checks, ...ownChecks, ...uniqueChecks.keys()];
  return {
    plan: {
      ...plan,
      checks,
      writes,
      indexEpoch: config.indexEpoch,
      pairsElements,
      hasNullElements,
    },
    ownChecks,
    uniqueChecks,
  };
}

/** Deletes `entry` if it names `record`. */
export function unlink(entry: Key, record: Key): Mutation {
  return { ...put(entry, userKeyOf(record)), type: 'unlink' };
}

/** The key of the record that an entry names. */
export function recordOf({ item }: { readonly item: Item }): Key {
  return SPACE.data + byteString(item.value);
}

async function holderAmong(
  records: readonly Key[],
  entry: IndexEntry,
  read: (key: Key) => Promise<Found>,
): Promise<Key> {
  if (records.length === 1) return records[0]!;
  const { item } = await read(entry.key);
  return records.find((record) => item && record === recordOf({ item })) ?? records[0]!;
}

/** The `KV_DUPLICATE` error. Its `key` is that of the record that already has the index key. */
export function duplicate({ entry, record }: Addition, holder: Uint8Array): KvError {
  const { parts } = decodeIndexKey(bytesOf(entry.key, INDEX_PREFIX_BYTES));
  const indexKey = JSON.stringify(parts.length === 1 ? parts[0] : parts);
  const problem = `${showKey(userKeyOf(record))} and ${showKey(holder)} both have ${indexKey}`;
  const message = `${problem} in the unique index '${entry.index.name}'; change one of them`;
  return new KvError('KV_DUPLICATE', message, { key: holder });
}
