/** A loopback TCP proxy in front of a test's NATS server, to disconnect or stall one node. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';

export class TcpProxy {
  readonly #listener: Server;
  readonly #pairs = new Set<readonly [client: Socket, server: Socket]>();
  #cut = false;

  private constructor(port: number) {
    this.#listener = createServer({ noDelay: true }, (client) => {
      if (this.#cut) {
        client.destroy();
        return;
      }
      const server = connect({ port, host: '127.0.0.1', noDelay: true });
      const pair = [client, server] as const;
      const end = (): void => {
        this.#pairs.delete(pair);
        for (const socket of pair) socket.destroy();
      };
      this.#pairs.add(pair);
      for (const socket of pair) socket.on('error', end).on('close', end);
      client.pipe(server).pipe(client);
    });
  }

  static async start(port: number): Promise<TcpProxy> {
    const proxy = new TcpProxy(port);
    await once(proxy.#listener.listen(0, '127.0.0.1'), 'listening');
    return proxy;
  }

  get url(): string {
    return `nats://127.0.0.1:${(this.#listener.address() as AddressInfo).port}`;
  }

  /** Closes all connections, and rejects new ones until `heal`. */
  cut(): void {
    this.#cut = true;
    for (const [client] of this.#pairs) client.destroy();
  }

  heal(): void {
    this.#cut = false;
  }

  /** Stops reading from the server, so that the node appears to be a slow consumer. */
  stall(): void {
    for (const [client, server] of this.#pairs) server.unpipe(client);
  }

  /** Passes the server's data on slowly but steadily. */
  throttle(bytesPerTick: number, tickMs: number): void {
    this.stall();
    for (const [client, server] of this.#pairs) {
      const timer = setInterval(() => {
        const chunk = server.read(Math.min(bytesPerTick, server.readableLength || 1));
        if (chunk !== null) client.write(chunk);
      }, tickMs);
      client.on('close', () => clearInterval(timer));
    }
  }

  resume(): void {
    for (const [client, server] of this.#pairs) server.pipe(client);
  }

  async close(): Promise<void> {
    this.cut();
    await once(this.#listener.close(), 'close');
  }
}
