/**
 * Client transport for Node: the browser transport over `ws`, with compression disabled. Node has a
 * global WebSocket only from version 22.
 */
import { argument } from '@ds/internal';
import { WebSocket } from 'ws';
import type { BrowserTransportOptions } from './browser-options.ts';
import type { WebSocketConstructor } from './browser-socket.ts';
import { type BrowserTransport, openBrowserTransport } from './browser-transport.ts';
import { pem } from './limits.ts';
import { pemOf } from './tls-options.ts';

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
 * @throws {TypeError | RangeError} for invalid options.
 */
export function openClientTransport(options: ClientTransportOptions): ClientTransport {
  const { ca, ...others } = options ?? {};
  if (ca !== undefined) argument('openClientTransport: ca', ca, pem);
  class PlainWebSocket extends WebSocket {
    constructor(url: string) {
      super(url, {
        perMessageDeflate: false,
        followRedirects: false,
        ...pemOf(ca === undefined ? {} : { ca }),
      });
    }
  }
  // `ws` implements the subset of the browser API that the transport uses.
  const socket = PlainWebSocket as unknown as WebSocketConstructor;
  return openBrowserTransport({ ...others, WebSocket: socket });
}
