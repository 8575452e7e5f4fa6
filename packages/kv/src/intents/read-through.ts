/**
 * Reads the committed value of a key that a transaction may be changing, without waiting or
 * writing. Such a key holds an intent, with the old and the new value. The transaction's record,
 * under another key, says whether it has committed.
 *
 * The intent is read first and the record second:
 * - If the record is pending, the old value was still the committed one when the intent was read.
 * - If it is committed, the new value was current at some instant between the two reads.
 * - If it is missing, the key is read again. A committed record is deleted only after its intents,
 *   so if the intent is still there, the transaction has aborted.
 */
import { argument, callable } from '@ds/internal';
import type { Version } from '../kv.ts';
import { peekStored, recordKey } from './format.ts';

/** The committed value of a key that may hold an intent. */
export interface Committed<Source> {
  /** The state of the key that `value` comes from. */
  readonly source: Source;
  /** Undefined if the key is absent. */
  readonly value: Uint8Array | undefined;
  /** A version that is derived from an intent satisfies no condition. */
  readonly version: Version;
  /** Which value of an intent is the committed one. Undefined without an intent. */
  readonly side?: 'before' | 'after';
  /** Whether the intent's transaction was still undecided. */
  readonly isPending?: boolean;
}

interface KeyState {
  /** The key that was read. */
  readonly key: Uint8Array;
  /** Its stored value, or undefined if it was absent. */
  readonly value: Uint8Array | undefined;
  /** The version of that value. */
  readonly version: Version;
}

/**
 * Finds the committed value of a key that may hold an intent, without waiting or writing. Resolves
 * to undefined if the store lacks the key.
 *
 * @param first the state of the key, as it was read
 * @param reload a linearizable read of the same key
 * @param readRecord a linearizable read of another key
 */
export async function readThrough<Source extends KeyState>(
  first: Source | undefined,
  reload: () => Promise<Source | undefined>,
  readRecord: (key: Uint8Array) => Promise<{ readonly value: Uint8Array } | undefined>,
): Promise<Committed<Source> | undefined> {
  argument('readThrough: reload', reload, callable);
  argument('readThrough: readRecord', readRecord, callable);
  for (let source = first; source;) {
    const { key, value, version } = source;
    const stored = value && peekStored(key, value);
    if (stored?.type !== 'intent') {
      return { source, value: stored?.type === 'value' ? stored.value : undefined, version };
    }
    const record = await readRecord(recordKey(stored));
    const current: Source | undefined = record ? source : await reload();
    if (current?.version === version) {
      const state = record && peekStored(key, record.value).type;
      const side = state === 'committed' ? 'after' : 'before';
      const isPending = state === 'pending';
      return { source, value: stored[side], version: `${version}+${side}`, side, isPending };
    }
    source = current;
  }
  return undefined;
}
