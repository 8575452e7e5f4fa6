/** Recognizes a key-value store of format 1, of either engine, and reads its entries. */
import type { Entry, FileSystem } from '@ds/storage';
import { readFirstBytes } from '@ds/storage/internal';
import type { BlockCodec } from '@ds/storage-lsm';
import { deflateCodec } from '@ds/storage-lsm/node';
import type { Claim, ScannedDirectory } from '../converter.ts';
import { corrupt } from '../errors.ts';
import { BTREE_FILE, btreeEntries, isBtreeOne, readMeta } from './btree.ts';
import type { StoreLayout } from './current-store.ts';
import { hasMagic, isVersionOne } from './file-header.ts';
import { lsmEntries } from './lsm.ts';
import { hasRecords } from './write-ahead-log.ts';

const LSM_FILES = /^(\d{6,}\.(log|table)|MANIFEST-\d{6,}|CURRENT(\.new)?)$/;
const BTREE_FILES = /^(\d{6,}\.log|tree\.(data|new))$/;

/** A store of format 1. Reading it changes nothing. */
export interface OldStore {
  readonly engine: 'lsm' | 'btree';
  readonly claim: Claim;
  /**
   * Yields the store's current entries in key order, read from disk on each call. The caller may
   * keep their bytes, which later entries do not overwrite.
   */
  entries(): Generator<Entry>;
  /** Settings for the converted store. Compression is known once `entries()` has been read. */
  layout(): StoreLayout;
}

/** The store of format 1 in `directory`, if there is one. Reads only file headers. */
export function findOldStore(
  fileSystem: FileSystem,
  directory: ScannedDirectory,
  codecs: readonly BlockCodec[] = [],
): OldStore | undefined {
  return findLsm(fileSystem, directory, codecs) ?? findBtree(fileSystem, directory);
}

function findLsm(
  fileSystem: FileSystem,
  directory: ScannedDirectory,
  codecs: readonly BlockCodec[],
): OldStore | undefined {
  const { path } = directory;
  const headers = readHeaders(fileSystem, directory, LSM_FILES);
  if (![...headers.values()].some((header) => isVersionOne(header, 'DSLSM'))) return undefined;
  const claim = claimOf(path, headers, 'DSLSM');
  const known = [...codecs, deflateCodec()];
  let compression: BlockCodec | undefined;
  const codecOf = (id: number): BlockCodec | undefined => {
    const codec = known.find((each) => each.id === id);
    compression ??= codec;
    return codec;
  };
  return {
    engine: 'lsm',
    claim,
    *entries() {
      if (headers.has('CURRENT')) yield* lsmEntries(fileSystem, path, codecOf);
      else checkNeverWritten(fileSystem, claim, 'CURRENT');
    },
    layout: () => ({ engine: 'lsm', compression }),
  };
}

function findBtree(fileSystem: FileSystem, directory: ScannedDirectory): OldStore | undefined {
  const { path } = directory;
  const headers = readHeaders(fileSystem, directory, BTREE_FILES);
  const hasData = headers.has(BTREE_FILE);
  const isOld =
    (hasData && isBtreeOne(fileSystem, `${path}/${BTREE_FILE}`)) ||
    [...headers.values()].some((header) => isVersionOne(header, 'DSBTRLOG'));
  if (!isOld) return undefined;
  const claim = claimOf(path, headers, 'DSBTR');
  return {
    engine: 'btree',
    claim,
    *entries() {
      if (hasData) yield* btreeEntries(fileSystem, path);
      else checkNeverWritten(fileSystem, claim, BTREE_FILE);
    },
    layout: () => ({
      engine: 'btree',
      pageBytes: hasData ? readMeta(fileSystem, path).pageBytes : undefined,
    }),
  };
}

function readHeaders(
  fileSystem: FileSystem,
  { path, files }: ScannedDirectory,
  pattern: RegExp,
): Map<string, Uint8Array> {
  const names = files.filter((name) => pattern.test(name));
  return new Map(names.map((name) => [name, readFirstBytes(fileSystem, `${path}/${name}`, 12)]));
}

/**
 * Lists the files that belong to the old store. A file that is empty or starts with zeros counts,
 * because a crash can leave one. Any other file without the format's magic bytes is another
 * program's, and is left alone.
 */
function claimOf(path: string, headers: Map<string, Uint8Array>, magic: string): Claim {
  const isOwn = (name: string, header: Uint8Array): boolean =>
    name === BTREE_FILE || hasMagic(header, magic) || header.every((byte) => byte === 0);
  const files = [...headers].filter((pair) => isOwn(...pair)).map(([name]) => name);
  return { path, files, lock: 'LOCK' };
}

/** Without its root file, a store is valid only if a crash interrupted its creation. */
function checkNeverWritten(fileSystem: FileSystem, { path, files }: Claim, root: string): void {
  const holdsData = (name: string): boolean =>
    name.endsWith('.table') ||
    (name.endsWith('.log') && (name !== '000001.log' || hasRecords(fileSystem, `${path}/${name}`)));
  if (files.some(holdsData)) throw corrupt(`${path}/${root}`, 'the file is missing');
}
