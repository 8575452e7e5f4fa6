/** Client transport for Node: the browser's, with the sockets and the codec of a node. */
import { argument, runDetached } from '@ds/internal';
import { nodeCodec } from '@ds/internal/node-codec';
import { WebSocket } from 'ws';
import { pemOf } from '../authentication/tls-options.ts';
import { pem } from '../connection/common-options.ts';
import { NodeSocket, wsOptions } from '../node/node-socket.ts';
import { type BrowserTransportOptions, resolveBrowserOptions } from './browser-options.ts';
import type { DialOptions, WebSocketConstructor } from './browser-socket.ts';
import { type BrowserTransport, openClient } from './browser-transport.ts';
import { CARRIERS } from './carrier-fallback.ts';
import { nodeRequests } from './node-http-socket.ts';

/** Options of {@link openClientTransport}: those of a browser client, plus `ca`. */
export interface ClientTransportOptions extends Omit<BrowserTransportOptions, 'WebSocket'> {
  /**
   * CA certificates in PEM to trust for `wss://`, such as a self-signed certificate.
   * @default Node's trust store
   */
  readonly ca?: string | Uint8Array;
}

/** A client's transport. Its peers are the nodes that it is connected to. */
export type ClientTransport = BrowserTransport;

/**
 * Starts dialling the client listeners of `nodes` and returns synchronously. `onPeer` reports each
 * connection.
 *
 * @throws {TypeError | RangeError} for invalid options.
 * @example
 * ```ts
 * const nodes = { a: 'wss://a.example/clients' };
 * const client = openClientTransport({ self: 'billing', nodes, token });
 * ```
 */
export function openClientTransport(options: ClientTransportOptions): ClientTransport {
  const { ca, carriers = CARRIERS, ...others } = options ?? {};
  if (ca !== undefined) argument('openClientTransport: ca', ca, pem);
  const tls = pemOf(ca === undefined ? {} : { ca });
  const dial = ({ url, maxFrameBytes }: DialOptions): NodeSocket => {
    // Like a browser, it answers the pings of a proxy (RFC 6455, section 5.5.2).
    const options = { ...wsOptions(maxFrameBytes), autoPong: true, followRedirects: false };
    const ws = new WebSocket(url, { ...options, ...tls });
    // Set no limit on the bytes received before authentication, because ordinary messages may
    // arrive in the same read as the end of the handshake. `maxFrameBytes` still limits each frame.
    return new NodeSocket(ws, undefined, Number.POSITIVE_INFINITY, () => {}, 'random');
  };
  // Node has a global WebSocket only from version 22.
  const given = { ...others, carriers, WebSocket: WebSocket as unknown as WebSocketConstructor };
  const resolved = {
    ...resolveBrowserOptions(given),
    codec: nodeCodec,
    dial,
    sendRequest: nodeRequests(tls),
  };
  return runDetached(() => openClient(resolved));
}
