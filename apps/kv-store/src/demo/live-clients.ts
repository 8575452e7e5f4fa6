/**
 * Background load. Each client puts one key, waits for the acknowledgement (a sync on a majority),
 * and reads the key back linearizably.
 *
 * Each client owns its keys and writes increasing values. A linearizable read, and any node that
 * has caught up, must therefore return at least the last acknowledged value.
 */
import type { Meter } from './meter.ts';
import type { Load } from './state.ts';
import type { Store } from './store.ts';
import { wait } from './wait.ts';

const KEYS_PER_CLIENT = 50;
const CLIENTS: Record<Load, number> = { off: 0, light: 4, heavy: 64 };
const PAUSE_MS: Record<Load, number> = { off: 0, light: 25, heavy: 0 };
const PAUSE_AFTER_ERROR_MS = 100;

export interface LiveClientsOptions {
  /** A key prefix unique to this run; an earlier run's values could pass as newer ones. */
  readonly prefix: string;
  readonly open: (client: number) => Store;
  readonly meter: Meter;
  readonly onError: (error: unknown) => void;
}

export class LiveClients {
  readonly #options: LiveClientsOptions;
  readonly #acknowledged = new Map<string, number>();
  readonly #stores: Store[] = [];
  readonly #counters: number[] = [];
  #load: Load = 'off';
  #running: { readonly stop: AbortController; readonly ended: Promise<unknown> } | undefined;
  #staleReads = 0;

  constructor(options: LiveClientsOptions) {
    this.#options = options;
  }

  get prefix(): string {
    return this.#options.prefix;
  }

  get load(): Load {
    return this.#load;
  }

  /** Linearizable reads older than the client's last acknowledged write. Must stay 0. */
  get staleReads(): number {
    return this.#staleReads;
  }

  get retries(): number {
    return this.#stores.reduce((sum, store) => sum + store.retries, 0);
  }

  get stores(): readonly Store[] {
    return this.#stores;
  }

  /** The last acknowledged value of each key. */
  acknowledged(): ReadonlyMap<string, number> {
    return new Map(this.#acknowledged);
  }

  async setLoad(load: Load): Promise<void> {
    if (load === this.#load) return;
    this.#load = load;
    await this.#stop();
    if (this.#load !== load || CLIENTS[load] === 0) return;
    const stop = new AbortController();
    const clients = Array.from({ length: CLIENTS[load] }, (_, client) =>
      this.#work(client, PAUSE_MS[load], stop.signal),
    );
    this.#running = { stop, ended: Promise.all(clients) };
  }

  async close(): Promise<void> {
    this.#load = 'off';
    await this.#stop();
    await Promise.all(this.#stores.map((store) => store.close()));
  }

  async #stop(): Promise<void> {
    const running = this.#running;
    this.#running = undefined;
    running?.stop.abort(new DOMException('the live clients were stopped', 'AbortError'));
    await running?.ended;
  }

  async #work(client: number, pauseMs: number, signal: AbortSignal): Promise<void> {
    const store = (this.#stores[client] ??= this.#options.open(client));
    while (!signal.aborted) {
      try {
        const turn = (this.#counters[client] = (this.#counters[client] ?? 0) + 1);
        await this.#turn(
          store,
          `${this.#options.prefix}${client}/${turn % KEYS_PER_CLIENT}`,
          turn,
          signal,
        );
        if (pauseMs > 0) await wait(pauseMs, signal);
      } catch (error) {
        if (signal.aborted) return;
        this.#options.onError(error);
        await wait(PAUSE_AFTER_ERROR_MS, signal).catch(() => {});
      }
    }
  }

  async #turn(store: Store, key: string, value: number, signal: AbortSignal): Promise<void> {
    const { meter } = this.#options;
    const sentAtMs = meter.now();
    await store.put(key, String(value), signal);
    this.#acknowledged.set(key, value);
    meter.put(sentAtMs);
    // Read the key just written and an older one.
    const earlier = `${key.slice(0, key.lastIndexOf('/'))}/${(value + 1) % KEYS_PER_CLIENT}`;
    for (const each of [key, earlier]) {
      const expected = this.#acknowledged.get(each);
      if (expected === undefined) continue;
      const read = await store.get(each, signal);
      meter.read();
      // A greater value is valid: an interrupted put may have committed since.
      if (!(Number(read) >= expected)) this.#staleReads += 1;
    }
  }
}
