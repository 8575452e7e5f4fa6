/** The command connection and the invalidation connection to one run of one Redis server. */
import type { Clock } from '@ds/clock';
import type { Connection } from './clients.ts';
import { WatchedConnection } from './watched-connection.ts';

export class ConnectionPair {
  readonly commands: WatchedConnection;
  readonly #listening: WatchedConnection;
  readonly connections: readonly WatchedConnection[];
  readonly #clock: Clock;
  /** Offset of the server's clock from the local monotonic clock. */
  #aheadMs = 0;
  /** Identifies this run of the server. Undefined if `INFO` is not available. */
  runId: string | undefined;
  /** False if the server refuses to send invalidations. */
  isTracking = false;

  constructor(connection: () => Connection, clock: Clock) {
    this.commands = new WatchedConnection(connection());
    this.#listening = new WatchedConnection(connection());
    this.connections = [this.commands, this.#listening];
    this.#clock = clock;
  }

  /** Connects. `listener` receives the changed keys, or undefined after a flush. */
  async open(listener: (names: string[] | undefined) => void): Promise<void> {
    const both = this.connections;
    await Promise.all(both.map((each) => each.connect()));
    const infos = await Promise.all(
      both.map((each) => unlessRefused(each.send(['info', 'server']), [each])),
    );
    const [runId, other] = infos.map((info) => /^run_id:(\w{12})/m.exec(String(info))?.[1]);
    if (runId !== other) throw new Error('the two connections do not report the same run_id');
    this.runId = runId;
    await unlessRefused(this.#track(listener), both);
  }

  async #track(listener: (names: string[] | undefined) => void): Promise<void> {
    const id = String(await this.#listening.send(['client', 'ID']));
    await this.#listening.onInvalidation((keys) => {
      listener(Array.isArray(keys) ? keys.map(String) : undefined);
    });
    // No NOLOOP: it also hides the evictions that this connection's commands cause.
    await this.commands.send(['client', 'TRACKING', 'ON', 'REDIRECT', id]);
    this.isTracking = true;
  }

  /** Resolves once the invalidations of all earlier changes have arrived. */
  async drain(): Promise<void> {
    await this.#listening.send(['ping']);
  }

  async readClock(): Promise<void> {
    const sentMs = this.#clock.monotonic();
    const [seconds, microseconds] = (await this.commands.send(['time'])) as unknown[];
    const serverMs = Number(seconds) * 1_000 + Number(microseconds) / 1_000;
    this.#aheadMs = serverMs - (sentMs + this.#clock.monotonic()) / 2;
  }

  /** Estimates the server's time, so that all processes agree on when a value expires. */
  now(): number {
    return this.#clock.monotonic() + this.#aheadMs;
  }
}

/**
 * Resolves with `undefined` if the server refuses an optional command. Providers word their refusals
 * differently, so any error counts after which the connections still answer.
 */
export async function unlessRefused<T>(
  reply: Promise<T>,
  connections: readonly Connection[],
): Promise<T | undefined> {
  try {
    return await reply;
  } catch (error) {
    await Promise.all(connections.map((each) => each.send(['ping']))).catch(() =>
      Promise.reject(error),
    );
    return undefined;
  }
}
