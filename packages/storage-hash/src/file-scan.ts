/** Reads a whole data file, verifies its records and rebuilds its hints. */
import {
  corrupt,
  crc32,
  decodeFileHeader,
  type LogRecord,
  readWholeFile,
  replayBatch,
  scanRecordsInSlices,
} from '@ds/storage/internal';
import { DATA_FORMAT, dataPath } from './file-names.ts';
import { type DataFile, type HintedFile, HintWriter } from './hints.ts';
import type { ResolvedOptions } from './options.ts';

const SLICE_BYTES = 256 * 1024;

export interface ScannedFile extends HintedFile {
  /**
   * Each record states how far the log had been synced when it was written. This is the highest
   * such sequence in the file, including in records that follow a torn one.
   */
  readonly syncedSequence: number;
  /** The valid bytes from `offset` on, which are not known to be durable. */
  readonly unsynced: { readonly offset: number; readonly bytes: Uint8Array };
}

/**
 * Scans a file up to its first invalid record, and calls `pause` between slices.
 * @param syncedSequence a sequence known to be durable
 * @throws {StorageError} `STORAGE_CORRUPT`, `STORAGE_FORMAT` for an invalid header
 */
export async function scanFile(
  number: number,
  syncedSequence: number,
  options: ResolvedOptions,
  pause: () => Promise<void>,
): Promise<ScannedFile> {
  const { fileSystem, directory, storeId } = options;
  const path = dataPath(directory, number);
  const bytes = readWholeFile(fileSystem, path);
  const expected = { format: DATA_FORMAT, number, path, storeId };
  const { firstSequence } = decodeFileHeader(bytes, expected);
  const hints = new HintWriter();
  const target: Parameters<typeof replayBatch>[3] = {
    insert(_sequence, key, value) {
      if (value === undefined) return hints.delete(key);
      const offset = value.byteOffset - bytes.byteOffset;
      hints.put(key, { file: number, offset, length: value.length, checksum: crc32(value) });
    },
    deleteRange: (_sequence, gte, lt) => hints.deleteRange(gte, lt),
  };
  const records: LogRecord[] = [];
  const onRecord = (record: LogRecord): number => {
    records.push(record);
    const payload = { start: record.payloadStart, end: record.payloadEnd, path };
    return replayBatch(bytes, payload, record.firstSequence, target);
  };
  const slices = scanRecordsInSlices(bytes, number, firstSequence, onRecord, SLICE_BYTES);
  let step = slices.next();
  for (; !step.done; step = slices.next()) await pause();
  const scan = step.value;
  // Syncs cover whole records, so one whose first sequence is durable is durable itself.
  const durable = Math.max(syncedSequence, scan.syncedSequence);
  const offset = records.findLast((record) => record.firstSequence <= durable)?.payloadEnd ?? 0;
  return {
    file: { number, firstSequence, nextSequence: scan.nextSequence, bytes: scan.endOffset },
    hints: hints.view(),
    syncedSequence: scan.syncedSequence,
    unsynced: { offset, bytes: bytes.subarray(offset, scan.endOffset) },
  };
}

/**
 * Rebuilds the hints of a data file, which list its keys and the locations of its values. The file
 * must still contain all the records that `file` describes.
 *
 * @param pause called between slices of the work
 * @throws {StorageError} `STORAGE_CORRUPT`
 */
export async function scanCompleteFile(
  file: DataFile,
  options: ResolvedOptions,
  pause: () => Promise<void>,
): Promise<Uint8Array> {
  const found = await scanFile(file.number, 0, options, pause);
  const { nextSequence, bytes } = found.file;
  if (nextSequence >= file.nextSequence) return found.hints;
  const path = dataPath(options.directory, file.number);
  throw corrupt(path, bytes, 'a record is incomplete or fails its checksum');
}
