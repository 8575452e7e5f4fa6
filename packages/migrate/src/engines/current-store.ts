/** Writes entries to a store of the current format, and verifies a store against entries. */

import type { Entry, KeyValueStore, Operation } from '@ds/storage';
import { compareBytes } from '@ds/storage/internal';
import { openBtreeForest, openBtreeStore } from '@ds/storage-btree';
import { type BlockCodec, openLsmStore } from '@ds/storage-lsm';
import type { Conversion } from '../converter.ts';
import { MigrateError } from '../errors.ts';

const MIB = 1024 * 1024;
const BATCH_BYTES = MIB;
const CACHE_BYTES = 8 * MIB;

/** The engine of a store, and the settings that are recorded in its files. */
export interface StoreLayout {
  readonly engine: 'lsm' | 'btree' | 'forest';
  readonly pageBytes?: number | undefined;
  readonly compression?: BlockCodec | undefined;
}

type Context = Pick<Conversion, 'fileSystem' | 'progress'>;

/** Opens or creates a store with small caches and the highest limits. A forest's keys are raw. */
export async function openStore(
  { fileSystem }: Pick<Context, 'fileSystem'>,
  directory: string,
  { engine, pageBytes, compression }: StoreLayout,
): Promise<KeyValueStore> {
  const common = { fileSystem, directory, maxValueBytes: 512 * MIB, logPreallocateBytes: 0 };
  if (engine === 'lsm') {
    const lsm = { maxKeyBytes: 16 * MIB, blockCacheBytes: CACHE_BYTES };
    return await openLsmStore({ ...common, ...lsm, ...(compression && { compression }) });
  }
  const options = { ...common, cacheBytes: CACHE_BYTES, ...(pageBytes && { pageBytes }) };
  return engine === 'btree'
    ? await openBtreeStore(options)
    : (await openBtreeForest(options)).store;
}

/** Creates a store in `directory` with `entries`, durably, and closes it. */
export async function writeStore(
  context: Context,
  directory: string,
  layout: StoreLayout,
  entries: Iterable<Entry>,
): Promise<void> {
  const store = await openStore(context, directory, layout);
  try {
    let batch: Operation[] = [];
    let bytes = 0;
    const flush = async (): Promise<void> => {
      await store.write(batch, { durable: true });
      context.progress(batch.length);
      [batch, bytes] = [[], 0];
    };
    for (const { key, value } of entries) {
      batch.push({ type: 'put', key, value });
      // The constant accounts for the objects, so that tiny entries also fill a batch.
      bytes += key.length + value.length + 64;
      if (bytes >= BATCH_BYTES) await flush();
    }
    if (batch.length > 0) await flush();
  } finally {
    await store.close();
  }
}

/**
 * Reopens the store in `directory` and compares it with `entries`, which must be in key order.
 * @throws {MigrateError} `MIGRATE_MISMATCH`
 */
export async function verifyStore(
  context: Context,
  directory: string,
  layout: StoreLayout,
  entries: Iterable<Entry>,
): Promise<void> {
  const store = await openStore(context, directory, layout);
  const stored = store.range()[Symbol.iterator]();
  try {
    let index = 0;
    for (const { key, value } of entries) {
      const found: Entry | undefined = stored.next().value;
      if (!found || compareBytes(found.key, key) !== 0 || compareBytes(found.value, value) !== 0) {
        throw mismatch(directory, index);
      }
      index += 1;
      context.progress(1);
    }
    if (!stored.next().done) throw mismatch(directory, index);
  } finally {
    stored.return?.();
    await store.close();
  }
}

function mismatch(path: string, index: number): MigrateError {
  const message = `the converted store ${path} differs from the original at entry ${index}. Check the disk and run ds-migrate again`;
  return new MigrateError('MIGRATE_MISMATCH', message, { path });
}
