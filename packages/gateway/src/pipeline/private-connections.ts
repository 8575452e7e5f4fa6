/**
 * Recognizes callers who authenticate a connection instead of a request.
 *
 * After an NTLM or Negotiate handshake (RFC 4559), a backend treats every request on that connection
 * as the same user's. From its first such request, a caller's connection therefore gets backend
 * connections of its own, always to the same backend, and bypasses the cache.
 *
 * Invariant: a backend connection that carried such credentials is never used for another caller's
 * connection, and closes with its own.
 */
import { randomUUID } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
import type { CallerConnection } from '../http/exchange.ts';

const CONNECTION_SCHEME = /^(ntlm|negotiate|kerberos)\b/im;

const connections = new WeakMap<Socket, PrivateConnection>();

/** @param headers as the backend will receive them */
export function authenticatesConnection({ authorization }: IncomingHttpHeaders): boolean {
  return authorization !== undefined && CONNECTION_SCHEME.test(authorization);
}

/** Returns undefined if the request may use the shared backend connections. */
export function privateConnectionOf(
  socket: Socket,
  headers: IncomingHttpHeaders,
): CallerConnection | undefined {
  const known = connections.get(socket);
  // A trusted proxy in front may send the requests of several clients over one connection.
  const client = headers['x-forwarded-for'];
  if (known !== undefined && known.client === client) return known;
  known?.end();
  if (!authenticatesConnection(headers)) return undefined;
  return new PrivateConnection(socket, client);
}

class PrivateConnection implements CallerConnection {
  readonly key: string = randomUUID();
  readonly client: unknown;
  readonly #socket: Socket;
  readonly #listeners: (() => void)[] = [];
  #hasEnded: boolean;

  constructor(socket: Socket, client: unknown) {
    this.client = client;
    this.#socket = socket;
    this.#hasEnded = socket.destroyed;
    connections.set(socket, this);
    socket.once('close', this.end);
  }

  onEnd(listener: () => void): void {
    if (this.#hasEnded) queueMicrotask(listener);
    else this.#listeners.push(listener);
  }

  readonly end = (): void => {
    this.#hasEnded = true;
    connections.delete(this.#socket);
    this.#socket.off('close', this.end);
    for (const listener of this.#listeners.splice(0)) listener();
  };
}
