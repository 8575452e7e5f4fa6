/**
 * Crash recovery, which runs on every open.
 *
 * 1. Read the meta page, which references the tree and the log position.
 * 2. Replay the log into the tree, writing only to free pages.
 * 3. Start a new log segment and commit the tree, which then needs none of the old segments.
 * 4. Remove the old segments.
 *
 * Nothing that the old meta page needs is modified before step 3 is durable, so a crash during
 * recovery is harmless.
 *
 * On a full disk, steps 3 and 4 are postponed. The store appends to the newest old segment, so
 * reads and deletions remain possible.
 *
 * If step 2 meets a damaged page, the log is replayed into memory instead. The store opens as
 * failed: it rejects writes, and everything outside that page can be read.
 */

import type { StorageError } from '@ds/storage';
import {
  corrupt,
  fileName,
  isDamage,
  isKnownToBeMadeByStore,
  isResourceExhausted,
  type LogEnd,
  type LogReplay,
  type Memtable,
  removeBestEffort,
  replayIntactRecords,
  WriteAheadLog,
} from '@ds/storage/internal';
import { LOG_FORMAT, numbersOf } from '../file-names.ts';
import type { ResolvedOptions } from '../options.ts';
import { changesOf } from '../write/memtable-changes.ts';
import { WorkingTree } from '../write/working-tree.ts';
import { withRemedy } from './damage.ts';
import { type OpenedData, openDataFile } from './data-file.ts';
import type { Meta } from './meta.ts';

export interface Recovered {
  readonly data: OpenedData;
  readonly working: WorkingTree;
  readonly log: WriteAheadLog;
  readonly logNumber: number;
  readonly lastSequence: number;
  /** Whether the current log segment already contains records from before this open. */
  readonly isResumed: boolean;
  /** The writes of the log, if one of them belongs in a damaged page. */
  readonly unmerged?: { readonly memtable: Memtable | undefined; readonly damage: StorageError };
}

/** Recovers the store, or creates it with the id from `newStoreId`. The caller must hold the lock. */
export async function recover(
  options: ResolvedOptions,
  newStoreId: () => number,
): Promise<Recovered> {
  const data = await openDataFile(options, newStoreId);
  try {
    return await recoverFrom(data, options).catch((error) => withoutMerging(data, options, error));
  } catch (error) {
    data.pager.close();
    throw error;
  }
}

async function recoverFrom(data: OpenedData, options: ResolvedOptions): Promise<Recovered> {
  const { fileSystem, directory } = options;
  const working = new WorkingTree(data);
  const take = (memtable: Memtable): void => working.apply(changesOf(memtable));
  const { memtables, lastSequence, ends } = replay(data.meta, options, take);
  memtables.forEach(take);
  const taken = numbersOf(LOG_FORMAT, fileSystem, directory);
  const logNumber = Math.max(data.meta.log.logNumber, ...taken) + 1;
  const tree = { data, working, logNumber, lastSequence };
  try {
    return await inNewLog(tree, options);
  } catch (error) {
    if (!isResourceExhausted(error)) throw error;
    if (ends.length > 0) return inOldLogs(tree, ends, options);
    // A cleanly closed store needs no log. Removing the old one frees enough space for a new one.
    removeLogs(options, data.meta.storeId, () => true);
    return await inNewLog(tree, options);
  }
}

function withoutMerging(data: OpenedData, options: ResolvedOptions, damage: unknown): Recovered {
  if (!isDamage(damage)) throw damage;
  // This throws again if the damage is in the log.
  const inOneMemtable = { ...options, bufferBytes: Number.MAX_SAFE_INTEGER };
  const { memtables, lastSequence } = replay(data.meta, inOneMemtable);
  return {
    data,
    // The attempt to merge has written only to free pages, so the committed tree is unchanged.
    working: new WorkingTree(data),
    log: new WriteAheadLog({ ...options, format: LOG_FORMAT }, lastSequence),
    logNumber: data.meta.log.logNumber,
    lastSequence,
    isResumed: true,
    unmerged: { memtable: memtables[0], damage },
  };
}

/** The tree after replay, and the log position at which writing continues. */
type Replayed = Pick<Recovered, 'data' | 'working' | 'logNumber' | 'lastSequence'>;

async function inNewLog(tree: Replayed, options: ResolvedOptions): Promise<Recovered> {
  const { data, working, logNumber, lastSequence } = tree;
  const { storeId } = data.meta;
  const log = new WriteAheadLog({ ...options, format: LOG_FORMAT, storeId }, lastSequence);
  try {
    const segment = log.rotate(logNumber, lastSequence + 1);
    const position = {
      logNumber,
      appliedSequence: lastSequence,
      syncedSequence: lastSequence,
    };
    const logIsReady = (): Promise<void> => log.syncHeader(segment);
    await data.checkpoints.write(working.tree, working.nextVersion(), position, logIsReady);
    removeBestEffort(() => removeLogs(options, storeId, (number) => number < logNumber));
  } catch (error) {
    log.close();
    throw error;
  }
  return { ...tree, log, isResumed: false };
}

/** On a full disk, keeps the replayed segments and appends to the last one. */
function inOldLogs(tree: Replayed, ends: readonly LogEnd[], options: ResolvedOptions): Recovered {
  const { storeId, log: position } = tree.data.meta;
  // Removes segments without valid records, so that a later replay does not read them as
  // successors.
  const kept = new Set(ends.map(({ number }) => number));
  removeLogs(options, storeId, (number) => !kept.has(number));
  const place = { ...options, format: LOG_FORMAT, storeId };
  const log = new WriteAheadLog(place, position.syncedSequence);
  log.resume(ends);
  return { ...tree, log, isResumed: true };
}

/** Replays the log records that follow the meta page's tree. @throws {StorageError} */
export function replay(
  meta: Meta,
  options: ResolvedOptions,
  take?: (memtable: Memtable) => void,
): LogReplay {
  try {
    const { damage, ...replayed } = replayUpToDamage(meta, options, take);
    if (damage !== undefined) throw damage;
    return replayed;
  } catch (error) {
    throw withRemedy(error);
  }
}

/** Returns the error of a damaged record. @throws {StorageError} if the log's start is unreadable */
export function replayUpToDamage(
  { storeId, log }: Meta,
  options: ResolvedOptions,
  take?: (memtable: Memtable) => void,
): ReturnType<typeof replayIntactRecords> {
  const { logNumber, appliedSequence, syncedSequence } = log;
  if (logNumber === 0) return { memtables: [], lastSequence: appliedSequence, ends: [] };
  const { fileSystem, directory, bufferBytes } = options;
  const logs = numbersOf(LOG_FORMAT, fileSystem, directory);
  const needed = logs.filter((number) => number >= logNumber);
  const place = { fileSystem, directory, format: LOG_FORMAT, storeId };
  if (needed[0] !== logNumber) {
    const reason = 'the log is missing; tree.data is self-contained only after a clean close';
    throw corrupt(`${directory}/${fileName(LOG_FORMAT, logNumber)}`, 0, reason);
  }
  return replayIntactRecords(
    needed,
    { flushedSequence: appliedSequence, syncedSequence },
    { ...place, memtableBytes: bufferBytes, ...(take && { take }) },
  );
}

/** Removes the obsolete log segments that carry this store's id. */
function removeLogs(
  { fileSystem, directory }: ResolvedOptions,
  storeId: number,
  isObsolete: (number: number) => boolean,
): void {
  for (const number of numbersOf(LOG_FORMAT, fileSystem, directory)) {
    const path = `${directory}/${fileName(LOG_FORMAT, number)}`;
    if (!isObsolete(number) || !isKnownToBeMadeByStore(fileSystem, path, LOG_FORMAT, storeId)) {
      continue;
    }
    fileSystem.remove(path);
  }
}
