/**
 * Opens the storage engine: an LSM tree for write throughput, or a B+tree for cheaper reads. The
 * choice is fixed when a directory is first used.
 */
import { type FileSystem, type KeyValueStore, StorageError } from '@ds/storage';
import { type BtreeStoreOptions, openBtreeStore } from '@ds/storage-btree';
import { type LsmStoreOptions, openLsmStore } from '@ds/storage-lsm';

/** The engine (default `'lsm'`) and its options. */
export type EngineOptions =
  | ({ readonly engine?: 'lsm' } & Partial<LsmStoreOptions>)
  | ({ readonly engine: 'btree' } & Partial<BtreeStoreOptions>);

export type EngineName = NonNullable<EngineOptions['engine']>;

/** The file that identifies each engine's directory. */
const MARKS: Readonly<Record<EngineName, string>> = { lsm: 'lsm-current', btree: 'tree.data' };

/** Buffering the engine's WAL is safe: after a crash, the Raft log replays the lost writes. */
const LOG_BUFFER_BYTES = 64 * 1024;

/** @throws {StorageError} `STORAGE_FORMAT` for a directory that belongs to the other engine */
export async function openEngine(
  location: { readonly fileSystem: FileSystem; readonly directory: string },
  options: EngineOptions = {},
): Promise<KeyValueStore> {
  try {
    return await openStore(location, options);
  } catch (error) {
    const { engine = 'lsm' } = options;
    const other: EngineName = engine === 'lsm' ? 'btree' : 'lsm';
    if (!(error instanceof StorageError && error.code === 'STORAGE_FORMAT')) throw error;
    const { fileSystem, directory } = location;
    if (!fileSystem.list(directory).includes(MARKS[other])) throw error;
    const text = `it was created with --engine ${other}: start the node with that, not ${engine}`;
    throw new StorageError('STORAGE_FORMAT', text, { path: directory, cause: error });
  }
}

function openStore(
  location: { readonly fileSystem: FileSystem; readonly directory: string },
  options: EngineOptions,
): Promise<KeyValueStore> {
  if (options.engine === 'btree') {
    const { engine: _, ...sizes } = options;
    return openBtreeStore({ logBufferBytes: LOG_BUFFER_BYTES, ...sizes, ...location });
  }
  const { engine: _, ...sizes } = options;
  return openLsmStore({ logBufferBytes: LOG_BUFFER_BYTES, ...sizes, ...location });
}
