/**
 * The listener for clients. It shares the member's port, under its own path and with its own
 * secret. A client with a token can read and write like a member, but can neither impersonate one
 * nor see traffic between members.
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import { type ClientListener, openClientListener, type WebSocketTransport } from '@ds/transport-ws';

/** The identity shared by all clients; each appends a random suffix. */
export const CLIENT = 'client';

const PATH = '/clients';
const MAX_CLIENTS = 1_000;

export function listenForClients(
  transport: WebSocketTransport,
  tokens: readonly string[],
  options: { readonly onProblem?: (problem: Error) => void } | undefined,
): Promise<ClientListener> {
  const hashes = tokens.map(hashOf);
  return openClientListener({
    ...options,
    self: transport.self,
    listen: { server: transport.server!, path: PATH },
    maxClients: MAX_CLIENTS,
    maxPerIdentity: MAX_CLIENTS,
    authenticate: (token) => {
      const hash = hashOf(token);
      return hashes.some((one) => timingSafeEqual(one, hash)) ? { id: CLIENT } : undefined;
    },
  });
}

/** The client URL of the member at `address`. */
export function clientUrl(address: string): string {
  return new URL(PATH, address).href;
}

/** Constant-time comparison needs inputs of equal length. */
function hashOf(token: string): Uint8Array {
  return createHash('sha256').update(token).digest();
}
