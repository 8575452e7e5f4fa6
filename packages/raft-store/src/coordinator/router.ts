/**
 * One process's view of a store: the latest configuration that it has seen, and its queues for each
 * shard. A shard that answers `'stale'` is asked for its configuration.
 */
import { type Clock, sleep } from '@ds/clock';
import { backoffMs, eitherSignal, jitterMs } from '@ds/internal';
import { type Bookmark, KvError } from '@ds/kv';
import { textOf } from '../format/codec.ts';
import { type Config, checkConfig } from '../format/config.ts';
import { type Description, FRESHNESS, type Freshness, type Progress } from '../format/messages.ts';
import { Batcher } from './batcher.ts';
import type { Network } from './network.ts';
import { ReadBatcher } from './read-batcher.ts';
import { Rounds } from './rounds.ts';
import { type LinkParts, ShardLink, ShardRemoved, TIMEOUT_MS } from './shard-link.ts';

export interface RouterParts {
  readonly name: string;
  readonly storeId: string;
  readonly network: Network;
  readonly clock: Clock;
  readonly random: () => number;
  readonly config: Config;
  /** The id of a client's named token, which must be part of the ids of its transactions. */
  readonly owner?: string | undefined;
}

/** The limits of one public call. */
export interface Call {
  /** In monotonic time. */
  readonly deadlineMs: number;
  readonly signal: AbortSignal | undefined;
  readonly bookmark?: Bookmark | undefined;
}

export interface Route {
  readonly link: ShardLink;
  readonly batcher: Batcher;
  readonly reads: ReadBatcher;
}

const MAX_BACKOFF_MS = 100;
const CLOSE_MS = 1_000;

export class Router implements LinkParts {
  readonly name: string;
  readonly storeId: string;
  readonly network: Network;
  readonly clock: Clock;
  readonly random: () => number;
  readonly closed: AbortSignal;
  config: Config;
  readonly #closing = new AbortController();
  readonly #routes: (Route | undefined)[] = [];
  readonly #refreshing = new Map<number, Promise<unknown>>();
  readonly #writeRounds: Rounds;
  readonly #readRounds: Rounds;
  readonly #idPrefix: string;
  #lastSerial = 0;

  constructor(parts: RouterParts) {
    this.name = parts.name;
    this.storeId = parts.storeId;
    this.network = parts.network;
    this.clock = parts.clock;
    this.random = parts.random;
    this.config = parts.config;
    this.closed = this.#closing.signal;
    this.#writeRounds = new Rounds(parts.clock);
    this.#readRounds = new Rounds(parts.clock);
    const halves = [0, 1].map(() => Math.floor(this.random() * 2 ** 36).toString(36));
    const ownHalves = halves.map((half) => half.padStart(5, '0').slice(-5));
    this.#idPrefix = parts.owner ? parts.owner + ownHalves.join('') : halves.join('');
  }

  route(shard: number): Route {
    let route = this.#routes[shard];
    if (route === undefined) {
      const link = this.linkTo(shard);
      route = {
        link,
        batcher: new Batcher(this, link, this.#writeRounds),
        reads: new ReadBatcher(this, link, this.#readRounds),
      };
      this.#routes[shard] = route;
    }
    return route;
  }

  protected linkTo(shard: number): ShardLink {
    return new ShardLink(this, shard);
  }

  isRemoved(shard: number): boolean {
    return shard >= this.config.layout.shards && this.network.directory.servers(shard).length === 0;
  }

  adopt(config: Config): void {
    if (config.epoch > this.config.epoch) this.config = config;
  }

  begin(signal?: AbortSignal, bookmark?: Bookmark): Call {
    return { deadlineMs: this.clock.monotonic() + TIMEOUT_MS, signal, bookmark };
  }

  /** Starts with the time, so that the outcomes of a shard sort by age. */
  newTransactionId(): string {
    const seconds = Math.max(0, Math.floor(this.clock.now() / 1_000));
    return `${seconds.toString(36).padStart(7, '0')}${this.#idPrefix}_${(++this.#lastSerial).toString(36)}`;
  }

  /** Asks the shard's leader, and adopts its configuration if that is newer. */
  async describe(
    shard: number,
    freshness: Freshness = 'confirmed',
  ): Promise<Description & { config?: Config }> {
    const request = Uint8Array.of(FRESHNESS.indexOf(freshness));
    const reply = await this.route(shard).link.request(
      'describe',
      request,
      this.begin().deadlineMs,
    );
    const description = JSON.parse(textOf(reply)) as Description & { config?: Config };
    if (description.config !== undefined) this.adopt(checkConfig(description.config));
    return description;
  }

  /**
   * Prepares a retry after `shard` has refused a call that was routed by the configuration `used`.
   * It fetches the shard's configuration. If that is no newer, the shard is behind or in a cutover,
   * so the call backs off before it tries again.
   */
  async reroute(shard: number, used: Config, round: number, call: Call): Promise<void> {
    if (this.config === used) await this.#refresh(shard);
    this.checkTime(call, `shard ${shard} is being reconfigured`);
    if (this.config === used) await this.backOff(round, call);
  }

  backOff(round: number, { signal }: Pick<Call, 'signal'>): Promise<void> {
    const delayMs = jitterMs(backoffMs(round, 2, MAX_BACKOFF_MS), this.random);
    return sleep(this.clock, delayMs, eitherSignal(signal, this.closed));
  }

  /**
   * Throws if the call is aborted or past its deadline, or the store is closed. The call must have
   * had no effect so far, because the error says so.
   */
  checkTime({ deadlineMs, signal }: Call, obstacle: string): void {
    signal?.throwIfAborted();
    this.closed.throwIfAborted();
    if (this.clock.monotonic() < deadlineMs) return;
    const message = `a call to store '${this.name}' timed out, because ${obstacle}. It had no effect; see stores.status()`;
    throw new KvError('KV_UNAVAILABLE', message);
  }

  /**
   * The log position of `shard` that `bookmark` has seen. Only positions in the bookmark's latest
   * layout count. If it has none there for this shard, the result is position 0 in that layout.
   */
  seenOf(bookmark: Bookmark, shard: number): Progress {
    const positions = bookmark.positions(this.#bookmarkId);
    const epoch = Math.max(0, ...[...positions.values()].map((each) => each.epoch));
    const own = positions.get(String(shard));
    return own?.epoch === epoch ? own : { epoch, position: 0 };
  }

  advance(bookmark: Bookmark, shard: number, progress: Progress): void {
    bookmark.advance(this.#bookmarkId, String(shard), progress);
  }

  /**
   * Before closing, sends the deferred cleanups and waits up to a second for them. Otherwise the
   * locks of finished transactions would remain until a janitor recovers them.
   */
  async drain(): Promise<void> {
    const endsAtMs = this.clock.monotonic() + CLOSE_MS;
    const batchers = (): Batcher[] => this.#routes.flatMap((route) => route?.batcher ?? []);
    for (let round = 0; !this.closed.aborted && this.clock.monotonic() < endsAtMs; round += 1) {
      for (const batcher of batchers()) batcher.sendDeferred();
      if (batchers().every(({ isIdle }) => isIdle)) return;
      await sleep(this.clock, backoffMs(round, 2, 20));
    }
  }

  close(reason: KvError): void {
    this.closeRoutes(reason);
    this.network.close();
  }

  protected closeRoutes(reason: KvError): void {
    this.#closing.abort(reason);
    for (const route of this.#routes) {
      route?.batcher.close();
      route?.link.close();
    }
    this.#writeRounds.close();
    this.#readRounds.close();
  }

  get #bookmarkId(): string {
    return `store-${this.storeId}`;
  }

  /** Concurrent calls share one request. */
  #refresh(shard: number): Promise<unknown> {
    return this.#refreshing.getOrInsertComputed(shard, () =>
      this.describe(shard, 'none')
        .catch((error) => {
          if (!(error instanceof ShardRemoved)) throw error;
        })
        .finally(() => this.#refreshing.delete(shard)),
    );
  }
}
