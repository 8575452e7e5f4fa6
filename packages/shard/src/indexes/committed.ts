/**
 * Computes the index entries of records that transactions are writing.
 *
 * While a transaction commits, each key that it writes holds an intent, which contains the old and
 * the new value. Such a key has the index entries of both values. The index is therefore complete
 * whether the transaction commits or aborts, and whoever replaces the intent. A query picks the
 * committed value. Index functions receive only the user's values, never an intent or a key that
 * `@ds/txn` reserves.
 */

import { type Committed, isReservedKey, peekStored, readThrough } from '@ds/kv/internal';
import { hasCode } from '../errors.ts';
import type { StoredRecord } from '../format/envelope.ts';
import { type IndexDefinition, indexKeysOf } from '../index-entries/definition.ts';
import { get } from '../routing/reads.ts';
import type { RoutedCall, Router } from '../routing/router.ts';
import { withRecord } from './records.ts';

export interface StoredIndexKey {
  readonly indexKey: Uint8Array;
  /** Defined if only one of an intent's values has the key. */
  readonly side?: 'before' | 'after' | undefined;
}

/**
 * The index keys of a stored value, in a map whose keys are their hex encodings.
 *
 * @param isReplaced whether the value is being overwritten. A value that the index function rejects
 * then counts as having no keys, so that it can be corrected.
 * @throws {KvError} `KV_INVALID_VALUE` if the function rejects a plain value, or the new value of a
 * transaction's intent
 */
export function storedIndexKeys(
  name: string,
  definition: IndexDefinition,
  value: Uint8Array | undefined,
  key: Uint8Array,
  isReplaced = false,
): Map<string, StoredIndexKey> {
  const keys = new Map<string, StoredIndexKey>();
  if (!value || isReservedKey(key)) return keys;
  const add = (each: Uint8Array | undefined, mayFail: boolean, side?: 'before' | 'after'): void => {
    try {
      for (const indexKey of each ? indexKeysOf(name, definition, each, key) : []) {
        const id = indexKey.toHex();
        keys.set(id, { indexKey, side: keys.has(id) ? undefined : side });
      }
    } catch (error) {
      // A value that predates the index must remain possible to correct or delete.
      if (!(mayFail || isReplaced) || !hasCode(error, 'KV_INVALID_VALUE')) throw error;
    }
  };
  const stored = peekStored(key, value);
  if (stored.type === 'value') add(stored.value, stored.value !== value);
  else if (stored.type === 'intent') {
    add(stored.before, true, 'before');
    add(stored.after, false, 'after');
  }
  return keys;
}

export function holdsIntent(key: Uint8Array, value: Uint8Array | undefined): boolean {
  return value !== undefined && peekStored(key, value).type === 'intent';
}

/** Reads a record and its committed value. Never waits for a transaction. */
export async function readCommitted(
  router: Router,
  placed: Uint8Array,
  call: RoutedCall,
): Promise<Committed<StoredRecord> | undefined> {
  const load = (level: RoutedCall) => withRecord(router, placed, level, async (record) => record);
  const latest = { consistency: 'linearizable', signal: call.signal } as const;
  return readThrough(
    await load(call),
    () => load(latest),
    (key) => get(router, key, { ...latest, fence: [], bookmark: undefined }),
  );
}
