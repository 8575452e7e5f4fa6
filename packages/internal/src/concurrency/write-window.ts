/**
 * Backpressure on large writes: a semaphore with one permit per byte.
 *
 * A write that was sent cannot be withdrawn. If the backlog took longer to commit than a request
 * may wait, the servers would work only on writes that time out, and on their retries. So writes
 * first wait for room in the window, and their timeout starts when they enter it.
 *
 * Invariant: writes start in call order, so a delete cannot overtake the put before it.
 */
import { Semaphore } from './semaphore.ts';

const MAX_SMALL_WRITE_BYTES = 4_096;

export class WriteWindow extends Semaphore {
  /** Small writes need no permits: the limits on pending requests already bound their bytes. */
  mayBypass(bytes: number): boolean {
    return bytes <= MAX_SMALL_WRITE_BYTES && !this.hasWaiters;
  }
}
