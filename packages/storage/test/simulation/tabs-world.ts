/** Tabs and a host on one store in memory, whose messages the test delivers or loses. */
import { ManualClock } from '@ds/clock/memory';
import type { KeyValueStore } from '../../src/index.ts';
import { MemoryStore } from '../../src/memory.ts';
import { StoreClient } from '../../src/tabs/client.ts';
import { StoreHost } from '../../src/tabs/host.ts';
import { type ClientMessage, PROTOCOL_VERSION, type StoreKind } from '../../src/tabs/protocol.ts';
import { TabStore } from '../../src/tabs/tab-store.ts';

export const TIMEOUT_MS = 30_000;
const KIND: StoreKind = { version: PROTOCOL_VERSION, engine: 'memory', encoding: 'json' };

/** Lets all promises settle. */
export const settle = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** A store that numbers its operations, as the engines do. */
export function sequencedStore(): KeyValueStore {
  const store = new MemoryStore();
  const [write, status] = [store.write.bind(store), store.status.bind(store)];
  let lastSequence = 0;
  store.write = async (batch, options) => {
    await write(batch, options);
    lastSequence += batch.length;
  };
  store.status = () => ({ ...status(), lastSequence });
  return store;
}

export class World {
  readonly clock: ManualClock = new ManualClock();
  /** One queue for each direction of each tab. */
  readonly queues: (() => void)[][] = [];
  readonly clients: StoreClient[] = [];
  store: KeyValueStore;
  host!: StoreHost;
  resignations = 0;
  /** May change a message on its way to the host, to plant a bug. */
  onCalls: ((message: ClientMessage) => void) | undefined;
  readonly #kind: StoreKind;
  readonly #hellos: (() => void)[] = [];
  #ids = 0;

  constructor(store: KeyValueStore = new MemoryStore(), kind: Partial<StoreKind> = {}) {
    this.store = store;
    this.#kind = { ...KIND, ...kind };
  }

  /** Starts a new host. The answers of the old one that are on their way are lost. */
  async handOver(): Promise<void> {
    await settle();
    for (const [i, queue] of this.queues.entries()) if (i % 2 === 1) queue.length = 0;
    this.host = await StoreHost.open({
      store: this.store,
      kind: this.#kind,
      clock: this.clock,
      newId: () => `id-${++this.#ids}`,
      confirm: async () => {},
      onFailure: () => void (this.resignations += 1),
    });
    for (const sayHello of this.#hellos) sayHello();
  }

  /** A tab passes through the back/forward cache. */
  leaveAndReturn(tab: number): void {
    this.clients[tab]!.disconnect();
    this.queues[2 * tab + 1]!.length = 0;
    this.clients[tab]!.onPageReturn();
    this.#hellos[tab]!();
  }

  connect<V = unknown>(kind: Partial<StoreKind> = {}, isReadOnly = false): TabStore<V> {
    const id = `tab-${++this.#ids}`;
    const [up, down]: [(() => void)[], (() => void)[]] = [[], []];
    this.queues.push(up, down);
    const sayHello = () =>
      up.push(() =>
        this.host.admit(id, (message) => {
          const copy = structuredClone(message);
          down.push(() => client.receive(copy));
        }),
      );
    const own = { ...this.#kind, ...kind };
    const client = new StoreClient({
      name: 'store',
      kind: own,
      clock: this.clock,
      timeoutMs: TIMEOUT_MS,
      post: (message) => {
        const copy = structuredClone(message);
        this.onCalls?.(copy);
        up.push(() => this.host.receive(id, copy));
      },
      sayHello,
      onEnd() {},
    });
    this.clients.push(client);
    this.#hellos.push(sayHello);
    sayHello();
    return new TabStore<V>(client, 'store', {
      encoding: own.encoding,
      readOnly: isReadOnly,
      durable: true,
    });
  }

  async deliver(queue: number): Promise<void> {
    await settle();
    this.queues[queue]!.shift()?.();
  }

  async deliverAll(): Promise<void> {
    for (await settle(); this.queues.some(({ length }) => length > 0); await settle()) {
      for (const queue of this.queues) queue.shift()?.();
    }
  }

  /** Resolves with the call's result, or with the code of its error. Rejects if it has neither. */
  async finish(call: Promise<unknown>): Promise<unknown> {
    const outcome = call.catch((error) => error.code ?? error);
    await this.deliverAll();
    const unanswered = settle().then(() => Promise.reject(new Error('the call has no answer')));
    return Promise.race([outcome, unanswered]);
  }
}
