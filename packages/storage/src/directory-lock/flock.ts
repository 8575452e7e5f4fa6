/**
 * Takes kernel locks, flock(2), on files that Node has open.
 *
 * Node has no binding for the call, so the `flock` program of util-linux or BusyBox is run with the
 * file as descriptor 3. The lock belongs to the open file description and outlives that program. It
 * is released when the file is closed, either by its owner or by the kernel when the owner dies,
 * even as a terminated worker thread. A call through `node:ffi` would print a warning in every process,
 * and a lock through `node:sqlite` is lost when its owner copies the file.
 *
 * Deno has a binding, which needs no permission to run programs. The binding accepts only a file
 * that Deno's own API has opened, so the file is opened a second time.
 *
 * Cost: one process spawn, 7 to 30 ms.
 */
import { spawnSync } from 'node:child_process';
import { closeSync } from 'node:fs';
import { askHost, type DenoFile, deno, RUN } from '../node-permissions.ts';

export interface OpenFile {
  readonly path: string;
  readonly descriptor: number;
}

type Outcome = 'locked' | 'busy' | 'unavailable';

/** The files that hold Deno's locks, by the descriptor that they stand in for. */
const denoFiles = new Map<number, DenoFile>();

/** Locks the file until {@link closeLocked}. Returns `'unavailable'` if the host cannot. */
export function flock(file: OpenFile, mode: 'exclusive' | 'shared'): Outcome {
  // A lock of Windows would also keep others from reading the file: see sharing-mode.ts.
  if (process.platform === 'win32') return 'unavailable';
  return lockWithDeno(file, mode === 'exclusive') ?? lockWithProgram(file, mode === 'exclusive');
}

/** Closes a file that may have been passed to {@link flock}. */
export function closeLocked(descriptor: number): void {
  denoFiles.get(descriptor)?.close();
  denoFiles.delete(descriptor);
  closeSync(descriptor);
}

function lockWithDeno({ path, descriptor }: OpenFile, isExclusive: boolean): Outcome | null {
  return askHost({ name: 'read', path }, () => {
    // NFS grants an exclusive lock only to a writer.
    const file = deno()?.openSync(path, { read: true, write: isExclusive });
    if (file === undefined) return null;
    denoFiles.set(descriptor, file);
    if (file.tryLockSync === undefined) return null;
    return file.tryLockSync(isExclusive) ? 'locked' : 'busy';
  });
}

function lockWithProgram({ descriptor }: OpenFile, isExclusive: boolean): Outcome {
  const stdio: ('ignore' | number)[] = ['ignore', 'ignore', 'ignore', descriptor];
  const args = [isExclusive ? '-x' : '-s', '-n', '3'];
  const status = askHost(RUN, () => spawnSync('flock', args, { stdio }).status);
  if (status === 0) return 'locked';
  return status === 1 ? 'busy' : 'unavailable';
}
