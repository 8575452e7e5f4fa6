/**
 * Detects the end of a `node:http` or `node:http2` request: a complete response, or a disconnect.
 *
 * The response's `close` event is not enough. A pipelined response that has not been given the
 * socket never emits it, and an HTTP/2 response has no `destroyed` to show that it already did.
 * The request's socket, which under HTTP/2 stands for the stream, covers both.
 */
import type { IncomingRequest } from './client-address.ts';

/** The subset of a `node:http` response that signals the end of a request. */
export interface ClosingResponse {
  /** Whether the connection is already gone. */
  readonly destroyed: boolean;
  /** The HTTP status. */
  readonly statusCode: number;
  /** Calls `listener` when the response is complete or the client disconnects. */
  once(event: 'close', listener: () => void): unknown;
}

interface Socket {
  readonly destroyed?: boolean;
  once?(event: 'close', listener: () => void): unknown;
}

/** One listener per socket, however many requests are pipelined on it. */
const openRequests = new WeakMap<Socket, Set<() => void>>();

/** Returns a signal that aborts when the request ends. */
export function requestEnd(request: IncomingRequest, response: ClosingResponse): AbortSignal {
  const controller = new AbortController();
  const socket = (request.socket ?? {}) as Socket;
  const open = openRequestsOf(socket);
  const end = (): void => {
    open.delete(end);
    // An explicit reason avoids creating a DOMException for every request.
    controller.abort('the request has ended');
  };
  if (response.destroyed || socket.destroyed) {
    end();
  } else {
    open.add(end);
    response.once('close', end);
  }
  return controller.signal;
}

function openRequestsOf(socket: Socket): Set<() => void> {
  const known = openRequests.get(socket);
  if (known) return known;
  const open = new Set<() => void>();
  openRequests.set(socket, open);
  socket.once?.('close', () => {
    for (const end of open) end();
  });
  return open;
}

interface FinishingResponse extends ClosingResponse {
  readonly writableEnded?: boolean;
  once(event: 'finish' | 'close', listener: () => void): unknown;
}

/** Reports once: the status of a response that the handler completes, or else undefined. */
export function onFinish(raw: unknown, report: (status: number | undefined) => void): void {
  const response = raw as FinishingResponse;
  let isReported = false;
  const end = (status?: number): void => {
    if (!isReported) report(status);
    isReported = true;
  };
  // HTTP/2 also emits `finish` for a cancelled stream, whose status is still the default 200.
  response.once('finish', () =>
    end(response.writableEnded === false ? undefined : response.statusCode),
  );
  if (response.destroyed) end();
  else response.once('close', () => end());
}
