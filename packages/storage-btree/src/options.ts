/** The options of a store, and their checked form with all defaults filled in. */
import {
  checkOptions,
  type Fields,
  flag,
  integer,
  name,
  object,
  required,
  validator,
} from '@ds/internal';
import { type BasicFileSystem, DEFAULT_LIMITS, type FileSystem } from '@ds/storage';
import { completeFileSystem } from '@ds/storage/engine';
import { SAFE_DECISIONS, type SafetyDecisions } from './decisions.ts';
import { pageLimits } from './pages/page.ts';

const KIB = 1024;
const MIB = 1024 * KIB;

export interface BtreeStoreOptions {
  /** Where the files lie; made when absent. It belongs to this store alone. */
  readonly directory: string;
  /** `nodeFileSystem()` of `@ds/storage/node`, `new MemoryFileSystem()` of `@ds/storage/memory`. */
  readonly fileSystem: BasicFileSystem;
  /** See {@link ReadOnlyBtreeStoreOptions}. @default false */
  readonly readOnly?: false;
  /** The longest value, in bytes. @default 67108864 (64 MiB) */
  readonly maxValueBytes?: number;
  /**
   * The size of a page, a power of two; fixed when the file is made, and then taken from it. A key
   * may be almost a quarter of it. @default 8192 (8 KiB)
   */
  readonly pageBytes?: number;
  /**
   * The memory for pages that were read or written, in bytes; taken as pages come in. A read of a
   * page that is not there costs two to three times as much.
   * @default an eighth of the machine's memory, from 32 MiB to 1 GiB
   */
  readonly cacheBytes?: number;
  /** How much the file grows ahead of what is written, in bytes. @default 4194304 (4 MiB) */
  readonly extentBytes?: number;
  /**
   * The memory for entries that are written and not yet in the tree, in bytes; while a checkpoint
   * runs, up to three times as much. A larger buffer makes random writes cheaper. @default 16777216
   * (16 MiB)
   */
  readonly bufferBytes?: number;
  /** How much of the log is allocated ahead, in bytes. @default 1048576 (1 MiB) */
  readonly logPreallocateBytes?: number;
  /**
   * How much of the log may wait in memory, in bytes, while nobody needs it durable. With 0, a
   * process that is killed loses nothing that was written; with more, it may lose the latest
   * batches, as a power cut always may. For data that can be written again, such as a state machine
   * behind a log of its own. @default 0
   */
  readonly logBufferBytes?: number;
}

/**
 * Opens an existing store for reading only: no file is created, changed, removed or locked. For a
 * backup, or a directory that nobody has open for writing.
 */
export interface ReadOnlyBtreeStoreOptions extends Omit<BtreeStoreOptions, 'readOnly'> {
  readonly readOnly: true;
}

export interface ResolvedOptions extends Required<Omit<BtreeStoreOptions, 'readOnly'>> {
  readonly fileSystem: FileSystem;
  readonly decisions: SafetyDecisions;
  readonly isForest: boolean;
}

/** What each option may be. */
const FIELDS: Fields<Omit<BtreeStoreOptions, 'readOnly'> & { readonly readOnly?: boolean }> = {
  directory: required(name),
  fileSystem: required(
    object<BasicFileSystem>('a FileSystem, such as nodeFileSystem(),', 'open', 'lock'),
  ),
  readOnly: flag,
  maxValueBytes: integer(0, 512 * MIB),
  pageBytes: validator(
    'a power of two from 512 to 32768',
    (value) => typeof value === 'number' && isPageSize(value),
    'number',
  ),
  cacheBytes: integer(0, 64 * KIB * MIB),
  extentBytes: integer(0, 512 * MIB),
  bufferBytes: integer(KIB, 512 * MIB),
  logPreallocateBytes: integer(0, 512 * MIB),
  logBufferBytes: integer(0, 64 * MIB),
};

/** @throws {TypeError | RangeError} with a sentence that names the option */
export function resolveOptions(
  options: BtreeStoreOptions | ReadOnlyBtreeStoreOptions,
  decisions: SafetyDecisions = SAFE_DECISIONS,
  isForest = false,
): ResolvedOptions {
  const given = checkOptions('openBtreeStore', options, FIELDS);
  const { directory } = given;
  const fileSystem = completeFileSystem(given.fileSystem);
  const {
    maxValueBytes = DEFAULT_LIMITS.maxValueBytes,
    pageBytes = 8 * KIB,
    cacheBytes = cacheFor(fileSystem),
    extentBytes = 4 * MIB,
    bufferBytes = 16 * MIB,
    logPreallocateBytes = MIB,
    logBufferBytes = 0,
  } = given;
  const numbers = { maxValueBytes, cacheBytes, extentBytes, bufferBytes };
  const log = { logPreallocateBytes, logBufferBytes };
  return { directory, fileSystem, pageBytes, ...numbers, ...log, decisions, isForest };
}

/** A larger cache would slow the garbage collector down, because each page is an object. */
function cacheFor({ memoryBytes = 0 }: FileSystem): number {
  return Math.min(Math.max(32 * MIB, Math.floor(memoryBytes / 8)), 1024 * MIB);
}

export function isPageSize(pageBytes: number): boolean {
  const isPower = Number.isSafeInteger(pageBytes) && (pageBytes & (pageBytes - 1)) === 0;
  return isPower && pageBytes >= 512 && pageBytes <= 32 * KIB;
}

export const longestKey = (pageBytes: number): number => pageLimits(pageBytes).maxKeyBytes;
