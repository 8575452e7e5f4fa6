/** Those who hear of changes: all of them, also when one of them throws. */
import { argument, callable } from '@ds/internal';

export class Listeners<Args extends readonly unknown[]> {
  /** In lists of their own: two parts of an app may pass one function, and one of them may leave. */
  readonly all: Set<readonly [(...queue: Args) => void]> = new Set();
  #emitting: Args[] | undefined;

  /** Adds `listener`, until the returned function is called. */
  add(listener: (...queue: Args) => void): () => void {
    argument('the listener', listener, callable);
    const added = [listener] as const;
    this.all.add(added);
    return () => void this.all.delete(added);
  }

  /**
   * Tells all of them of all `news`, also of what is added meanwhile, and empties it. Then throws
   * what the first that threw did.
   */
  emit(queue: Args[]): void {
    // A listener made a change: whoever is telling of these tells of that afterwards.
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
