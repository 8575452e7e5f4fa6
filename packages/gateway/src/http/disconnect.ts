/**
 * Detects a caller that disconnects before its response is complete.
 *
 * An `AbortSignal` costs several microseconds, so none is created unless a stage asks for it. The
 * proxy uses {@link onCancel} instead. The socket is watched rather than the response, because a
 * pipelined response that has not been given the socket never emits `close`.
 */
import type { Socket } from 'node:net';
import { offAbort, onAbort } from '@ds/internal';
import type { Priority } from '@ds/ratelimit';
import type { ForwardOptions } from './exchange.ts';

/** One listener per socket, however many requests are pipelined on it. */
const watchers = new WeakMap<Socket, Set<() => void>>();

/** The {@link ForwardOptions} of a caller's request. */
export class CallerOptions implements ForwardOptions {
  readonly priority: Priority;
  readonly socket: Socket;
  #controller: AbortController | undefined;
  #abort: (() => void) | undefined;
  #isComplete = false;

  constructor(priority: Priority, socket: Socket) {
    this.priority = priority;
    this.socket = socket;
  }

  get signal(): AbortSignal {
    if (this.#controller) return this.#controller.signal;
    const controller = new AbortController();
    this.#controller = controller;
    this.#abort = () => controller.abort();
    if (this.socket.destroyed) controller.abort();
    else if (!this.#isComplete) watchersOf(this.socket).add(this.#abort);
    return controller.signal;
  }

  /** Ends the watch of `signal`, because the connection outlives the request. */
  complete(): void {
    this.#isComplete = true;
    if (this.#abort) watchers.get(this.socket)?.delete(this.#abort);
  }
}

export function isCancelled(options: ForwardOptions): boolean {
  return options instanceof CallerOptions ? options.socket.destroyed : options.signal.aborted;
}

/** Calls `listener` when the request is cancelled, unless that has already happened. */
export function onCancel(options: ForwardOptions, listener: () => void): void {
  if (options instanceof CallerOptions) watchersOf(options.socket).add(listener);
  else onAbort(options.signal, listener);
}

export function offCancel(options: ForwardOptions, listener: () => void): void {
  if (options instanceof CallerOptions) watchers.get(options.socket)?.delete(listener);
  else offAbort(options.signal, listener);
}

function watchersOf(socket: Socket): Set<() => void> {
  const known = watchers.get(socket);
  if (known) return known;
  const listeners = new Set<() => void>();
  watchers.set(socket, listeners);
  socket.once('close', () => {
    for (const listener of listeners) listener();
  });
  return listeners;
}
