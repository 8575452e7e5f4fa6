/** Connections from the application's pool. Nothing is left in a session, so poolers work. */
import { orAborted, type Validator, validator } from '../index.ts';

/** The subset of `pg`'s PoolClient that is used. */
export interface Client {
  query(text: string, values?: unknown[]): Promise<{ readonly rows: readonly object[] }>;
  release(destroy?: boolean): void;
  on(event: 'error', listener: () => void): unknown;
  removeListener(event: 'error', listener: () => void): unknown;
}

export interface Pool<C extends Client = Client> {
  connect(): Promise<C>;
}

export interface Lease<C extends Client> {
  readonly client: C;
  /** Returns the connection to the pool, or closes it if it is broken. */
  release(isBroken: boolean): void;
}

export const schemaName: Validator<string> = /* @__PURE__ */ validator(
  'a name of 1 to 63 lowercase letters, digits and _, starting with a letter',
  (value) => typeof value === 'string' && /^[a-z][a-z0-9_]{0,62}$/.test(value),
  'string',
);

/** A lost connection also fails the query in flight, with a more useful error. */
const ignore = (): void => {};

interface PoolEvents {
  on?(event: 'error' | 'connect', listener: (client: Client) => void): unknown;
  removeListener?(event: 'error' | 'connect', listener: (client: Client) => void): unknown;
}

/**
 * A server's shutdown message can arrive in the same read as the end of the handshake. `pg` then
 * emits the error before the caller of `connect` can listen for it.
 */
const guardNewClient = (client: Client): void => void client.on('error', () => {});

/** Keeps the loss of an idle or new connection, which the pool replaces, from crashing Node. */
export function ignoreIdleErrors(pool: Pool): void {
  const emitter = pool as PoolEvents;
  emitter.removeListener?.('error', ignore);
  emitter.on?.('error', ignore);
  emitter.removeListener?.('connect', guardNewClient);
  emitter.on?.('connect', guardNewClient);
}

/** Takes a connection. One that arrives after `signal` has aborted goes back to the pool. */
export async function checkOut<C extends Client>(
  pool: Pool<C>,
  signal: AbortSignal | undefined,
): Promise<Lease<C>> {
  signal?.throwIfAborted();
  const connecting = Promise.resolve(pool.connect());
  const client = await orAborted(connecting, signal).catch((error: unknown) => {
    connecting.then((late) => late.release(), ignore);
    throw error;
  });
  client.on('error', ignore);
  // Saved, because `release` is replaced while application code holds the client.
  const { release } = client;
  return {
    client,
    release(isBroken) {
      if (!isBroken) client.removeListener('error', ignore);
      release.call(client, isBroken);
    },
  };
}

/** Runs `work` on a pooled connection, which is closed if `work` fails. */
export async function withClient<C extends Client, T>(
  pool: Pool<C>,
  signal: AbortSignal | undefined,
  work: (client: C) => Promise<T>,
): Promise<T> {
  const { client, release } = await checkOut(pool, signal);
  let isBroken = true;
  try {
    const result = await work(client);
    isBroken = false;
    return result;
  } finally {
    release(isBroken);
  }
}
