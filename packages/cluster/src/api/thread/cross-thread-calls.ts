/**
 * Calls between two threads, in both directions, with cancellation, progress and streams.
 *
 * An abort is passed to the handler, and the call ends as the handler does. So an aborted write can
 * still report that its outcome is uncertain. A stream is pulled one item at a time.
 *
 * Invariant: after `end`, every call has been rejected.
 */
import type { MessagePort } from 'node:worker_threads';
import { messageOf, offAbort, onAbort, orAborted } from '@ds/internal';
import { type ClonedError, cloneError, reviveError } from './cloned-errors.ts';

export interface CallContext {
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((progress: unknown) => void) | undefined;
}

/** The context has a signal, and has `onProgress` if the caller's has. */
export type Handler = (args: never, context: CallContext) => unknown;

type Message = { readonly id: number } & (
  | {
      readonly kind: 'call';
      readonly method: string;
      readonly args: unknown;
      readonly hasProgress: boolean;
    }
  | { readonly kind: 'abort' | 'aborted' | 'release' }
  | { readonly kind: 'progress' | 'result'; readonly value: unknown }
  | { readonly kind: 'error'; readonly error: ClonedError }
);

interface Pending extends CallContext {
  readonly resolve: (value: never) => void;
  readonly reject: (error: unknown) => void;
}

interface Stream {
  readonly iterator: AsyncIterator<unknown>;
  readonly end: AbortController;
}

export class Calls {
  readonly #port: MessagePort;
  readonly #handlers = new Map<string, Handler>();
  readonly #pending = new Map<number, Pending>();
  readonly #serving = new Map<number, AbortController>();
  readonly #streams = new Map<number, Stream>();
  /** Releases the streams that their reader has dropped. */
  readonly #dropped = new FinalizationRegistry<number>((id) => this.#post({ kind: 'release', id }));
  #lastId = 0;
  #ended: Error | undefined;

  constructor(port: MessagePort) {
    this.#port = port;
    port.on('message', (message: Message) => this.#receive(message));
    this.serve({ next: (id: number) => this.#next(id) });
  }

  serve(handlers: Readonly<Record<string, Handler>>): void {
    for (const [method, handler] of Object.entries(handlers)) this.#handlers.set(method, handler);
  }

  async call<T>(method: string, args?: unknown, context: CallContext = {}): Promise<T> {
    const { signal, onProgress } = context;
    signal?.throwIfAborted();
    if (this.#ended) throw this.#ended;
    const id = ++this.#lastId;
    try {
      this.#post({ kind: 'call', id, method, args, hasProgress: onProgress !== undefined });
    } catch (cause) {
      const message = `${method}: the arguments must be plain data: ${messageOf(cause)}`;
      throw new TypeError(message, { cause });
    }
    const abort = (): void => this.#post({ kind: 'abort', id });
    onAbort(signal, abort);
    try {
      return await new Promise<T>((resolve, reject) => {
        this.#pending.set(id, { resolve, reject, signal, onProgress });
      });
    } finally {
      offAbort(signal, abort);
      this.#pending.delete(id);
    }
  }

  /** A call without a result. Its handler must not throw. */
  notify(method: string, args?: unknown): void {
    this.#post({ kind: 'call', id: 0, method, args, hasProgress: false });
  }

  /** Returns an id for the other side's `read`. The signal aborts when the stream is released. */
  offer(begin: (end: AbortSignal) => AsyncIterable<unknown>): number {
    const end = new AbortController();
    this.#streams.set(++this.#lastId, { iterator: begin(end.signal)[Symbol.asyncIterator](), end });
    return this.#lastId;
  }

  /** Ends a stream that this side has offered. Idempotent. */
  release(id: number): void {
    const stream = this.#streams.get(id);
    this.#streams.delete(id);
    stream?.end.abort();
    // Its reader has left, so nobody could act on a failure to stop.
    void Promise.allSettled([stream?.iterator.return?.()]);
  }

  /** Reads a stream of the other side. Unlike a generator, it also releases one that never started. */
  read<T>(id: number, signal?: AbortSignal): AsyncIterableIterator<T> {
    const release = (): void => this.#post({ kind: 'release', id });
    const reader: AsyncIterableIterator<T> = {
      [Symbol.asyncIterator]: () => reader,
      next: async () => {
        try {
          signal?.throwIfAborted();
          return await orAborted(this.call<IteratorResult<T>>('next', id), signal);
        } catch (error) {
          release();
          throw error;
        }
      },
      return: async () => {
        release();
        return { done: true, value: undefined };
      },
    };
    this.#dropped.register(reader, id);
    return reader;
  }

  /** Rejects the pending calls and all later ones with `reason`. Idempotent. */
  end(reason: Error): void {
    this.#ended ??= reason;
    for (const { reject } of this.#pending.values()) reject(this.#ended);
    for (const id of [...this.#streams.keys()]) this.release(id);
    this.#port.close();
  }

  #post(message: Message): void {
    this.#port.postMessage(message);
  }

  #receive(message: Message): void {
    const { id } = message;
    const pending = this.#pending.get(id);
    if (message.kind === 'call') void this.#answer(message);
    else if (message.kind === 'abort') this.#serving.get(id)?.abort();
    else if (message.kind === 'release') this.release(id);
    else if (message.kind === 'progress') pending?.onProgress?.(message.value);
    else if (message.kind === 'result') pending?.resolve(message.value as never);
    else if (message.kind === 'error') pending?.reject(reviveError(message.error));
    else pending?.reject(pending.signal?.reason);
  }

  async #answer({ id, method, args, hasProgress }: Message & { kind: 'call' }): Promise<void> {
    const controller = new AbortController();
    const { signal } = controller;
    const onProgress = (value: unknown): void => this.#post({ kind: 'progress', id, value });
    this.#serving.set(id, controller);
    try {
      const context = hasProgress ? { signal, onProgress } : { signal };
      const value = await this.#handlers.get(method)!(args as never, context);
      this.#post({ kind: 'result', id, value });
    } catch (error) {
      const isAbort = signal.aborted && error === signal.reason;
      this.#post(
        isAbort ? { kind: 'aborted', id } : { kind: 'error', id, error: cloneError(error) },
      );
    } finally {
      this.#serving.delete(id);
    }
  }

  async #next(id: number): Promise<IteratorResult<unknown>> {
    const stream = this.#streams.get(id);
    if (stream === undefined) return { done: true, value: undefined };
    const { done, value } = await stream.iterator.next();
    if (!done) return { value: trimmed(value) };
    this.#streams.delete(id);
    return { done, value };
  }
}

/** A clone of a view would copy its whole buffer. */
export function trimmed<T>(value: T): T | Uint8Array {
  const isView = value instanceof Uint8Array && value.length < value.buffer.byteLength;
  return isView ? new Uint8Array(value) : value;
}
