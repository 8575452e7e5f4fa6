/** The application's pool, and the precautions that `pg`'s default options call for. */
import type { TimerSource } from '../concurrency/shared-timer.ts';
import { sharedByCopies, type Validator, validator } from '../index.ts';
import { NATIVE_CLIENT } from './errors.ts';

/** The subset of `pg`'s PoolClient that is used. */
export interface Client {
  /**
   * Runs a statement with positional parameters, or several without. A wrapper of `pg` must return
   * its result unchanged, because that is an array for several statements.
   */
  query(text: string, values?: unknown[]): Promise<{ readonly rows: readonly object[] }>;
  /** Returns the client to the pool; `true` closes its connection. */
  release(destroy?: boolean): void;
  /** Subscribes to connection errors. */
  on(event: 'error', listener: () => void): unknown;
  /** Removes a listener that `on` added. */
  removeListener(event: 'error', listener: () => void): unknown;
}

/** The subset of `pg`'s Pool that is used. */
export interface Pool<C extends Client = Client> {
  /** Takes a client from the pool. */
  connect(): Promise<C>;
}

/** What `pg` has beyond {@link Pool}. Another driver may lack any of it. */
interface PgPool {
  readonly options?: { readonly max?: number; readonly connectionTimeoutMillis?: number };
  readonly idleCount?: number;
  /** The pool's events omit the clients that are still connecting, so only this list has them. */
  readonly _clients?: readonly PgClient[];
  on?(event: 'error' | 'connect', listener: (client: Client) => void): unknown;
  removeListener?(event: 'error' | 'connect', listener: (client: Client) => void): unknown;
}

interface PgClient {
  readonly _connecting?: boolean;
  readonly connection?: { readonly stream: { destroy(error?: Error): void } };
}

const DEFAULT_POOL_SIZE = 10;
const MIN_OWN_HANDSHAKE_MS = 10_000;
const MAX_FOREIGN_HANDSHAKE_MS = 30_000;

/** A single `Client` also has `connect`. */
export function isPool(value: unknown): boolean {
  return typeof Object(value).connect === 'function' && !('processID' in Object(value));
}

export const anyPool: Validator<never> = /* @__PURE__ */ validator('a pg Pool', isPool);

export const schemaName: Validator<string> = /* @__PURE__ */ validator(
  'a name of 1 to 63 lowercase letters, digits and _, starting with a letter',
  (value) => typeof value === 'string' && /^[a-z][a-z0-9_]{0,62}$/.test(value),
  'string',
);

export function sizeOf(pool: Pool): number {
  return (pool as PgPool).options?.max ?? DEFAULT_POOL_SIZE;
}

/** Whether a wait for a connection may be due to the pool's other users, and so says nothing of the server. */
export function mayBeBusy(pool: Pool): boolean {
  const clients = (pool as PgPool)._clients;
  if (clients === undefined) return true;
  return clients.length >= sizeOf(pool) && !clients.some((client) => client._connecting);
}

/** Whether the next caller is known to need a new connection, unless one is given back. */
export function hasNoIdleClient(pool: Pool): boolean {
  return (pool as PgPool).idleCount === 0;
}

/** The server process that the client was told of. A pooler gives its clients ids of its own. */
export function processOf(client: Client): number | undefined {
  return (client as { processID?: number }).processID;
}

/**
 * Refuses a client of `pg.native`, which emits no notices. Only a notice tells that the wait for a
 * standby was cancelled, so a commit that a failover can lose would be acknowledged. The check is made
 * on the client, because the pool may be wrapped.
 */
export function checkEmitsNotices(client: Client): void {
  if (!('native' in client)) return;
  const message =
    'a pool of pg.native cannot tell whether a commit has reached the synchronous standby; ' +
    'pass a pg.Pool, and unset NODE_PG_FORCE_NATIVE';
  throw Object.assign(new TypeError(message), { code: NATIVE_CLIENT });
}

/** With its option `pipeline`, `pg` closes a socket only once every statement has been answered. */
export function destroySocket(client: Client): void {
  (client as PgClient).connection?.stream?.destroy();
}

/** A lost connection also fails the query in flight, with a more useful error. */
export const ignore = (): void => {};

/**
 * A server's shutdown message can arrive in the same read as the end of the handshake. `pg` then
 * emits the error before the caller of `connect` can listen for it.
 */
const guardNewClient = (client: Client): void => void client.on('error', () => {});

/** Keeps the loss of an idle or new connection, which the pool replaces, from crashing Node. */
export function ignoreIdleErrors(pool: Pool): void {
  const emitter = pool as PgPool;
  emitter.removeListener?.('error', ignore);
  emitter.on?.('error', ignore);
  emitter.removeListener?.('connect', guardNewClient);
  emitter.on?.('connect', guardNewClient);
}

/** It keeps the clock and timeout of the component that saw it first, whichever one checks it later. */
interface Handshake {
  readonly isOwn: boolean;
  readonly limitMs: number;
  isOverdue(): boolean;
}

function noteHandshake(clock: TimerSource, timeoutMs: number, isOwn: boolean): Handshake {
  const limitMs = Math.max(timeoutMs, isOwn ? MIN_OWN_HANDSHAKE_MS : MAX_FOREIGN_HANDSHAKE_MS);
  const untilMs = clock.monotonic() + limitMs;
  return { isOwn, limitMs, isOverdue: () => clock.monotonic() >= untilMs };
}

/**
 * Asks the pool for a client, and closes the handshakes that have stalled.
 *
 * Without `connectionTimeoutMillis`, a handshake that is never answered keeps its place in the pool for
 * good. One that this function has started is closed after the timeout. Any other may be the
 * application's, so it gets longer, and is closed only if the pool is full.
 */
export function requestClient<C extends Client>(
  pool: Pool<C>,
  clock: TimerSource,
  timeoutMs: number,
): Promise<C> {
  const before = (pool as PgPool)._clients?.length ?? 0;
  const connecting = Promise.resolve(pool.connect());
  const { _clients: clients = [], options } = pool as PgPool;
  if (options?.connectionTimeoutMillis) return connecting;

  const isFull = clients.length >= sizeOf(pool);
  for (const [at, client] of clients.entries()) {
    if (!client._connecting) continue;
    const known = sharedByCopies('postgres/handshakes', () => new WeakMap<PgClient, Handshake>());
    if (!known.has(client)) known.set(client, noteHandshake(clock, timeoutMs, at >= before));

    const { isOwn, limitMs, isOverdue } = known.get(client)!;
    if (!(isOwn || isFull) || !isOverdue()) continue;
    client.connection?.stream.destroy(new Error(`no answer to the handshake within ${limitMs} ms`));
  }
  return connecting;
}
