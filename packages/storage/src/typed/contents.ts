/**
 * Tells from a sample what a store holds. Under a wrong encoding, `get` would miss every key of raw
 * bytes, and writes would mix two encodings.
 */
import { showKey } from '@ds/internal';
import { isDamage } from '../errors.ts';
import type { Entry, KeyValueStore } from '../key-value-store.ts';
import { decodeKey, writtenAsRawBytes } from './keys.ts';
import { FIRST_TYPED, LOW } from './reserved-keys.ts';
import { isStructureKey } from './shared-structures.ts';
import { decodeValue, type Encoding, encodingOfTag, wrongEncoding } from './values.ts';

/** A store for which a range is expensive offers `anyEntry`. */
type Sampled = KeyValueStore & { anyEntry?(): Entry | undefined };

/**
 * Returns why typed reads and writes must be refused, if the store holds raw bytes. It may still be
 * opened, for the package that wrote them.
 * @throws {StorageError} `STORAGE_WRONG_ENCODING` if it holds typed values of another encoding
 */
export function checkContents(store: Sampled, encoding: Encoding): string | undefined {
  const entry = entryAtEnd(store, 'first') ?? entryAtEnd(store, 'last');
  if (entry === undefined) return undefined;
  const written = encodingOfEntry(entry);
  if (written === undefined) return writtenAsRawBytes(`the key ${showKey(entry.key)}`).message;
  if (written !== encoding) throw wrongEncoding(written, encoding);
  return undefined;
}

/** Whether the store has typed entries, and no package has put raw bytes before or after them. */
export function holdsOnlyTypedEntries(store: Sampled): boolean {
  const ends = [entryAtEnd(store, 'first'), entryAtEnd(store, 'last')];
  return ends.every((entry) => entry !== undefined && encodingOfEntry(entry) !== undefined);
}

function entryAtEnd(store: Sampled, end: 'first' | 'last'): Entry | undefined {
  try {
    const reverse = end === 'last';
    const [entry] = store.anyEntry ? [store.anyEntry()] : store.range({ limit: 1, reverse });
    if (entry?.key[0] !== LOW || isStructureKey(entry.key)) return entry;
    // Other reserved keys say nothing about the encoding.
    const [typed] = store.range({ gte: FIRST_TYPED, limit: 1, reverse });
    return typed;
  } catch (error) {
    // A corrupt block fails the reads that need it, and must not keep the others from the store.
    if (isDamage(error)) return undefined;
    throw error;
  }
}

/** Returns `undefined` for raw bytes. */
function encodingOfEntry({ key, value }: Entry): Encoding | undefined {
  if (isStructureKey(key)) return 'msgpack';
  const encoding = encodingOfTag(value.at(-1));
  try {
    decodeKey(key);
    if (encoding === 'json' || encoding === 'text') decodeValue(encoding, value);
    return encoding;
  } catch {
    return undefined;
  }
}
