/** Opens the WebSocket listener for binary clients. */
import { systemClock } from '@ds/clock';
import { openClientListener } from '@ds/transport-ws';
import { serveBinaryClients } from '../binary/server.ts';
import { listen } from '../http/listener.ts';
import type { KvNode } from '../node/kv-node.ts';
import type { Certificate } from './certificate.ts';
import type { ClientUrls } from './client-urls.ts';
import { shownAddress } from './node-connections.ts';
import type { NodeLog } from './node-log.ts';
import type { ServerOptions } from './server-options.ts';

export interface BinaryServer {
  readonly url: string;
  close(): Promise<void>;
}

/** Also the limit per token, because one application may open many connections. */
const MAX_CLIENTS = 4_096;
/** Clients may all reconnect simultaneously after a restart. */
const MAX_HANDSHAKES = 1_024;

export async function openBinaryServer(
  { id, binary, tokens }: ServerOptions,
  {
    node,
    log,
    certificate,
    urls,
  }: {
    readonly urls: ClientUrls;
    readonly node: KvNode;
    readonly log: NodeLog;
    readonly certificate: Certificate | undefined;
  },
): Promise<BinaryServer | undefined> {
  if (binary === undefined) return undefined;
  const server = certificate?.createServer();
  if (server !== undefined) await listen(server, binary.port, binary.host);
  const listener = await openClientListener({
    self: id,
    listen: server === undefined ? binary : { server },
    authenticate: (token) => tokens?.known.ownerOf(token),
    onProblem: ({ message }) => log.say('refused', message),
    maxClients: MAX_CLIENTS,
    maxPerIdentity: MAX_CLIENTS,
    maxHandshakes: MAX_HANDSHAKES,
  });
  serveBinaryClients({ node, transport: listener, clock: systemClock });
  const stopAnnouncing = urls.announce(listener, systemClock);
  return {
    url: `${server ? 'wss' : 'ws'}://${shownAddress(binary, listener.port)}`,
    close: async () => {
      stopAnnouncing();
      await listener.close();
      server?.close();
    },
  };
}
