/** The options of a store, and their checked form with all defaults filled in. */
import {
  arrayOf,
  checkOptions,
  type Fields,
  flag,
  integer,
  name,
  object,
  renameOptions,
  required,
} from '@ds/internal';
import { type BasicFileSystem, DEFAULT_LIMITS, type FileSystem } from '@ds/storage';
import { completeFileSystem } from '@ds/storage/engine';
import { type BlockCodec, codecsByNumber } from './block/block-codec.ts';
import type { Compactor } from './compaction/compactor.ts';
import { SAFE_DECISIONS, type SafetyDecisions } from './safety-rules.ts';

const KIB = 1024;
const MIB = 1024 * KIB;

export interface LsmStoreOptions {
  /** Where the files lie; made when absent. It belongs to this store alone. */
  readonly directory: string;
  /** `nodeFileSystem()` of `@ds/storage/node`, `new MemoryFileSystem()` of `@ds/storage/memory`. */
  readonly fileSystem: BasicFileSystem;
  /** See {@link ReadOnlyLsmStoreOptions}. @default false */
  readonly readOnly?: false;
  /** The longest key, in bytes. @default 16384 (16 KiB) */
  readonly maxKeyBytes?: number;
  /** The longest value, in bytes. @default 67108864 (64 MiB) */
  readonly maxValueBytes?: number;
  /** The memory a memtable takes before it is written out as a table. @default 8388608 (8 MiB) */
  readonly memtableBytes?: number;
  /** So many full memtables may wait to be written out; with more, writers are held. @default 2 */
  readonly maxImmutableMemtables?: number;
  /** The memory for data blocks that were read, in bytes. @default 25165824 (24 MiB) */
  readonly blockCacheBytes?: number;
  /** Tables kept open; an open one holds its index and filter in memory. @default 500 */
  readonly maxOpenTables?: number;
  /** Where a data block ends, in bytes. @default 2048 (2 KiB) */
  readonly blockBytes?: number;
  /** Bits of Bloom filter per key: 12 give 0.4% of false alarms, 10 1%, 0 no filter. @default 12 */
  readonly bloomBitsPerKey?: number;
  /**
   * Compresses new blocks, such as `deflateCodec()` of `@ds/storage-lsm/node`. Tables written
   * without it, or with another one of `codecs`, stay readable. @default none
   */
  readonly compression?: BlockCodec | undefined;
  /** Further codecs that older tables were written with. @default none */
  readonly codecs?: readonly BlockCodec[];
  /** Where a table ends, in bytes. @default 4194304 (4 MiB) */
  readonly tableBytes?: number;
  /** How much of the log is allocated ahead, in bytes. @default 1048576 (1 MiB) */
  readonly logPreallocateBytes?: number;
  /**
   * How much of the log may wait in memory, in bytes, while nobody needs it durable. With 0, a
   * process that is killed loses nothing that was written; with more, it may lose the latest
   * batches, as a power cut always may. For data that can be written again, such as a state machine
   * behind a log of its own. @default 0
   */
  readonly logBufferBytes?: number;
  /** How much a manifest grows before a new one takes its place, in bytes. @default 1048576 */
  readonly manifestGrowthBytes?: number;
  /** Level-0 tables that make a merge into level 1 due. @default 4 */
  readonly levelZeroTrigger?: number;
  /** Level-0 tables from which writers are slowed down. @default 12 */
  readonly levelZeroSlowdown?: number;
  /** Level-0 tables from which a full memtable holds writers. @default 20 */
  readonly levelZeroStop?: number;
  /** How much level 1 holds, in bytes; each level below holds 10 times more. @default 134217728 */
  readonly levelOneBytes?: number;
  /** Bytes beyond the levels' sizes from which writers are slowed down. @default 536870912 */
  readonly slowdownDebtBytes?: number;
  /** Bytes beyond those sizes from which a full memtable holds writers. @default 2147483648 */
  readonly stopDebtBytes?: number;
  /** How much a flush or merge reads before it lets others run, in bytes. @default 131072 */
  readonly mergeSliceBytes?: number;
  /**
   * Merges tables elsewhere, such as `workerCompactor()` of `@ds/storage-lsm/node`. The store
   * closes it. Without one, the calling thread merges, in slices.
   */
  readonly compactor?: Compactor | undefined;
  /** How long a compactor may be silent before the calling thread does its job. @default 30000 */
  readonly compactorTimeoutMs?: number;
  /** @deprecated Use `compactorTimeoutMs`. */
  readonly compactorPatienceMs?: number;
}

/**
 * Opens an existing store for reading only: no file is created, changed, removed or locked. For a
 * checkpoint, or a directory that nobody has open for writing.
 */
export interface ReadOnlyLsmStoreOptions extends Omit<LsmStoreOptions, 'readOnly'> {
  readonly readOnly: true;
}

type CurrentOptions = Omit<LsmStoreOptions, 'compactorPatienceMs'>;

/** The options with every default filled in. */
export interface Settings
  extends Required<Omit<CurrentOptions, 'readOnly' | 'compression' | 'compactor'>> {
  readonly fileSystem: FileSystem;
  readonly compression: BlockCodec | undefined;
  readonly compactor: Compactor | undefined;
  readonly decisions: SafetyDecisions;
}

/** The same, for a directory whose store is known. */
export interface ResolvedOptions extends Settings {
  /** What each file of the store carries in its header. */
  readonly storeId: number;
}

/** What each option may be. */
const FIELDS: Fields<Omit<CurrentOptions, 'readOnly'> & { readonly readOnly?: boolean }> = {
  directory: required(name),
  fileSystem: required(
    object<BasicFileSystem>('a FileSystem, such as nodeFileSystem(),', 'open', 'lock'),
  ),
  readOnly: flag,
  maxKeyBytes: integer(1, 16 * MIB),
  maxValueBytes: integer(0, 512 * MIB),
  memtableBytes: integer(KIB, 512 * MIB),
  maxImmutableMemtables: integer(1, 64),
  blockCacheBytes: integer(0, 64 * KIB * MIB),
  maxOpenTables: integer(2, 100_000),
  blockBytes: integer(64, MIB),
  bloomBitsPerKey: integer(0, 32),
  compression: object<BlockCodec>('a codec, such as deflateCodec(),', 'compress', 'decompress'),
  codecs: arrayOf(object<BlockCodec>('a codec', 'compress', 'decompress')),
  tableBytes: integer(KIB, KIB * MIB),
  logPreallocateBytes: integer(0, 512 * MIB),
  logBufferBytes: integer(0, 64 * MIB),
  manifestGrowthBytes: integer(0, 512 * MIB),
  levelZeroTrigger: integer(1, 1000),
  levelZeroSlowdown: integer(1, 1000),
  levelZeroStop: integer(1, 1000),
  levelOneBytes: integer(KIB, MIB * MIB),
  slowdownDebtBytes: integer(1, MIB * MIB),
  stopDebtBytes: integer(1, MIB * MIB),
  mergeSliceBytes: integer(KIB, 64 * MIB),
  compactor: object<Compactor>('a Compactor, such as workerCompactor(),', 'listen', 'close'),
  compactorTimeoutMs: integer(1, 3_600_000),
};

/** @throws {TypeError | RangeError} with a sentence that names the option */
export function resolveOptions(
  options: LsmStoreOptions | ReadOnlyLsmStoreOptions,
  decisions: SafetyDecisions = SAFE_DECISIONS,
): Settings {
  const renamed = renameOptions('openLsmStore', options, {
    compactorPatienceMs: 'compactorTimeoutMs',
  });
  const { readOnly: _, ...given } = checkOptions('openLsmStore', renamed, FIELDS);
  const {
    maxKeyBytes = DEFAULT_LIMITS.maxKeyBytes,
    maxValueBytes = DEFAULT_LIMITS.maxValueBytes,
    memtableBytes = 8 * MIB,
    maxImmutableMemtables = 2,
    blockCacheBytes = 24 * MIB,
    maxOpenTables = 500,
    blockBytes = 2 * KIB,
    bloomBitsPerKey = 12,
    compression,
    codecs = [],
    tableBytes = 4 * MIB,
    logPreallocateBytes = MIB,
    logBufferBytes = 0,
    manifestGrowthBytes = MIB,
    levelZeroTrigger = 4,
    levelZeroSlowdown = 12,
    levelZeroStop = 20,
    levelOneBytes = 128 * MIB,
    slowdownDebtBytes = 512 * MIB,
    stopDebtBytes = Math.max(slowdownDebtBytes, 2048 * MIB),
    mergeSliceBytes = 128 * KIB,
    compactor,
    compactorTimeoutMs = 30_000,
  } = given;
  ascending({ levelZeroTrigger, levelZeroSlowdown, levelZeroStop });
  ascending({ slowdownDebtBytes, stopDebtBytes });
  codecsByNumber(compression ? [compression, ...codecs] : codecs);
  const fileSystem = completeFileSystem(given.fileSystem);
  return {
    ...{ directory: given.directory, fileSystem, maxKeyBytes, maxValueBytes },
    ...{ memtableBytes, maxImmutableMemtables, blockCacheBytes, maxOpenTables, blockBytes },
    ...{ bloomBitsPerKey, compression, codecs, tableBytes, logPreallocateBytes },
    ...{
      logBufferBytes,
      manifestGrowthBytes,
      levelZeroTrigger,
      levelZeroSlowdown,
      levelZeroStop,
      levelOneBytes,
    },
    ...{ slowdownDebtBytes, stopDebtBytes, mergeSliceBytes, compactor, compactorTimeoutMs },
    decisions,
  };
}

/** @throws {RangeError} unless each number is at least as large as the one before it */
function ascending(numbers: Readonly<Record<string, number>>): void {
  const values = Object.values(numbers);
  if (values.every((value, index) => index === 0 || value >= values[index - 1]!)) return;
  const [names, given] = [Object.keys(numbers).join(' <= '), values.join(', ')];
  throw new RangeError(`openLsmStore: it has to be ${names}, got ${given}`);
}
