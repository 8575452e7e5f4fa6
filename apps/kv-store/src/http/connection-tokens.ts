/**
 * Authenticates HTTP requests, and remembers the last accepted `Authorization` header of each
 * connection, so that a keep-alive client's token is parsed and hashed only once.
 *
 * Invariant: a remembered header is accepted only until its token is revoked. It is compared in
 * constant time, because a proxy may send several clients' requests over one connection.
 */
import type { IncomingMessage } from 'node:http';
import { tokenOf } from './request-headers.ts';

/** Returns a token's revocation signal, or undefined if it is unknown. */
export type Authenticate = (token: string) => AbortSignal | undefined;

interface Accepted {
  readonly header: string;
  readonly until: AbortSignal;
}

export class ConnectionTokens {
  readonly #authenticate: Authenticate;
  readonly #accepted = new WeakMap<object, Accepted>();

  constructor(authenticate: Authenticate) {
    this.#authenticate = authenticate;
  }

  /** The revocation signal of the request's token, or undefined if it has no valid token. */
  check({ socket, headers }: IncomingMessage): AbortSignal | undefined {
    const header = headers.authorization ?? '';
    const last = this.#accepted.get(socket);
    if (last !== undefined && isSame(header, last.header) && !last.until.aborted) return last.until;
    const until = this.#authenticate(tokenOf(headers));
    if (until !== undefined) this.#accepted.set(socket, { header, until });
    return until;
  }
}

/** The number of steps depends only on the length of `given`. */
function isSame(given: string, secret: string): boolean {
  let difference = given.length ^ secret.length;
  for (let i = 0; i < given.length; i += 1) {
    difference |= given.charCodeAt(i) ^ secret.charCodeAt(i % secret.length);
  }
  return difference === 0;
}
