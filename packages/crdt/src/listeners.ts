/** A set of listeners. All of them are notified, even if one throws. */
import { argument, callable } from '@ds/internal';

export class Listeners<Args extends readonly unknown[]> {
  /** Each listener is boxed, so that one function can be subscribed twice and removed once. */
  readonly all: Set<readonly [(...queue: Args) => void]> = new Set();
  #emitting: Args[] | undefined;

  /** Subscribes `listener`. Returns an unsubscribe function. */
  add(listener: (...queue: Args) => void): () => void {
    argument('the listener', listener, callable);
    const added = [listener] as const;
    this.all.add(added);
    return () => void this.all.delete(added);
  }

  /**
   * Delivers and drains `queue`, including events that are appended meanwhile. Then rethrows the
   * first error that a listener threw.
   */
  emit(queue: Args[]): void {
    // On a re-entrant call, the outer call delivers the new events in order.
    if (queue.length === 0 || this.#emitting === queue) return;
    this.#emitting = queue;
    const errors: unknown[] = [];
    for (const each of queue) {
      for (const [listener] of [...this.all]) {
        try {
          listener(...each);
        } catch (error) {
          errors.push(error);
        }
      }
    }
    queue.length = 0;
    this.#emitting = undefined;
    if (errors.length > 0) throw errors[0];
  }
}
