/**
 * The package's interface to the environment (sockets, random bytes, log), implemented for Node.
 */
import { randomBytes } from 'node:crypto';
import { WebSocket } from 'ws';
import { MAX_UNAUTHENTICATED_BYTES } from '../authentication/handshake.ts';
import { type DialTls, pemOf } from '../authentication/tls-options.ts';
import type { FrameSocket } from '../connection/frame-socket.ts';
import { NodeSocket, wsOptions } from './node-socket.ts';
import { type Listening, type ListenOptions, listen } from './server-socket.ts';

export interface DialOptions {
  readonly maxFrameBytes: number;
  readonly tls: () => DialTls;
}

export interface Network {
  randomBytes(length: number): Buffer;
  dial(url: string, options: DialOptions): FrameSocket;
  listen(options: ListenOptions): Promise<Listening>;
  /** Logs a warning for the operator. */
  warn(message: string): void;
}

/**
 * Sets a frame's masking key to zero, for which `ws` skips masking and unmasking. Masking exists to
 * keep a script in a browser from sending bytes that a caching proxy mistakes for HTTP (RFC 6455,
 * section 10.3). Connections between nodes do not need that protection. Clients still use a random
 * key.
 */
function zeroMask(mask: Buffer): void {
  mask.fill(0);
}

export const nodeNetwork: Network = {
  randomBytes: (length) => randomBytes(length),
  dial(url, { maxFrameBytes, tls }) {
    const options = { ...wsOptions(maxFrameBytes), ...pemOf(tls()), followRedirects: false };
    const ws = new WebSocket(url, { ...options, generateMask: zeroMask });
    return new NodeSocket(ws, undefined, MAX_UNAUTHENTICATED_BYTES, () => {}, 'zero');
  },
  listen,
  warn: (message) => console.warn(`@ds/transport-ws: ${message}`),
};
