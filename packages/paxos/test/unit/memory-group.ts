/** Members on an in-memory network and engines, under a manual clock. */
import { ManualClock } from '@ds/clock/memory';
import { seededRandom } from '@ds/sim';
import type { KeyValueStore } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import type { Transport } from '@ds/transport';
import { MemoryNetwork } from '@ds/transport/memory';
import type { PaxosOptions } from '../../src/index.ts';

export const text = (bytes: Uint8Array | undefined): string | undefined =>
  bytes && new TextDecoder().decode(bytes);

export function copyOf(store: KeyValueStore): MemoryStore {
  const copy = new MemoryStore();
  void copy.write(Array.from(store.range(), (entry) => ({ type: 'put', ...entry })));
  return copy;
}

export class MemoryGroup<Handle extends { close(): unknown }> {
  readonly clock: ManualClock = new ManualClock();
  readonly network: MemoryNetwork;
  readonly stores: Map<string, KeyValueStore> = new Map();
  readonly transports: Map<string, Transport> = new Map();
  members: string[] = ['a', 'b', 'c'];
  bootstrap: boolean | undefined = true;
  readonly #running = new Map<string, Handle>();
  readonly #random: () => number;
  readonly #open: (options: PaxosOptions) => Handle | Promise<Handle>;

  constructor(
    open: (options: PaxosOptions) => Handle | Promise<Handle>,
    seed = 1,
    latencyMs = 1,
    maxMessageBytes = 16_384,
  ) {
    this.network = new MemoryNetwork({ clock: this.clock, latencyMs, maxMessageBytes });
    this.#random = seededRandom(seed, 'members');
    this.#open = open;
  }

  at(id: string): Handle {
    return this.#running.get(id)!;
  }

  async start(...ids: string[]): Promise<this> {
    const { clock, members, bootstrap } = this;
    for (const id of ids.length > 0 ? ids : members) {
      const [store, transport] = [this.stores.get(id) ?? new MemoryStore(), this.network.join(id)];
      this.stores.set(id, store);
      this.transports.set(id, transport);
      const options = { transport, store, members, bootstrap, clock, random: this.#random };
      this.#running.set(id, await this.#open(options));
    }
    return this;
  }

  async stop(...ids: string[]): Promise<void> {
    for (const id of ids.length > 0 ? ids : [...this.#running.keys()]) {
      await this.at(id).close();
      await this.transports.get(id)!.close();
      this.#running.delete(id);
    }
  }

  /** Lets virtual time pass, in steps between which promises settle. */
  async advance(ms: number, isDone: () => boolean = () => false): Promise<void> {
    for (let passed = 0; passed < ms && !isDone(); passed += 5) {
      this.clock.advance(5);
      await new Promise((resolve) => setImmediate(resolve));
    }
  }

  async run<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const settle = () => (isSettled = true);
    promise.then(settle, settle);
    await this.advance(60_000, () => isSettled);
    if (!isSettled) throw new Error('the call did not settle');
    return promise;
  }
}
