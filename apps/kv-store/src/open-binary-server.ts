/** The door for binary clients, on this operating system. */
import { systemClock } from '@ds/clock';
import { openClientDoor } from '@ds/transport-ws';
import { serveBinaryClients } from './binary/server.ts';
import type { Certificate } from './certificate.ts';
import { listen } from './http.ts';
import type { KvNode } from './kv-node.ts';
import { shownAddress } from './node-connections.ts';
import type { NodeLog } from './node-log.ts';
import type { ServerOptions } from './server-options.ts';

export interface BinaryServer {
  readonly url: string;
  close(): Promise<void>;
}

/** One program may open many connections, so its identity does not limit them. */
const MAX_CLIENTS = 4_096;
/** And may open them all at once, after a node's restart. */
const MAX_HANDSHAKES = 1_024;

export async function openBinaryServer(
  { id, binary, tokens }: ServerOptions,
  {
    node,
    log,
    certificate,
  }: {
    readonly node: KvNode;
    readonly log: NodeLog;
    readonly certificate: Certificate | undefined;
  },
): Promise<BinaryServer | undefined> {
  if (binary === undefined) return undefined;
  const server = certificate?.createServer();
  if (server !== undefined) await listen(server, binary.port, binary.host);
  const listener = await openClientDoor({
    self: id,
    listen: server === undefined ? binary : { server },
    authenticate: (token) => tokens?.known.ownerOf(token),
    onProblem: ({ message }) => log.say('refused', message),
    maxClients: MAX_CLIENTS,
    maxPerIdentity: MAX_CLIENTS,
    maxHandshakes: MAX_HANDSHAKES,
  });
  serveBinaryClients({ node, transport: listener, clock: systemClock });
  return {
    url: `${server ? 'wss' : 'ws'}://${shownAddress(binary, listener.port)}`,
    close: async () => {
      await listener.close();
      server?.close();
    },
  };
}
