/** Sizes the disk space that a store sets aside, so that it can delete on a full disk. */
import { SpaceReserve } from '@ds/storage/internal';
import { tableName } from '../files/file-names.ts';
import type { ResolvedOptions } from '../options.ts';
import type { Recovered } from '../recovery.ts';

/** A few file system blocks, for a table's index and footer and for a manifest edit. */
const FLUSH_OVERHEAD_BYTES = 16 * 1024;

export function createSpaceReserve(
  options: ResolvedOptions,
  recovered: Recovered,
  storeBytes: () => number,
): SpaceReserve {
  const { versions, log } = recovered;
  const newName = (): string => tableName(versions.newFileNumber());
  // Enough to flush up to two memtables and rewrite one table.
  const bytes = 2 * options.memtableBytes + options.tableBytes;
  const logBytes = log.deletionBytes;
  // Each of two flushes starts a log segment and extends the manifest.
  const fixedBytes = 2 * (logBytes + FLUSH_OVERHEAD_BYTES);
  const growth = { storeBytes, logBytes, fixedBytes };
  return new SpaceReserve(
    { ...options, bytes, growth, newName },
    recovered.memtable !== undefined || needsReserveFirst(options, recovered, bytes),
  );
}

/**
 * Whether a reopened store must allocate its reserve before it accepts a put. It normally does so
 * in the background, but on a nearly full disk the log would take the space for that flush, and
 * no deletion could then be reclaimed.
 */
function needsReserveFirst(
  { fileSystem, directory, memtableBytes }: ResolvedOptions,
  { versions }: Recovered,
  reserveBytes: number,
): boolean {
  if (versions.current.bytes < memtableBytes) return false;
  return (fileSystem.freeBytes?.(directory) ?? Number.POSITIVE_INFINITY) < 2 * reserveBytes;
}
