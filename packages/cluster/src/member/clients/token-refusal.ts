/**
 * Tracks whether the members refuse a client's token, so that its calls fail with that cause instead
 * of waiting for a connection. The client keeps dialling, and works again if a member accepts it.
 */
import { eitherSignal, isPlainObject } from '@ds/internal';
import { type Kv, KvError } from '@ds/kv';
import type { Transport } from '@ds/transport';
import { throwWithDenial, unauthenticated } from '../access/denials.ts';

export class Admission {
  #refused = new AbortController();
  /** The same event, with the error that the calls of a `Kv` must have. */
  #rejected = new AbortController();

  /** Aborts when the token is refused. It is replaced when a member accepts it again. */
  get signal(): AbortSignal {
    return this.#refused.signal;
  }

  readonly refusal = (): Error | undefined => this.#refused.signal.reason;

  /**
   * Call it when a connection comes up or fails. One refusal of a named token is final, because
   * tokens are replicated. The plain token is set on each member, so all must have refused it.
   */
  update(transport: Transport, members: readonly string[], isNamed: boolean): void {
    const refusing = members.filter(
      (member) => Object(transport.problemWith?.(member)).reason === 'wrong-token',
    );
    const [connected] = transport.peers();
    if (connected === undefined && refusing.length >= (isNamed ? 1 : members.length)) {
      const cause = unauthenticated(refusing[0]!, isNamed);
      this.#refused.abort(cause);
      this.#rejected.abort(new KvError('KV_REJECTED', cause.message, { cause }));
    } else if (connected !== undefined && this.signal.aborted) {
      this.#refused = new AbortController();
      this.#rejected = new AbortController();
    }
  }

  /** Returns `kv` with calls and watches that end when the token is refused, and keep a denial as their cause. */
  guard(kv: Kv): Kv {
    const limited = <Options extends { signal?: AbortSignal | undefined }>(options?: Options) => {
      const given = options?.signal;
      // `kv` reports what is not a signal, or not an object.
      const isValid = given === undefined ? isOptions(options) : given instanceof AbortSignal;
      if (!isValid) return options;
      return { ...options, signal: eitherSignal(given, this.#rejected.signal) } as Options;
    };
    return {
      ...kv,
      get: (key, options) => kv.get(key, limited(options)).catch(throwWithDenial),
      range: (bounds, options) => kv.range(bounds, limited(options)).catch(throwWithDenial),
      put: (key, value, options) => kv.put(key, value, limited(options)).catch(throwWithDenial),
      delete: (key, options) => kv.delete(key, limited(options)).catch(throwWithDenial),
      batch: (writes, options) => kv.batch(writes, limited(options)).catch(throwWithDenial),
      watch: (prefix, options) => withDenials(kv.watch(prefix, limited(options))),
    };
  }
}

/** Not a generator, whose `return` would wait for a pending `next`. */
function withDenials<T>(changes: AsyncIterable<T>): AsyncIterable<T> {
  return {
    [Symbol.asyncIterator]() {
      const source = changes[Symbol.asyncIterator]();
      const iterator: AsyncIterableIterator<T> = {
        [Symbol.asyncIterator]: () => iterator,
        next: () => source.next().catch(throwWithDenial),
        return: async () => (await source.return?.()) ?? { done: true, value: undefined },
      };
      return iterator;
    },
  };
}

function isOptions(options: unknown): boolean {
  return options === undefined || isPlainObject(options);
}
