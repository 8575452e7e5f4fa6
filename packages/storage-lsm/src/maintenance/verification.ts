/**
 * Scrubs a store: reads every file to detect corruption before the data is needed.
 *
 * Verifies the checksums of all table blocks, the logs and the manifest, bypassing the block cache.
 * Yields to the event loop every few MiB of table data, and more often in other files.
 *
 * Cost: one read of all files. The version that is current at the start stays pinned until the end.
 */
import type { FileSystem } from '@ds/storage';
import {
  ByteReader,
  corrupt,
  decodeFileHeader,
  type LogRecord,
  readWholeFile,
  scanRecordsInSlices,
} from '@ds/storage/internal';
import { BlockSpace } from '../block/block-space.ts';
import { LOG_FORMAT } from '../files/file-formats.ts';
import { CURRENT_NAME, manifestName } from '../files/file-names.ts';
import { decodeManifest, readCurrent } from '../levels/manifest.ts';
import type { RunMemory } from '../table/table.ts';
import type { TableSet } from '../table/table-cache.ts';
import type { TableFile } from '../table/table-file.ts';

const SLICE_BYTES = 4 * 1024 * 1024;
/** Smaller than for tables, because short records take longer per byte. */
const LOG_SLICE_BYTES = 512 * 1024;

/** The totals so far, while {@link LsmStore.verify} runs. */
export interface VerifyProgress {
  /** The file that was just verified, fully or in part. */
  readonly path: string;
  /** Number of verified files. */
  readonly files: number;
  /** Number of verified bytes. */
  readonly bytes: number;
}

/** The options of {@link LsmStore.verify}. */
export interface VerifyOptions {
  /** Called after each slice and each file. */
  onProgress?(progress: VerifyProgress): void;
  /** Aborts the verification. */
  readonly signal?: AbortSignal | undefined;
}

/** Totals of the verified data. */
export interface VerifyReport {
  /** Number of verified files. */
  readonly files: number;
  /** Number of verified bytes. */
  readonly bytes: number;
}

export interface VerifySource {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly storeId: number;
  readonly tables: TableSet;
  readonly levels: readonly (readonly TableFile[])[];
  /** The manifests that `lsm-current` may point to. */
  readonly manifestNumbers: readonly number[];
  readonly logs: readonly {
    readonly path: string;
    readonly number: number;
    /** All records before this offset must be intact. Absent if a crash may have torn the tail. */
    readonly offset?: number;
  }[];
  /** Called to unpin the logs once they have been read. */
  releaseLogs?(): void;
  /** @throws {StorageError} `STORAGE_CLOSED` */
  check(): void;
}

/** @throws {StorageError} `STORAGE_CORRUPT` at the first corruption, with file and offset */
export async function verifyFiles(
  source: VerifySource,
  { onProgress, signal }: VerifyOptions = {},
): Promise<VerifyReport> {
  const { fileSystem, directory } = source;
  let files = 0;
  let bytes = 0;
  const pause = async (path: string): Promise<void> => {
    onProgress?.({ path, files, bytes });
    await fileSystem.syncDirectory(directory);
    signal?.throwIfAborted();
    source.check();
  };
  const inSlices = async <T>(path: string, slices: Generator<void, T>): Promise<T> => {
    for (;;) {
      const step = slices.next();
      await pause(path);
      if (step.done) return step.value;
    }
  };
  signal?.throwIfAborted();

  // Start with the mutable files. `lsm-current` and the manifest are read without yielding, so they
  // are mutually consistent.
  const [named, manifest] = readNamedManifest(source);
  files += 1;
  const edits = decodeManifest(manifest, source, named, LOG_SLICE_BYTES);
  await inSlices(directory, edits);
  bytes += manifest.length;
  files += 1;

  for (const log of source.logs) {
    bytes += await inSlices(log.path, verifyLog(source, log));
    files += 1;
  }
  source.releaseLogs?.();

  const reused: RunMemory = { memory: undefined };
  const space = new BlockSpace(false);
  for (const { facts } of source.levels.flat()) {
    const table = source.tables.openOnce(facts);
    try {
      table.tombstones();
      let unread = 0;
      for (let block = 0; block < table.blockCount;) {
        const run = table.readRun(block, SLICE_BYTES, reused);
        for (const stored of run) table.contentsOf(stored, space);
        block += run.length;
        const read = table.blockOffset(block) - unread;
        unread = table.blockOffset(block);
        bytes += read;
        if (block < table.blockCount) await pause(table.file.path);
      }
      bytes += facts.bytes - unread;
      files += 1;
      await pause(table.file.path);
    } finally {
      table.close();
    }
  }
  return { files, bytes };
}

function readNamedManifest({
  fileSystem,
  directory,
  manifestNumbers,
}: VerifySource): [number, Uint8Array] {
  const { number: named } = readCurrent(fileSystem, directory);
  if (!manifestNumbers.includes(named)) {
    const path = `${directory}/${CURRENT_NAME}`;
    throw corrupt(path, 12, `it points to manifest ${named} instead of ${manifestNumbers[0]}`);
  }
  return [named, readWholeFile(fileSystem, `${directory}/${manifestName(named)}`)];
}

function* verifyLog(
  { fileSystem, storeId }: VerifySource,
  { path, number, offset }: VerifySource['logs'][number],
): Generator<void, number> {
  const bytes = readWholeFile(fileSystem, path).subarray(0, offset);
  const of = { format: LOG_FORMAT, number, path, storeId };
  const { firstSequence } = decodeFileHeader(bytes, of);
  const onRecord = ({ payloadStart }: LogRecord): number => operationsAt(bytes, payloadStart, path);
  const scan = yield* scanRecordsInSlices(bytes, number, firstSequence, onRecord, LOG_SLICE_BYTES);
  if (scan.syncedSequence >= scan.nextSequence || (offset ?? scan.endOffset) !== scan.endOffset) {
    throw corrupt(path, scan.endOffset, 'a record is incomplete or fails its checksum');
  }
  return scan.endOffset;
}

function operationsAt(bytes: Uint8Array, start: number, path: string): number {
  return new ByteReader(bytes, path, 0, start).varint();
}
