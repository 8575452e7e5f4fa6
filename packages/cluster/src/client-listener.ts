/**
 * Where clients come in: on the port of the member, by a path and with a secret of their own. Who
 * holds the token may read and write as a member may, and can neither pass for one nor listen to
 * what members say to each other.
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import { type ClientDoor, openClientDoor, type WebSocketTransport } from '@ds/transport-ws';

/** What all clients are called; each adds something of its own. */
export const CLIENT = 'client';

const PATH = '/clients';
const MAX_CLIENTS = 1_000;

export function openDoor(
  transport: WebSocketTransport,
  tokens: readonly string[],
  options: { readonly onProblem?: (problem: Error) => void } | undefined,
): Promise<ClientDoor> {
  const hashes = tokens.map(hashOf);
  return openClientDoor({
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

/** The client's way in to a member that others reach at `address`. */
export function doorAt(address: string): string {
  return new URL(PATH, address).href;
}

/** Hashes have one length, as comparing in constant time needs. */
function hashOf(token: string): Uint8Array {
  return createHash('sha256').update(token).digest();
}
