/** Synchronous reads of a single-node store. */
import { type Reader, StorageError } from '@ds/storage';
import { MAX_PAGE_BYTES, type PageRequest } from '../backend.ts';
import { KvError } from '../errors.ts';
import type { Entry, Page } from '../kv.ts';
import { DATA_END, dataKey, decodeRecord, tail } from './format.ts';

export function readEntry(reader: Reader, key: Uint8Array): Entry | undefined {
  try {
    const record = reader.get(dataKey(key));
    return record && decodeRecord(key, record);
  } catch (error) {
    throw engineError(error);
  }
}

export function readPage(reader: Reader, { gte, lt, limit, reverse }: PageRequest): Page {
  const entries: Entry[] = [];
  let bytes = 0;
  try {
    const bounds = { gte: dataKey(gte), lt: lt ? dataKey(lt) : DATA_END, reverse };
    for (const { key, value } of reader.range(bounds)) {
      if (entries.length === limit || bytes >= MAX_PAGE_BYTES) return { entries, more: true };
      entries.push(decodeRecord(tail(key, 1), value));
      bytes += key.length + value.length;
    }
  } catch (error) {
    throw engineError(error);
  }
  return { entries, more: false };
}

/** Translates the failure of an engine call that changed no entry. */
export function engineError(cause: unknown): KvError {
  if (cause instanceof KvError) return cause;
  if (cause instanceof StorageError && cause.code === 'STORAGE_CORRUPT') {
    return new KvError(
      'KV_CORRUPT',
      `the engine found corruption (${cause.message}); restore a backup`,
      { cause },
    );
  }
  const detail = cause instanceof Error ? ` (${cause.message})` : '';
  return new KvError('KV_FAILED', `the engine failed${detail}; reopen the engine and the store`, {
    cause,
  });
}
