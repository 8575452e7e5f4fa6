/** Callers that wait for a projection to reach a position. */
import { offAbort, onAbort } from '@ds/internal';

interface Waiter {
  readonly position: number;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

export class PositionWaiters {
  readonly #waiting = new Set<Waiter>();

  /** @throws the signal's reason if it aborts first */
  async wait(position: number, signal: AbortSignal | undefined): Promise<void> {
    signal?.throwIfAborted();
    let waiter: Waiter | undefined;
    let abort = (): void => {};
    try {
      await new Promise<void>((resolve, reject) => {
        waiter = { position, resolve, reject };
        this.#waiting.add(waiter);
        abort = () => reject(signal?.reason);
        onAbort(signal, abort);
      });
    } finally {
      offAbort(signal, abort);
      this.#waiting.delete(waiter!);
    }
  }

  /** Resolves the waiters for positions up to `position`. */
  advance(position: number): void {
    for (const waiter of this.#waiting) if (waiter.position <= position) waiter.resolve();
  }

  fail(error: unknown): void {
    for (const { reject } of this.#waiting) reject(error);
  }
}
