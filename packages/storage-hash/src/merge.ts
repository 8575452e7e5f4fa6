/**
 * Merging: appends the live values of the oldest data file to the log again, and drops the file.
 *
 * Two choices exclude the known failures of Bitcask's merge:
 * - Only the oldest file is merged. No older value exists that its deletions could hide, so they
 *   can be dropped with it, and a deleted key cannot return after a restart.
 * - A copy is an ordinary write, made in the same synchronous step that finds the value live. It
 *   therefore never outranks a later put or deletion, in memory or during recovery.
 *
 * Cost: free space for one file. Live data is rewritten once per pass through the files, so with
 * dead bytes at half of the store, each written byte causes at most about one more.
 * Source: Sheehy and Smith, "Bitcask" (2010); Rosenblum and Ousterhout, "The Design and
 * Implementation of a Log-Structured File System" (1992), on cleaning.
 */
import { type BoundedBatch, type BoundedOperation, ByteReader } from '@ds/storage/internal';
import type { DataLog } from './data-log.ts';
import { dataPath } from './file-names.ts';
import { scanCompleteFile } from './file-scan.ts';
import { type DataFile, type HintVisitor, readHintFile, visitHint } from './hints.ts';
import { type KeyDirectory, putBytes } from './key-directory.ts';
import type { ResolvedOptions } from './options.ts';
import type { ValueReader } from './value-reader.ts';

export interface MergeContext {
  readonly options: ResolvedOptions;
  readonly keys: KeyDirectory;
  readonly log: DataLog;
  readonly values: ValueReader;
  /** Writes to the log, as a put does. */
  append(batch: BoundedBatch): void;
  /** Yields after a slice that covered `bytes` of the file; resolves with `false` to cancel. */
  onSlice(bytes: number): Promise<boolean>;
}

/** Resolves with `false` if cancelled. The copies made until then are harmless. */
export async function mergeFile(file: DataFile, context: MergeContext): Promise<boolean> {
  const { options, keys, log, values, append, onSlice } = context;
  const { number } = file;
  const hints =
    readHintFile(number, options)?.hints ??
    (await scanCompleteFile(file, options, async () => void (await onSlice(0))));
  const copies: BoundedOperation[] = [];
  let visitedBytes = 0;
  const visitor: HintVisitor = {
    put(key, found) {
      visitedBytes += putBytes(key.length, found.length);
      // A copy of a value that was since overwritten or deleted would bring that value back.
      const current = keys.get(key);
      const isLive = current?.file === found.file && current.offset === found.offset;
      if (isLive) copies.push({ type: 'put', key, value: values.read(found) });
    },
    delete(key) {
      visitedBytes += putBytes(key.length, 0);
    },
    deleteRange(gte, lt) {
      visitedBytes += putBytes(gte.length, lt.length);
    },
  };
  const reader = new ByteReader(hints, dataPath(options.directory, number));
  while (await onSlice(visitedBytes)) {
    if (reader.done) {
      await log.drop(file);
      values.retire(file);
      return true;
    }
    visitedBytes = 0;
    while (!reader.done && visitedBytes < options.mergeSliceBytes)
      visitHint(reader, number, visitor);
    if (copies.length > 0) append(copies.splice(0));
  }
  return false;
}
