/**
 * A client outside of browsers: the transport of the browser entry, on Node's sockets. Node has a
 * WebSocket of its own only from version 22 on; this one also leaves compression out.
 */
import { argument } from '@ds/internal';
import { WebSocket } from 'ws';
import type { BrowserTransportOptions, WebSocketConstructor } from './browser-options.ts';
import { type BrowserTransport, openBrowserTransport } from './browser-transport.ts';
import { pem } from './limits.ts';
import { pemOf } from './tls-options.ts';

export interface ClientTransportOptions extends Omit<BrowserTransportOptions, 'WebSocket'> {
  /**
   * The certificates to trust when dialling `wss://`, in PEM, such as one you made yourself.
   * @default those that Node trusts
   */
  readonly ca?: string | Uint8Array;
}

/** Its peers are the nodes it is connected with. */
export type ClientTransport = BrowserTransport;

/**
 * Starts to dial the client doors of `nodes` and returns without waiting for any: `onPeer` tells
 * which is there.
 * @throws {TypeError | RangeError} for wrong options.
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
  // `ws` has the part of the browsers' interface that is used here.
  const socket = PlainWebSocket as unknown as WebSocketConstructor;
  return openBrowserTransport({ ...others, WebSocket: socket });
}
