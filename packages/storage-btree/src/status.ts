/** The result of `BtreeStore.status()`. */
import type { ReaderStatus, StoreStatus, VisibleClaim } from '@ds/storage';
import type { Recovered } from './persistence/recovery.ts';
import type { WriteBuffer } from './persistence/write-buffer.ts';

/** The result of {@link BtreeStore.status}. */
export interface BtreeStatus extends StoreStatus {
  /** Entries in the tree, excluding the write buffer. `countRange()` includes both. */
  readonly entriesInTree: number;
  /** Memory used by writes that have not yet been applied to the tree. */
  readonly bufferBytes: number;
  /** The log's part of `bytes`. */
  readonly logBytes: number;
  /** The page size with which the file was created. */
  readonly pageBytes: number;
  /** Pages used by the tree and its space map. */
  readonly usedPages: number;
  /** Freed pages that a reader or the last checkpoint still needs. */
  readonly waitingPages: number;
  /** Bytes of freed pages that the oldest snapshot or range keeps from reuse, growing the file. */
  readonly heldByOldestReaderBytes: number;
  /** Open snapshots and range iterators. */
  readonly readers: number;
  /** The read-only stores on this directory, in any process. */
  readonly readOnlyStores: readonly ReaderStatus[];
  /** The height of the tree. A lookup reads one page per level. */
  readonly levels: number;
  /** Memory used by the page cache. */
  readonly cachedBytes: number;
  /** Pages read from the file since opening. */
  readonly pagesRead: number;
  /** Pages written to the file since opening. */
  readonly pagesWritten: number;
  /** Checkpoints since opening. */
  readonly checkpoints: number;
  /** Bytes written to logs since opening. */
  readonly logBytesWritten: number;
  /** The number of group commits. */
  readonly syncs: number;
  /** Sequence number of the last write. */
  readonly lastSequence: number;
  /** Sequence number of the last write that survives a power loss. */
  readonly syncedSequence: number;
}

/** Collects the status from the store's components. */
export function statusOf(
  { data, working, log }: Recovered,
  buffer: WriteBuffer,
  claims: readonly VisibleClaim[],
  whole: Pick<BtreeStatus, 'state' | 'freeBytes' | 'snapshots' | 'syncs'>,
): BtreeStatus {
  const { pager, writer, readers, checkpoints } = data;
  const { space, pageBytes } = writer;
  const { tree } = working;
  // The file seldom shrinks, but later writes reuse its free pages.
  const reusableBytes = pager.file.size - (space.usedPages + space.waitingPages) * pageBytes;
  return {
    ...whole,
    freeBytes:
      whole.freeBytes === undefined ? undefined : whole.freeBytes + Math.max(0, reusableBytes),
    bytes: pager.file.size + log.bytes,
    entriesInTree: tree.entries,
    bufferBytes: buffer.bytes,
    logBytes: log.bytes,
    pageBytes,
    usedPages: space.usedPages,
    waitingPages: space.waitingPages,
    heldByOldestReaderBytes: space.waitingAfter(readers.oldest) * pageBytes,
    readers: readers.count,
    readOnlyStores: claims.map(({ owner, bytes }) => ({
      owner,
      heldBytes: space.parkedAmong(bytes) * pageBytes,
    })),
    levels: tree.page === 0 ? 0 : tree.level + 1,
    cachedBytes: pager.cachedBytes,
    pagesRead: pager.reads,
    pagesWritten: writer.written,
    logBytesWritten: log.bytesWritten,
    checkpoints: checkpoints.count,
    lastSequence: buffer.lastSequence,
    syncedSequence: log.syncedSequence,
  };
}
