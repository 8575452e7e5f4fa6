/** Multi-leader nodes on the in-memory network and a manual clock. */
import type { Clock } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { MemoryStore } from '@ds/storage/memory';
import type { Transport } from '@ds/transport';
import { MemoryNetwork } from '@ds/transport/memory';
import { type MultiLeader, type MultiLeaderOptions, openMultiLeader } from '../../src/index.ts';

export class Leaders {
  readonly clock: ManualClock = new ManualClock();
  readonly network: MemoryNetwork = new MemoryNetwork({ clock: this.clock });
  readonly stores: Map<string, MemoryStore> = new Map();
  readonly skewMs: Map<string, number> = new Map();
  readonly #running = new Map<string, { kv: MultiLeader; transport: Transport }>();
  readonly #options: Partial<MultiLeaderOptions>;
  readonly #ticking: Promise<void>;
  #isOpen = true;
  #seed = 1;

  /** Time advances until `close`. */
  constructor(options: Partial<MultiLeaderOptions> = {}) {
    this.#options = options;
    this.#ticking = (async () => {
      while (this.#isOpen) {
        await new Promise(setImmediate);
        this.clock.advance(5);
      }
    })();
  }

  /** Starts or restarts `id`. Each character of `neighbors` is a node id. */
  async start(
    id: string,
    neighbors: string,
    overrides: Partial<MultiLeaderOptions> = {},
  ): Promise<MultiLeader> {
    await this.stop(id);
    if (!this.stores.has(id)) this.stores.set(id, new MemoryStore());
    const transport = this.network.join(id);
    const clock: Clock = {
      now: () => 1.7e12 + this.clock.monotonic() + (this.skewMs.get(id) ?? 0),
      monotonic: () => this.clock.monotonic(),
      setTimer: (delayMs, fire) => this.clock.setTimer(delayMs, fire),
    };
    const random = (): number => {
      this.#seed = (this.#seed * 48_271) % 2_147_483_647;
      return this.#seed / 2_147_483_647;
    };
    try {
      const kv = await openMultiLeader({
        cluster: 'test',
        transport,
        clock,
        random,
        timeoutMs: 1000,
        store: this.stores.get(id)!,
        neighbors: [...neighbors],
        ...this.#options,
        ...overrides,
      });
      this.#running.set(id, { kv, transport });
      return kv;
    } catch (error) {
      await transport.close();
      throw error;
    }
  }

  async stop(id: string): Promise<void> {
    await this.#running.get(id)?.kv.close();
    await this.#running.get(id)?.transport.close();
    this.#running.delete(id);
  }

  async settle(): Promise<void> {
    const nodes = [...this.#running.values()];
    for (const { kv } of [...nodes, ...nodes]) await kv.sync();
  }

  async close(): Promise<void> {
    for (const id of [...this.#running.keys()]) await this.stop(id);
    this.#isOpen = false;
    await this.#ticking;
  }
}
