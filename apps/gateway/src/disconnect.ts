/**
 * Detects a caller that disconnects before its response is complete.
 *
 * A pipelined response that has not been given the socket never emits `close`, so the socket is
 * watched too.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

/** One listener per socket, however many requests are pipelined on it. */
const openRequests = new WeakMap<Socket, Set<() => void>>();

export function disconnectSignal(
  { socket }: IncomingMessage,
  response: ServerResponse,
): AbortSignal {
  if (socket.destroyed) return AbortSignal.abort();
  const controller = new AbortController();
  const open = openRequests.get(socket) ?? watch(socket);
  const end = (): void => {
    open.delete(end);
    if (!response.writableFinished) controller.abort();
  };
  open.add(end);
  response.once('close', end);
  return controller.signal;
}

function watch(socket: Socket): Set<() => void> {
  const open = new Set<() => void>();
  openRequests.set(socket, open);
  socket.once('close', () => {
    for (const end of open) end();
  });
  return open;
}
