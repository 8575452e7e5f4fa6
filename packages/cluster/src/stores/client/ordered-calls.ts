/**
 * Keeps the rules of a transaction for a wrapper of `tx` that must wait before some calls, as for an
 * asynchronous schema: calls reach `tx` in call order, with the values that they had then, and a
 * failure aborts the attempt even if the function catches it or does not await the call. Only a call
 * that is refused for its arguments may be caught, since it has neither read nor written.
 */
import { isPlainObject } from '@ds/internal';

export class OrderedCalls {
  /** Resolves when every call so far has reached `tx`. Undefined if they have. */
  #queue: Promise<unknown> | undefined;
  /** The refused calls whose results the function has neither awaited nor caught. */
  readonly #ignored = new Set<{ readonly error: unknown }>();

  /** Makes `call` after the earlier calls, and synchronously if none is waiting. */
  call<Given extends unknown[], R>(
    call: (...given: Given) => Promise<R>,
    ...given: Given
  ): Promise<R> {
    if (this.#queue === undefined) return call(...given);
    const copies = given.map((each) => copyOf(each)) as Given;
    return this.after(
      () => {},
      () => call(...copies),
    );
  }

  /** Runs `prepare` after the earlier calls, and makes the later ones wait until it has ended. */
  after<Prepared, R>(
    prepare: () => Prepared | Promise<Prepared>,
    call: (prepared: Prepared) => Promise<R>,
  ): Promise<R> {
    const earlier = this.#queue;
    const made = (async () => {
      if (earlier) await earlier;
      const prepared = prepare();
      // The array keeps the queue from waiting for the call's result.
      return [call(isPending(prepared) ? await prepared : prepared)] as const;
    })();
    this.#queue = made;
    const result = made.then(([outcome]) => {
      if (this.#queue === made) this.#queue = undefined;
      return outcome;
    });
    // `finish` reports a failed preparation, and the transaction a failed call.
    result.catch(() => {});
    return result;
  }

  /** Returns the rejection of an invalid call. If the function ignores it, `finish` fails too. */
  refuse(error: unknown): Promise<never> {
    const refusal = { error };
    this.#ignored.add(refusal);
    return new ObservedRejection(error, () => this.#ignored.delete(refusal));
  }

  /** Await it before the transaction's function returns. */
  async finish(): Promise<void> {
    while (this.#queue) await this.#queue;
    for (const { error } of this.#ignored) throw error;
  }
}

/** Notices that a handler is attached. On a subclass of `Promise`, `await` calls `then` too. */
class ObservedRejection extends Promise<never> {
  static override readonly [Symbol.species]: PromiseConstructor = Promise;
  readonly #onObserved: () => void;

  constructor(error: unknown, onObserved: () => void) {
    super((_, reject) => reject(error));
    this.#onObserved = onObserved;
    // `finish` reports it, so it is no unhandled rejection.
    super.then(undefined, () => {});
  }

  // biome-ignore lint/suspicious/noThenProperty: it is a promise
  override then<Fulfilled = never, Rejected = never>(
    onFulfilled?: ((value: never) => Fulfilled | PromiseLike<Fulfilled>) | null,
    onRejected?: ((reason: unknown) => Rejected | PromiseLike<Rejected>) | null,
  ): Promise<Fulfilled | Rejected> {
    if (onRejected) this.#onObserved();
    return super.then(onFulfilled, onRejected);
  }
}

export function isPending<T>(value: T | Promise<T>): value is Promise<T> {
  return typeof Object(value).then === 'function';
}

/** Copies plain data deeply. Instances of classes are shared, because a copy would lose their methods. */
export function copyOf<T>(value: T, copies: Map<unknown, unknown> = new Map()): T {
  if (value instanceof Uint8Array) return Uint8Array.prototype.slice.call(value) as T;
  if (!Array.isArray(value) && !isPlainObject(value)) return value;
  // A cycle is kept, so that the encoder reports it.
  if (copies.has(value)) return copies.get(value) as T;
  const copy = (Array.isArray(value) ? value.slice() : { ...value }) as Record<string, unknown>;
  copies.set(value, copy);
  for (const name of Object.keys(copy)) copy[name] = copyOf(copy[name], copies);
  return copy as T;
}
