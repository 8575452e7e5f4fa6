/**
 * The connection to NATS, through the official client. It is the package's only I/O.
 *
 * The client reconnects and discovers further servers automatically. It does not recover in three
 * cases, in which this class replaces it: it has given up; the server rejected a subscription, which
 * the client does not retry; or the server stopped responding. The client's own pings would take a
 * large message on a slow link for that, so server-watch.ts decides it.
 *
 * The client is allowed to give up because it hides why an attempt to reconnect failed, such as an
 * expired certificate. A new client rejects with the cause.
 *
 * Invariant: nothing is published while disconnected. The client would buffer it without a limit,
 * and then discard it on its next attempt to connect.
 */
import { Buffer } from 'node:buffer';
import { randomBytes } from 'node:crypto';
import type { Timer } from '@ds/clock';
import { orAborted, setReplyTimer } from '@ds/internal';
import { connect, type Msg, type NatsConnection } from '@nats-io/transport-node';
import { NatsTransportError } from './errors.ts';
import { MIN_PAYLOAD_BYTES, type ResolvedOptions } from './options.ts';
import type { Wire } from './peering.ts';
import { ServerPool } from './server-pool.ts';
import { ServerWatch } from './server-watch.ts';
import { Subjects } from './subjects.ts';

const CONNECT_TIMEOUT_MS = 5_000;
const RECONNECT_WAIT_MS = 250;

/** The client counts only whole messages, so a partial one shows only in its private socket. */
interface ClientInternals {
  readonly protocol?: { readonly transport?: { readonly socket?: { readonly bytesRead: number } } };
}

export interface SocketEvents {
  up(): void;
  down(): void;
  problem(error: NatsTransportError): void;
  receive(subject: string, packet: Buffer): void;
}

export class NatsSocket implements Wire {
  readonly #options: ResolvedOptions;
  readonly #events: SocketEvents;
  readonly #pool: ServerPool;
  /** The client in use, which may be reconnecting. */
  #client: NatsConnection | undefined;
  #serverWatch: ServerWatch;
  #retry: Timer | undefined;
  #up = false;
  /** The last server that was connected. When a status reports its loss, the client may already name the next. */
  #server = '';
  #closed = false;

  constructor(options: ResolvedOptions, events: SocketEvents) {
    this.#options = options;
    this.#events = events;
    this.#pool = new ServerPool(options);
    this.#serverWatch = new ServerWatch(options);
  }

  /** The `host:port` of the connected server. */
  get server(): string | undefined {
    return this.#up ? this.#client?.getServer() : undefined;
  }

  randomBytes(length: number): Buffer {
    return randomBytes(length);
  }

  /** Read for each frame, because it can differ between servers. */
  maxPayloadBytes(): number {
    return Math.max(MIN_PAYLOAD_BYTES, this.#client?.info?.max_payload ?? 0);
  }

  publish(subject: string, packet: Buffer): void {
    if (!this.#up) return;
    try {
      this.#client?.publish(subject, packet);
    } catch (error) {
      // The client closed before its status arrived. The peer detects the loss as a gap.
      this.#events.problem(this.#translate(error));
    }
  }

  checkServer(): boolean {
    const client = this.#client;
    if (!this.#up || client === undefined) return true;
    const watch = this.#serverWatch;
    const socket = (client as ClientInternals).protocol?.transport?.socket;
    const state = watch.endInterval(socket?.bytesRead ?? 0);
    if (state === 'silent') {
      this.#leaveSilentServer(client);
      return false;
    }
    // A ping fails only with its connection, whose loss is also a status of the client.
    client.flush().then(
      () => watch.notePong(),
      () => {},
    );
    return state === 'current';
  }

  /**
   * Connects, subscribes and checks the permissions.
   * @throws {NatsTransportError}
   */
  async open(): Promise<void> {
    let client: NatsConnection | undefined;
    try {
      client = await connect({
        name: `ds ${this.#options.cluster} ${this.#options.self}`,
        timeout: CONNECT_TIMEOUT_MS,
        reconnectTimeWait: RECONNECT_WAIT_MS,
        noEcho: true,
        ...this.#options.connect,
        ...this.#pool.clientOptions(),
      });
      if (!this.#closed) await this.#prepare(client);
    } catch (error) {
      await client?.close();
      throw this.#translate(error);
    }
    if (this.#closed) return client.close();
    this.#client = client;
    this.#connected(client);
  }

  /** Gives buffered packets up to `deadAfterMs` to reach the server, and disconnects. */
  async close(): Promise<void> {
    const client = this.#client;
    const wasUp = this.#up;
    this.#closed = true;
    this.#up = false;
    this.#client = undefined;
    this.#retry?.cancel();
    // If this fails, the peers miss the goodbye and time out instead.
    if (client && wasUp) await Promise.allSettled([this.#flush(client, this.#options.deadAfterMs)]);
    await client?.close();
  }

  async #prepare(client: NatsConnection): Promise<void> {
    const { cluster, self, connect: given } = this.#options;
    const subjects = new Subjects(cluster, self);
    let failure: unknown;
    void this.#watch(client, (error) => {
      failure ??= error;
    });
    for (const subject of subjects.permissions().subscribe) {
      // A subscription's error is also a status of the client.
      client.subscribe(subject, {
        callback: (error, message) => (error ? undefined : this.#receive(message)),
      });
    }
    client.publish(subjects.toAll);
    client.publish(subjects.to(self));
    // Flush twice to learn of a forbidden subject. The server reports the violation before it
    // answers the first flush. The client passes that report on asynchronously, and has done so by
    // the end of the second.
    for (let i = 0; i < 2; i += 1) await this.#flush(client, given.timeout ?? CONNECT_TIMEOUT_MS);
    failure ??= payloadProblem(client);
    if (failure !== undefined) throw failure;
  }

  /** Follows the client's statuses. Until it is in use, its problems go to `failedEarly`. */
  async #watch(client: NatsConnection, failedEarly: (error: unknown) => void): Promise<void> {
    for await (const status of client.status()) {
      if (client !== this.#client) {
        if (status.type === 'error') failedEarly(status.error);
      } else if (status.type === 'reconnect') {
        this.#connected(client);
      } else if (status.type === 'disconnect') {
        this.#disconnected(lost(status.server));
      } else if (status.type === 'update') {
        if (this.#up) this.#pool.update(client);
      } else if (status.type === 'staleConnection') {
        this.#leaveSilentServer(client);
      } else if (status.type === 'close') {
        this.#replace(client, this.#up ? lost(this.#server) : undefined);
      } else if (status.type === 'error') {
        // Only a denied publication is known to leave the connection and its subscriptions intact.
        const { operation } = status.error as { operation?: string };
        const problem = this.#translate(status.error, true);
        if (this.#up && operation !== 'publish') this.#replace(client, problem);
        else this.#events.problem(problem);
      }
    }
  }

  #receive({ subject, data }: Msg): void {
    try {
      this.#events.receive(subject, Buffer.from(data.buffer, data.byteOffset, data.length));
    } catch (error) {
      // Only a user's callback throws. Inside the client, that would end its read loop.
      void Promise.reject(error);
    }
  }

  #connected(client: NatsConnection): void {
    this.#server = client.getServer();
    this.#pool.update(client);
    const problem = payloadProblem(client);
    if (problem !== undefined) {
      this.#pool.avoid(client.getServer());
      this.#replace(client, problem);
      return;
    }
    this.#serverWatch = new ServerWatch(this.#options);
    this.#up = true;
    this.#events.up();
  }

  #disconnected(problem: NatsTransportError | undefined): void {
    this.#up = false;
    if (problem !== undefined) this.#events.problem(problem);
    this.#events.down();
  }

  #leaveSilentServer(client: NatsConnection): void {
    this.#pool.avoid(this.#server);
    this.#replace(client, lost(this.#server));
  }

  #replace(client: NatsConnection, problem: NatsTransportError | undefined): void {
    this.#client = undefined;
    // Not awaited: `close` waits for the status loop, which is the caller.
    void client.close();
    this.#reopenLater();
    this.#disconnected(problem);
  }

  #reopenLater(): void {
    if (this.#closed) return;
    const { clock, connect: given } = this.#options;
    const waitMs = given.reconnectDelayHandler?.() ?? given.reconnectTimeWait ?? RECONNECT_WAIT_MS;
    this.#retry = clock.setTimer(waitMs, () => {
      this.open().catch((error: NatsTransportError) => {
        this.#reopenLater();
        if (!this.#closed) this.#events.problem(error);
      });
    });
  }

  async #flush(client: NatsConnection, timeoutMs: number): Promise<void> {
    const timeout = new AbortController();
    const timer = setReplyTimer(this.#options.clock, timeoutMs, () =>
      timeout.abort(new Error(`no response within ${timeoutMs} ms`)),
    );
    await orAborted(client.flush(), timeout.signal).finally(() => timer.cancel());
  }

  #translate(cause: unknown, isFromServer = false): NatsTransportError {
    if (cause instanceof NatsTransportError) return cause;
    const { name, message } = cause instanceof Error ? cause : new Error(String(cause));
    const where = `NATS at ${this.#options.servers.join(', ')}`;
    if (name === 'AuthorizationError' || name === 'UserAuthenticationExpiredError') {
      const { user, token, authenticator, tls } = this.#options.connect;
      const text =
        user || token || authenticator || tls?.cert || tls?.certFile
          ? `${where} rejected the credentials (${message}); check the option connect`
          : `${where} requires credentials; set user and pass, token or authenticator in the option connect`;
      return new NatsTransportError('NATS_TRANSPORT_UNAUTHORIZED', text, { cause });
    }
    if (name === 'PermissionViolationError') {
      const text = `${where} denied a subject (${message}); grant those of natsPermissions()`;
      return new NatsTransportError('NATS_TRANSPORT_FORBIDDEN', text, { cause });
    }
    // The errors of the NATS protocol have no codes. An account's limit is not always announced.
    if (/maximum payload/i.test(message)) {
      const text = `${where} rejected a packet as too large (${message}); set maxPayloadBytes to the lowest max_payload of the server and the account`;
      return new NatsTransportError('NATS_TRANSPORT_SERVER_ERROR', text, { cause });
    }
    if (isFromServer || name === 'ProtocolError') {
      const text = `${where} reported an error (${message}); check the server's log and limits`;
      return new NatsTransportError('NATS_TRANSPORT_SERVER_ERROR', text, { cause });
    }
    const text = `cannot connect to ${where} (${message}); check the address, the option connect, and that the server is running`;
    return new NatsTransportError('NATS_TRANSPORT_UNREACHABLE', text, { cause });
  }
}

function lost(server: string): NatsTransportError {
  const text = `lost the connection to NATS at ${server} and will reconnect; if this recurs, check the server's log, for example for slow consumers`;
  return new NatsTransportError('NATS_TRANSPORT_UNREACHABLE', text);
}

function payloadProblem({ info }: NatsConnection): NatsTransportError | undefined {
  if (info === undefined || info.max_payload >= MIN_PAYLOAD_BYTES) return undefined;
  const text = `the server's max_payload is ${info.max_payload}; raise it to at least ${MIN_PAYLOAD_BYTES}`;
  return new NatsTransportError('NATS_TRANSPORT_SERVER_ERROR', text);
}
