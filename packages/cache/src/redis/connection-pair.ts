/**
 * The command connection and the invalidation connection to one run of one Redis server.
 *
 * They never reconnect. If either fails, both are closed and the tier opens a new pair. So no
 * command is silently resent, and no invalidation is lost undetected.
 */
import type { Clock } from '@ds/clock';

/** The part of an `ioredis` client that the user must supply. */
export interface RedisClient {
  duplicate(...options: never[]): object;
  call(...command: never[]): unknown;
}

/** The part of an `ioredis` client that the tier calls. */
export interface Connection {
  connect(): Promise<void>;
  disconnect(): void;
  on(event: 'close' | 'error', listener: (error?: Error) => void): void;
  on(event: 'messageBuffer', listener: (channel: unknown, keys: unknown) => void): void;
  subscribe(channel: string): Promise<unknown>;
  client(command: 'ID'): Promise<number>;
  client(command: 'TRACKING', ...options: (string | number)[]): Promise<unknown>;
  info(section: string): Promise<string>;
  ping(): Promise<unknown>;
  time(): Promise<[seconds: number | string, microseconds: number | string]>;
  get(name: string): Promise<string | null>;
  set(name: string, value: string, ...options: (string | number)[]): Promise<'OK' | null>;
  del(...names: string[]): Promise<number>;
  eval(script: string, keys: number, ...args: (string | number)[]): Promise<unknown>;
}

export interface ConnectionPairOptions {
  readonly client: RedisClient;
  readonly prefix: string;
  readonly timeoutMs: number;
  readonly random: () => number;
  readonly clock: Clock;
  /** Called with a key that another process changed, or `undefined` if any key may have changed. */
  readonly onChange: (key: string | undefined) => void;
  readonly onLost: (error: Error) => void;
}

const INVALIDATIONS = '__redis__:invalidate';

export class ConnectionPair {
  readonly redis: Connection;
  readonly #listening: Connection;
  readonly #options: ConnectionPairOptions;
  /** Prefix of all keys for this server run and generation. */
  #names = '';
  #runId = '';
  /** Offset of the server's clock from the local monotonic clock. */
  #aheadMs = 0;
  isEnded = false;

  constructor(options: ConnectionPairOptions) {
    const { client, timeoutMs } = options;
    const settings = {
      ...{ lazyConnect: true, keyPrefix: '', enableAutoPipelining: true },
      // Do not wait for an unresponsive server to acknowledge a disconnect.
      ...{ connectTimeout: timeoutMs, disconnectTimeout: 1 },
      // Never retry: a resent command could reach a different server.
      ...{ retryStrategy: () => null, reconnectOnError: null, enableOfflineQueue: false },
      ...{ autoResendUnfulfilledCommands: false, autoResubscribe: false },
      // RESP2 with a separate invalidation connection works with every client version.
      protocol: 2,
    };
    const connection = (): Connection => client.duplicate(settings as never) as Connection;
    this.#options = options;
    this.redis = connection();
    this.#listening = connection();
    for (const each of [this.redis, this.#listening]) {
      let problem: Error | undefined;
      each.on('error', (error) => {
        problem = error;
      });
      each.on('close', () => this.lose(problem ?? new Error('the connection was closed')));
    }
  }

  /** Connects and subscribes to invalidations. */
  async open(): Promise<void> {
    const { redis } = this;
    const listening = this.#listening;
    await Promise.all([redis.connect(), listening.connect()]);
    const [runId, other] = (
      await Promise.all([redis.info('server'), listening.info('server')])
    ).map((info) => /^run_id:(\w+)/m.exec(info)?.[1]);
    if (runId === undefined || runId !== other)
      throw new Error('the two connections do not report the same run_id');
    listening.on('messageBuffer', (_channel, keys) => this.#onInvalidation(keys));
    const id = await listening.client('ID');
    await listening.subscribe(INVALIDATIONS);
    await redis.client('TRACKING', 'ON', 'REDIRECT', id, 'NOLOOP');
    this.#runId = runId.slice(0, 12);
    await this.#readGeneration();
    await this.ping();
  }

  nameOf(key: string): string {
    return this.#names + key;
  }

  /** Pings both connections. Once it resolves, all earlier invalidations have arrived. */
  async ping(): Promise<void> {
    const { clock } = this.#options;
    const sentMs = clock.monotonic();
    const time = async (): Promise<void> => {
      const [seconds, microseconds] = await this.redis.time();
      const serverMs = Number(seconds) * 1_000 + Number(microseconds) / 1_000;
      this.#aheadMs = serverMs - (sentMs + clock.monotonic()) / 2;
    };
    await Promise.all([time(), this.#listening.ping()]);
  }

  /** Estimates the server's time, so that all processes agree on when a value expires. */
  now(): number {
    return this.#options.clock.monotonic() + this.#aheadMs;
  }

  /** Starts a new generation of keys. Existing entries become unreachable and expire. */
  async newGeneration(): Promise<void> {
    await this.redis.set(this.#generationName, this.#randomId());
    await this.#readGeneration();
  }

  lose(error: Error): void {
    if (this.isEnded) return;
    this.end();
    this.#options.onLost(error);
  }

  end(): void {
    this.isEnded = true;
    this.redis.disconnect();
    this.#listening.disconnect();
  }

  get #generationName(): string {
    return `${this.#options.prefix}:generation`;
  }

  #randomId(): string {
    return Math.floor(this.#options.random() * 2 ** 48).toString(36);
  }

  async #readGeneration(): Promise<void> {
    // If the generation key is missing, pick a random one, so that old entries never reappear.
    await this.redis.set(this.#generationName, this.#randomId(), 'NX');
    const generation = await this.redis.get(this.#generationName);
    if (generation === null) throw new Error('the server evicted the generation key immediately');
    this.#names = `${this.#options.prefix}:${this.#runId}.${generation}:`;
  }

  #onInvalidation(keys: unknown): void {
    const names = Array.isArray(keys) ? keys.map(String) : undefined;
    if (names === undefined || names.includes(this.#generationName)) {
      this.#options.onChange(undefined);
      this.#readGeneration().then(
        () => this.#options.onChange(undefined),
        (error: Error) => this.lose(error),
      );
    }
    for (const name of names ?? []) {
      if (name.startsWith(this.#names)) this.#options.onChange(name.slice(this.#names.length));
    }
  }
}
