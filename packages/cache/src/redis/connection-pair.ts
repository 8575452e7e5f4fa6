/**
 * Two connections to one life of one server, from the first command to the first trouble.
 *
 * Nothing is mended here: when either connection fails, both are ended, and whoever wants to go on
 * opens another session. So no command is repeated behind anybody's back, and no word of a change
 * can be missed without notice.
 */
import type { Clock } from '@ds/clock';

/** The part of an `ioredis` client that its user hands over. */
export interface RedisClient {
  duplicate(...options: never[]): object;
  call(...command: never[]): unknown;
}

/** The part of an `ioredis` client that is used. */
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

export interface SessionOptions {
  readonly client: RedisClient;
  readonly prefix: string;
  readonly timeoutMs: number;
  readonly random: () => number;
  readonly clock: Clock;
  /** A key that others have changed; undefined when it may be any. */
  readonly onChange: (key: string | undefined) => void;
  readonly onLost: (error: Error) => void;
}

const INVALIDATIONS = '__redis__:invalidate';

export class Session {
  readonly redis: Connection;
  readonly #listening: Connection;
  readonly #options: SessionOptions;
  /** Begins the names of all keys that this life of the server may know. */
  #names = '';
  #life = '';
  /** What the server's clock is ahead of the monotonic one here. */
  #aheadMs = 0;
  isEnded = false;

  constructor(options: SessionOptions) {
    const { client, timeoutMs } = options;
    const settings = {
      ...{ lazyConnect: true, keyPrefix: '', enableAutoPipelining: true },
      // A server that has stopped answering does not say goodbye, either.
      ...{ connectTimeout: timeoutMs, disconnectTimeout: 1 },
      // What fails has failed: a command that is sent again could meet another server.
      ...{ retryStrategy: () => null, reconnectOnError: null, enableOfflineQueue: false },
      ...{ autoResendUnfulfilledCommands: false, autoResubscribe: false },
      // Pushes on a connection of their own are understood by every version of the client.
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

  /** Connects, and begins to listen. */
  async open(): Promise<void> {
    const { redis } = this;
    const listening = this.#listening;
    await Promise.all([redis.connect(), listening.connect()]);
    const [runId, other] = (
      await Promise.all([redis.info('server'), listening.info('server')])
    ).map((info) => /^run_id:(\w+)/m.exec(info)?.[1]);
    if (runId === undefined || runId !== other) throw new Error('the server has no one run id');
    listening.on('messageBuffer', (_channel, keys) => this.#told(keys));
    const id = await listening.client('ID');
    await listening.subscribe(INVALIDATIONS);
    await redis.client('TRACKING', 'ON', 'REDIRECT', id, 'NOLOOP');
    this.#life = runId.slice(0, 12);
    await this.#readGeneration();
    await this.ping();
  }

  nameOf(key: string): string {
    return this.#names + key;
  }

  /** Whether both connections answer; by the second, all that it was told before has arrived. */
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

  /** What the server's clock shows, so that all processes agree when a value's time is up. */
  now(): number {
    return this.#options.clock.monotonic() + this.#aheadMs;
  }

  /** Nobody reads any more what is stored so far. It goes when its time is up. */
  async forgetAll(): Promise<void> {
    await this.redis.set(this.#generationName, this.#draw());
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

  #draw(): string {
    return Math.floor(this.#options.random() * 2 ** 48).toString(36);
  }

  async #readGeneration(): Promise<void> {
    // Drawn anew when it is gone: what belonged to that one never comes back.
    await this.redis.set(this.#generationName, this.#draw(), 'NX');
    const generation = await this.redis.get(this.#generationName);
    if (generation === null) throw new Error('the server forgets at once what it is told');
    this.#names = `${this.#options.prefix}:${this.#life}.${generation}:`;
  }

  #told(keys: unknown): void {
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
