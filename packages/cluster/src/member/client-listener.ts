/**
 * The listener for clients. It shares the member's port, under its own path and with its own
 * secret. A client with a token can read and write like a member, but can neither impersonate one
 * nor see traffic between members. See also client-permissions.ts.
 */
import type { Clock } from '@ds/clock';
import {
  type ClientListener,
  ClientTokens,
  openClientListener,
  type WebSocketTransport,
} from '@ds/transport-ws';
import { within } from '../waiting.ts';

/** The identity shared by all clients; each appends a random suffix. */
export const CLIENT = 'client';

const PATH = '/clients';
const MAX_CLIENTS = 1_000;
/**
 * Below the handshake timeout of 5 s, which clients take for a rejection. The clients of a member
 * that starts more slowly are admitted, and retry their requests.
 */
const MAX_STARTUP_WAIT_MS = 4_000;

export interface ListenForClientsOptions {
  /** Resolves when the member has opened its channels. An earlier request would be dropped. */
  readonly ready: Promise<void>;
  readonly clock: Clock;
  readonly onProblem?: (problem: Error) => void;
}

export function listenForClients(
  transport: WebSocketTransport,
  tokens: readonly string[],
  { ready, ...options }: ListenForClientsOptions,
): Promise<ClientListener> {
  const known = new ClientTokens(new Map(tokens.map((token, index) => [`${index}`, token])));
  return openClientListener({
    ...options,
    self: transport.self,
    listen: { server: transport.server!, path: PATH },
    maxClients: MAX_CLIENTS,
    maxPerIdentity: MAX_CLIENTS,
    authenticate: async (token, { signal }) => {
      if (!known.ownerOf(token)) return undefined;
      await within(options.clock, MAX_STARTUP_WAIT_MS, signal, () => ready);
      return { id: CLIENT };
    },
  });
}

/** The client URL of the member at `address`. */
export function clientUrl(address: string): string {
  return new URL(PATH, address).href;
}
