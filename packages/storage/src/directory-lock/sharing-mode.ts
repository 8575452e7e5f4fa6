/**
 * Asks Windows whether the owner of a record still has it open.
 *
 * Windows reuses process ids within seconds, and Node cannot read another process's start time
 * there. But an owner keeps its record open, the kernel closes it however the owner dies, and a file
 * can be opened with a sharing mode of 0 only while it has no other handle.
 *
 * An owner closes its record once, to rename it into place. It then reopens the record and changes
 * its last field from `"open":0` to 1. The test is only valid for a record with that mark.
 */
import { closeSync, constants, fstatSync, openSync, realpathSync, writeSync } from 'node:fs';

/** The last field of a new record, which a reader may ignore. */
export const UNMARKED: { readonly open?: 0 } = process.platform === 'win32' ? { open: 0 } : {};
/** `UV_FS_O_EXLOCK` in libuv's uv/win.h: open with a sharing mode of 0. Node does not export it. */
const O_EXLOCK = 0x10000000;

/** Promises that the record stays open as `descriptor` until the lock is released. */
export function markKeptOpen(descriptor: number): void {
  if (process.platform !== 'win32') return;
  writeSync(descriptor, '1', fstatSync(descriptor).size - '0}\n'.length);
}

/**
 * Whether {@link isOpenAnywhere} can tell if the owner of this lock record is alive. The caller
 * must have the record open. An exclusive open must then fail, and if it succeeds, the runtime or
 * file system ignores sharing modes.
 */
export function canTestHandles(path: string, text: string, isOfThisHost: boolean): boolean {
  if (process.platform !== 'win32' || !text.endsWith('"open":1}\n')) return false;
  // A file server also closes the files of a live host that it cannot reach.
  return (isOfThisHost || isOnLocalDisk(path)) && tryExclusively(path) === 'busy';
}

/** A virus scanner or another contender also counts, which errs on the safe side. */
export function isOpenAnywhere(path: string): boolean {
  return tryExclusively(path) !== 'opened';
}

function tryExclusively(path: string): 'opened' | 'busy' | 'failed' {
  try {
    closeSync(openSync(path, constants.O_RDONLY | O_EXLOCK));
    return 'opened';
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EBUSY' ? 'busy' : 'failed';
  }
}

/** A mapped network drive resolves to its UNC path. */
function isOnLocalDisk(path: string): boolean {
  try {
    return /^[a-z]:/i.test(realpathSync.native(path));
  } catch {
    // The record was just removed, or its volume has no name.
    return false;
  }
}
