/** The pool of a broker that was given a connection string. */
import { systemClock } from '@ds/clock';
import { type ShutdownOptions, setOutageTimer, waitUnless } from '@ds/internal';
import type { PostgresPool } from '@ds/journal/postgres';

/** The journal's timeout. By default, `pg` waits for a frozen server's handshake without limit. */
const CONNECTION_TIMEOUT_MS = 10_000;

export interface OwnPool {
  readonly pool: PostgresPool;
  /** Waits for the connections in use, until `signal` aborts, and leaves no socket open. */
  end(options: ShutdownOptions): Promise<void>;
}

export async function openPool(connectionString: string): Promise<OwnPool> {
  const { default: pg } = await import('pg').catch((cause: unknown) => {
    throw new Error('openPostgresBroker: the package pg cannot be loaded; run npm i pg', { cause });
  });

  // The pool's events omit the clients that are still connecting.
  const clients = new Set<Client>();
  class Client extends pg.Client {
    constructor(...given: ConstructorParameters<typeof pg.Client>) {
      super(...given);
      clients.add(this);

      // `connectionTimeoutMillis` would also end the wait for a busy pool, and blame a blocked event loop
      // on the server.
      const timer = setOutageTimer(systemClock, CONNECTION_TIMEOUT_MS, () => {
        const message = `the server accepted no connection within ${CONNECTION_TIMEOUT_MS} ms`;
        this.connection?.stream.destroy(new Error(message));
      });
      this.once('connect', () => timer.cancel());
      this.once('end', () => {
        timer.cancel();
        clients.delete(this);
      });
    }
  }

  const pool = new pg.Pool({ connectionString, Client });
  return {
    pool,
    async end({ signal }) {
      await waitUnless(signal, pool.end());
      // `pg` closes only its half of a socket, and a frozen server never closes the other.
      for (const client of clients) client.connection?.stream.destroy();
    },
  };
}
