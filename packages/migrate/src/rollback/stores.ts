/**
 * Converts the saved documents among the values of a store: the checkpoints of rooms, and saves that an
 * application has put there.
 *
 * Unlike a migration, this changes the store in place. Each value is replaced by one durable write, and the
 * current release reads both formats. So a crash leaves a working store, and a second run does the rest.
 */
import { hasImage } from '@ds/crdt/internal';
import { showKey } from '@ds/internal';
import type { KeyValueStore } from '@ds/storage';
import { openBtreeForest, openBtreeStore } from '@ds/storage-btree';
import { openHashStore } from '@ds/storage-hash';
import { openLsmStore, snappyCodec } from '@ds/storage-lsm';
import { deflateCodec } from '@ds/storage-lsm/node';
import type { Converter, Scan, Unit } from '../converter.ts';
import { MigrateError } from '../errors.ts';
import { rollBackSavedDocument } from './saved-document.ts';

const MIB = 2 ** 20;
const LIMITS = { maxValueBytes: 512 * MIB };

type Opener = (scan: Scan, directory: string) => Promise<KeyValueStore>;

/** The engines, by a file that each of their stores has. */
const OPENERS: ReadonlyMap<string, Opener> = new Map<string, Opener>([
  ['lsm-current', openLsm],
  ['tree.data', openBtree],
  [
    'hash-manifest',
    ({ fileSystem }, directory) =>
      openHashStore({ fileSystem, directory, ...LIMITS, maxKeyBytes: 16 * MIB }),
  ],
]);

export const storeConverter: Converter = {
  detect: (scan) =>
    scan.directories.flatMap(({ path, files }) => {
      const open = files.map((name) => OPENERS.get(name)).find((each) => each !== undefined);
      return open ? [unitOf(path, () => open(scan, path))] : [];
    }),
};

function openLsm({ fileSystem, codecs = [] }: Scan, directory: string): Promise<KeyValueStore> {
  // Every program reads Snappy, whatever its own codec is.
  const compression = { compression: snappyCodec(), codecs: [...codecs, deflateCodec()] };
  return openLsmStore({ fileSystem, directory, ...compression, ...LIMITS, maxKeyBytes: 16 * MIB });
}

async function openBtree({ fileSystem }: Scan, directory: string): Promise<KeyValueStore> {
  const options = { fileSystem, directory, ...LIMITS };
  try {
    return await openBtreeStore(options);
  } catch (error) {
    // Only the file says whether it is a forest. Any other wrong format fails again below.
    if ((error as { code?: unknown }).code !== 'STORAGE_FORMAT') throw error;
    return (await openBtreeForest(options)).store;
  }
}

function unitOf(path: string, open: () => Promise<KeyValueStore>): Unit {
  return {
    kind: 'saved documents in store',
    // No file is replaced, and the engine takes its own lock.
    claims: [{ path, files: [] }],
    async convert({ progress }) {
      const store = await open();
      try {
        await convertValues(store, path, progress);
      } finally {
        await store.close();
      }
    },
    // `rollBackSavedDocument` has compared each value, and the store has checksums.
    async verify() {},
  };
}

/** A corrupt value does not keep the others from being converted. */
async function convertValues(
  store: KeyValueStore,
  path: string,
  progress: (records: number) => void,
): Promise<void> {
  const keys: Uint8Array[] = [];
  for (const { key, value } of store.range()) if (hasImage(value)) keys.push(key.slice());

  const failures: { readonly key: Uint8Array; readonly error: MigrateError }[] = [];
  for (const key of keys) {
    try {
      const value = rollBackSavedDocument(store.get(key) as Uint8Array);
      await store.write([{ type: 'put', key, value }], { durable: true });
    } catch (error) {
      if (!(error instanceof MigrateError)) throw error;
      failures.push({ key, error });
    }
    progress(1);
  }

  const cause = failures[0]?.error;
  if (cause === undefined) return;
  const list = failures.map(({ key }) => showKey(key)).join(', ');
  throw new MigrateError(cause.code, `${path}, under ${list}: ${cause.message}`, { path, cause });
}
