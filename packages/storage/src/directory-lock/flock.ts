/**
 * Kernel locks, flock(2), on files that Node has open.
 *
 * Node has no binding for the call, so the `flock` program of util-linux or BusyBox is run with the
 * file as descriptor 3. The lock belongs to the open file description and outlives that program. It
 * is released when the file is closed, either by its owner or by the kernel when the owner dies,
 * even as a terminated worker thread.
 *
 * Cost: one process spawn, 7 to 30 ms.
 */
import { spawnSync } from 'node:child_process';

/**
 * Locks the file until `descriptor` is closed. Returns `'unavailable'` if `flock` cannot be run.
 */
export function flock(
  descriptor: number,
  mode: 'exclusive' | 'shared',
): 'locked' | 'busy' | 'unavailable' {
  const stdio: ('ignore' | number)[] = ['ignore', 'ignore', 'ignore', descriptor];
  const option = mode === 'exclusive' ? '-x' : '-s';
  try {
    const { status } = spawnSync('flock', [option, '-n', '3'], { stdio });
    if (status === 0) return 'locked';
    return status === 1 ? 'busy' : 'unavailable';
  } catch {
    // This process is not permitted to spawn children.
    return 'unavailable';
  }
}
