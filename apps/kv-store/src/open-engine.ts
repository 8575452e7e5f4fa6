/**
 * The engine under the map: an LSM tree, which takes many writes, or a B+tree, whose reads cost
 * less. The choice is made when a directory is first used.
 */
import { type FileSystem, type KeyValueStore, StorageError } from '@ds/storage';
import { type BtreeStoreOptions, openBtreeStore } from '@ds/storage-btree';
import { type LsmStoreOptions, openLsmStore } from '@ds/storage-lsm';

/** Which engine, `'lsm'` unless told otherwise, and its sizes. */
export type EngineOptions =
  | ({ readonly engine?: 'lsm' } & Partial<LsmStoreOptions>)
  | ({ readonly engine: 'btree' } & Partial<BtreeStoreOptions>);

export type EngineName = NonNullable<EngineOptions['engine']>;

/** The file by which the directory of each is known. */
const MARKS: Readonly<Record<EngineName, string>> = { lsm: 'lsm-current', btree: 'tree.data' };

/** What a killed process has not handed to its files yet, Raft's log applies again. */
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
    const text = `it was made with --engine ${other}: start the node with that, not ${engine}`;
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
