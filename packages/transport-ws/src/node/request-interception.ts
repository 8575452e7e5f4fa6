/**
 * Intercepts the requests of the HTTP carriers on a server that the application may also use. A
 * *carrier* is the protocol that carries a client's connection. The HTTP carriers are the fallbacks
 * for clients that cannot open a WebSocket (docs/fallbacks.md).
 *
 * Node calls every 'request' listener, so the application would answer them too. Replacing its
 * listeners would miss those that are added later. The server's `emit` is therefore wrapped, for as
 * long as a client listener uses the server.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';

/** Returns true if it has taken the request. */
type Interceptor = (request: IncomingMessage, response: ServerResponse) => boolean;
type Emit = (event: string, ...args: unknown[]) => boolean;

const claimHandlers = new WeakMap<object, (tcp: Duplex) => void>();

/** Offers `take` the requests for `path`, or all. Returns a function that stops this. */
export function interceptRequests(
  server: object,
  path: string | undefined,
  take: Interceptor,
): () => void {
  const emitter = server as { emit?: Emit };
  const original = emitter.emit;
  if (original === undefined) return () => {};
  let isActive = true;
  const emit: Emit = (event, ...args) => {
    if (isActive && event === 'request') {
      const [request, response] = args as Parameters<Interceptor>;
      const isAtPath = path === undefined || request.url?.startsWith(`${path}?`);
      if (isAtPath && take(request, response)) return true;
    }
    return original.call(server, event, ...args);
  };
  emitter.emit = emit;
  return () => {
    isActive = false;
    // Restore the original `emit` only if our wrapper is still the outermost. If other code has
    // wrapped it since, ours stays in place and passes every event on.
    if (emitter.emit === emit) emitter.emit = original;
  };
}

/**
 * Registers the handler that {@link claimConnection} calls. Only a *dedicated* server has one: a
 * server that this package has created itself, as opposed to the application's. It closes TCP
 * connections that do not upgrade to a WebSocket in time, so it must learn which of them serve an
 * HTTP fallback and will never upgrade.
 */
export function onClaim(server: object, handler: (tcp: Duplex) => void): void {
  claimHandlers.set(server, handler);
}

/** Exempts a TCP connection from a dedicated server's timeout for the WebSocket upgrade. */
export function claimConnection(server: object, tcp: Duplex): void {
  claimHandlers.get(server)?.(tcp);
}
