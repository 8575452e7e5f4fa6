/** Opens and closes servers. */
import type { AddressInfo, Server, Socket } from 'node:net';
import { GatewayError } from '../errors.ts';

/** Time that tunnels, event streams and unfinished requests get during shutdown. */
export const GRACE_MS = 10_000;

/** A listening server, and its connections. */
export class Listening {
  readonly #server: Server & { closeIdleConnections?(): void };
  /** Node forgets upgraded connections, and never tracks those of a TCP server. */
  readonly #sockets = new Set<Socket>();
  #address = '';

  constructor(server: Server) {
    this.#server = server;
    server.on('connection', (socket) => {
      this.#sockets.add(socket);
      socket.once('close', () => this.#sockets.delete(socket));
    });
  }

  /** `host:port`, with the port that was bound. */
  get address(): string {
    return this.#address;
  }

  /**
   * @param field the setting to name in an error
   * @throws {GatewayError} `GATEWAY_CANNOT_LISTEN`
   */
  async listen(field: string, address: string, onProblem: (text: string) => void): Promise<void> {
    const server = this.#server;
    const [, host, port] = /^\[?(.*?)\]?:(\d+)$/.exec(address)!;
    await new Promise<void>((resolve, reject) => {
      // Later errors are failures to accept, such as a lack of file descriptors.
      server.on('error', (cause) => {
        const message = `${field}: cannot listen on ${address}: ${cause.message}`;
        if (server.listening) onProblem(message);
        else reject(new GatewayError('GATEWAY_CANNOT_LISTEN', message, { cause }));
      });
      server.listen(Number(port), host, resolve);
    });
    this.#address = address.replace(/\d+$/, String((server.address() as AddressInfo).port));
  }

  /** Stops accepting connections, and resolves when the existing ones have ended. */
  retire(): Promise<void> {
    return new Promise((resolve) => this.#server.close(() => resolve()));
  }

  /** Like {@link retire}, but destroys the connections that remain after `graceMs`. */
  async close(graceMs: number): Promise<void> {
    const closed = this.retire();
    // Keep-alive connections stay open after their response, so close them as they become idle.
    const idle = setInterval(() => this.#server.closeIdleConnections?.(), 50);
    const graceTimer = setTimeout(() => {
      for (const socket of this.#sockets) socket.destroy();
    }, graceMs);
    await closed;
    clearInterval(idle);
    clearTimeout(graceTimer);
  }
}
