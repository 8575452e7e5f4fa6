/** A layer 4 proxy: each connection goes to the backend with the fewest connections. */
import { createServer, type Server, type Socket } from 'node:net';
import type { LeastOutstanding } from '@ds/hashring';
import type { Backend } from '../backends/backend.ts';
import { dial } from '../backends/dial.ts';
import { beginElsewhere, rebalance } from '../balancing/load-balancer.ts';
import { ATTEMPTS } from '../balancing/retries.ts';
import { MAX_CONNECTIONS } from '../listeners/http-listener.ts';
import { Listening } from '../listeners/listening.ts';
import { tunnel } from '../listeners/tunnel.ts';
import { ANONYMOUS, type Metrics } from '../monitoring/metrics.ts';
import type { ConnectionSettings } from '../settings/settings.ts';

const CONNECT_TIMEOUT_MS = 2_000;

export class TcpListener extends Listening {
  readonly #server: Server;
  readonly #metrics: Metrics;
  #balancer: LeastOutstanding | undefined;

  constructor(metrics: Metrics) {
    const server = createServer({
      allowHalfOpen: true,
      pauseOnConnect: true,
      noDelay: true,
      keepAlive: true,
      keepAliveInitialDelay: 60_000,
    });
    super(server);
    this.#server = server.on('connection', (socket) => void this.#serve(socket));
    this.#metrics = metrics;
  }

  configure({ maxConnections = MAX_CONNECTIONS }: ConnectionSettings): void {
    this.#server.maxConnections = maxConnections;
  }

  update(backends: readonly Backend[]): void {
    this.#balancer = rebalance(this.#balancer, backends);
  }

  async #serve(caller: Socket): Promise<void> {
    const beganAt = performance.now();
    caller.on('error', () => caller.destroy());
    const backend = await this.#connect();
    if (backend) {
      caller.once('error', () => reset(backend));
      backend.once('error', () => reset(caller));
      tunnel(caller, backend);
    } else caller.destroy();
    const outcome = backend ? 'admitted' : 'broken';
    this.#metrics.count(ANONYMOUS, `tcp ${this.address}`, outcome, performance.now() - beganAt);
  }

  /** No byte has been sent yet, so another backend can always be tried. */
  async #connect(): Promise<Socket | undefined> {
    const tried: string[] = [];
    while (tried.length < ATTEMPTS && this.#balancer) {
      const { node, end } = beginElsewhere(this.#balancer, tried);
      tried.push(node);
      const socket = await dial(node, CONNECT_TIMEOUT_MS);
      if (socket) return socket.once('close', () => end());
      end({ failed: true });
    }
    return undefined;
  }
}

/** An orderly close would make a transfer that was cut off look complete. */
function reset(socket: Socket): void {
  if (!socket.destroyed && !socket.writableEnded) socket.resetAndDestroy();
}
