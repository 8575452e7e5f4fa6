/**
 * The listener for clients. It shares the member's port, under its own path and with its own
 * secrets. A client with the plain token can read and write like a member, but can neither impersonate
 * one nor see traffic between members; see allowed-commands.ts. Named tokens are limited by access/.
 */
import type { Clock } from '@ds/clock';
import { orAborted } from '@ds/internal';
import { type ClientListener, openClientListener, type WebSocketTransport } from '@ds/transport-ws';
import { ClientTokens } from '@ds/transport-ws/internal';
import type { AccessControl } from '../access/access-control.ts';
import type { AuditLog } from '../access/audit-log.ts';
import { idOfToken } from '../access/token-format.ts';
import { within } from '../polling.ts';

/** The identity shared by all clients with the plain token; each appends a random suffix. */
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
  /** Defined once the member is ready. @default named tokens are refused */
  readonly access?: () => AccessControl | undefined;
  readonly audit?: AuditLog;
  readonly clock: Clock;
  readonly onProblem?: (problem: Error) => void;
}

export function listenForClients(
  transport: WebSocketTransport,
  tokens: readonly string[],
  { ready, access, audit, ...options }: ListenForClientsOptions,
): Promise<ClientListener> {
  const known = new ClientTokens(new Map(tokens.map((token, index) => [`${index}`, token])));
  return openClientListener({
    ...options,
    self: transport.self,
    listen: { server: transport.server!, path: PATH },
    maxClients: MAX_CLIENTS,
    maxPerIdentity: MAX_CLIENTS,
    authenticate: async (token, { signal, address }) => {
      if (known.ownerOf(token)) {
        await within(options.clock, MAX_STARTUP_WAIT_MS, signal, () => ready);
        return { id: CLIENT };
      }
      if (idOfToken(token) === undefined) {
        audit?.refused('connect with an unknown token', { address });
        return undefined;
      }
      await orAborted(ready, signal);
      return access?.()?.identify(token, address, signal);
    },
  });
}

/** The client URL of the member at `address`. */
export function clientUrl(address: string): string {
  return new URL(PATH, address).href;
}
