/** Options of the simulated disk, and the faults that can be injected into a call. */

import { checkOptions, withDefaults } from '@ds/internal';
import { checkProbability } from '../kernel/random.ts';
import { checkLatency, type Latency } from '../network/latency.ts';
import { DISK } from '../validators.ts';

export const DISK_OPERATIONS = [
  'open',
  'read',
  'write',
  'truncate',
  'preallocate',
  'size',
  'datasync',
  'rename',
  'link',
  'remove',
  'list',
  'mkdir',
  'lock',
  'syncDirectory',
] as const;

/** The name of a file system method that reaches the disk, such as `'write'` or `'datasync'`. */
export type DiskOperation = (typeof DISK_OPERATIONS)[number];

/** One call that reached the disk. */
export interface DiskCall {
  /** Sequence number of the call, from 0. Crashes do not reset it. */
  readonly index: number;
  /** The method that was called. */
  readonly operation: DiskOperation;
  /** The file or directory that it concerns. */
  readonly path: string;
}

/**
 * A fault injected into one call.
 * - `'fail'`: throws `STORAGE_IO`. A write may be partly applied. A failed `datasync` drops the
 *   changes it covered: some may have reached the device, and all stay readable until a crash.
 * - `'full'`: like `'fail'`, but throws `STORAGE_FULL` unless the call is a sync.
 * - `'short'`: a short write. Of two or more bytes, at least one is written and one is not; then it
 *   throws `STORAGE_IO`. Other calls behave as with `'fail'`.
 * - `'rot'`: bit rot. Permanently flips one bit in the range being read. Other calls succeed.
 * - `'misdirect'`: a misdirected write. It reads back correctly but is synced to another offset of
 *   the file. After the next crash that offset is corrupt and the intended one holds its old data.
 *   Other calls succeed.
 * - `'crash'`: power fails during the call, whose effect is left unsynced. This call and all later
 *   ones on the old file system throw `STORAGE_CLOSED`.
 */
export type DiskFault = 'fail' | 'full' | 'short' | 'rot' | 'misdirect' | 'crash';

/**
 * The behaviour of a disk. Pass them as `disk` to `new World`, or to `world.configureDisks` or
 * `disk.configure`.
 */
export interface DiskOptions {
  /** Latency of `datasync` and `syncDirectory`. @default min 0.1, mean 0.5, max 5 ms */
  readonly sync: Latency;
  /**
   * Write throughput. Writes only reach the page cache, so `datasync` pays for the file's unsynced
   * bytes. @default Infinity
   */
  readonly bytesPerMs: number;
  /** Multiplier on the total sync time, to model a slow disk. @default 1 */
  readonly slowdown: number;
  /** Probability that a sync fails and drops the changes it covered. @default 0 */
  readonly failSync: number;
  /** The probability that any other call fails. @default 0 */
  readonly failCall: number;
  /**
   * Probability that a file shows stale bytes of removed or truncated files, instead of zeros,
   * where a power loss kept its new size but lost its new data. @default 0
   */
  readonly staleTail: number;
  /**
   * Total size of all files at which writes throw `STORAGE_FULL`, after writing the part that fits.
   * Removed files count while they are open.
   * @default 1 GiB
   */
  readonly capacityBytes: number;
}

const DEFAULTS: DiskOptions = {
  sync: { minMs: 0.1, meanMs: 0.5, maxMs: 5 },
  bytesPerMs: Number.POSITIVE_INFINITY,
  slowdown: 1,
  failSync: 0,
  failCall: 0,
  staleTail: 0,
  capacityBytes: 2 ** 30,
};

/** @throws {RangeError} if an option is out of range */
export function resolveDiskOptions(
  given: Partial<DiskOptions>,
  base: DiskOptions = DEFAULTS,
): DiskOptions {
  const options = withDefaults(checkOptions('disk', given, DISK), base);
  checkLatency('disk.sync', options.sync);
  for (const name of ['failSync', 'failCall', 'staleTail'] as const) {
    checkProbability(`disk.${name}`, options[name]);
  }
  if (!(options.bytesPerMs > 0)) {
    throw new RangeError(`disk.bytesPerMs must be positive, got ${options.bytesPerMs}`);
  }
  if (!(options.slowdown >= 1 && Number.isFinite(options.slowdown))) {
    throw new RangeError(`disk.slowdown must be finite and at least 1, got ${options.slowdown}`);
  }
  if (!(options.capacityBytes > 0 && Number.isFinite(options.capacityBytes))) {
    throw new RangeError(
      `disk.capacityBytes must be positive and finite, got ${options.capacityBytes}`,
    );
  }
  return options;
}
