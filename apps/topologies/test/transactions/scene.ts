/** Processes with a router and a coordinator each, over two shards in simulated time. */
import { sleep } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { type Kv, openKv, textKv } from '@ds/kv';
import { openSharded, type ShardedKv, type ShardedOptions } from '@ds/shard';
import { type NodeEnvironment, World } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { type DistributedTransactions, openTransactions } from '@ds/txn';

export interface Process extends NodeEnvironment {
  readonly router: ShardedKv;
  readonly kv: Kv<string, string>;
  /** Opens the process's coordinator, on the router or a wrapper of it. */
  transactions(kv?: Kv): Promise<DistributedTransactions<'text'>>;
}

/** Precedes each call of a process to a shard. */
export type Link = (shard: string, method: string, args: unknown[]) => unknown;

export class Scene implements AsyncDisposable {
  readonly world: World;
  /** The calls that the shards have received. */
  calls = 0;
  readonly #layout: Partial<ShardedOptions>;
  readonly #shards: Promise<Kv[]>;

  /** By default the shard `right` has the keys from 'm' on. */
  constructor(seed: number, layout: Partial<ShardedOptions> = { splitAt: ['m'] }) {
    this.world = new World({ seed, maxEvents: 500_000 });
    this.#layout = layout;
    const random = this.world.fork('shards');
    const open = () => openKv({ store: new MemoryStore(), clock: new ManualClock(), random });
    this.#shards = Promise.all([open(), open()]);
  }

  /** A read takes about 2 ms and a write 6, and a few calls take much longer. */
  async start(id: string, link: Link = () => {}): Promise<Process> {
    const stores = await this.#shards;
    const node = this.world.addNode(id, async (environment): Promise<Process> => {
      const { clock, random } = environment;
      const connect = (shard: string, store: Kv): Kv => {
        const calls = (['get', 'range', 'put', 'delete', 'batch'] as const).map((method) => [
          method,
          async (...args: unknown[]) => {
            const meanMs = method === 'get' || method === 'range' ? 2 : 6;
            await sleep(clock, meanMs * (random() < 0.05 ? 6 * random() : 0.5 + random()));
            await link(shard, method, args);
            this.calls += 1;
            return Reflect.apply(store[method], store, args);
          },
        ]);
        return { ...store, ...Object.fromEntries(calls) };
      };
      const shards = { left: connect('left', stores[0]!), right: connect('right', stores[1]!) };
      const options = { name: 'shop', map: shards.left, shards, clock, random };
      const router = await openSharded({ ...options, ...this.#layout });
      for (const name of Object.keys(this.#layout.indexes ?? {})) await router.index(name).build();
      const transactions: Process['transactions'] = (kv = router) =>
        openTransactions({ kv, encoding: 'text', asyncContext: false, clock, random });
      return { ...environment, router, kv: textKv(router), transactions };
    });
    await this.world.runUntil(() => node.state === 'running', { withinMs: 10_000 });
    return node.handle;
  }

  /** Runs the world until `main` has settled. It must not start a process. */
  async run<T>(main: () => Promise<T>): Promise<T> {
    let isSettled = false;
    const result = main();
    const settle = () => (isSettled = true);
    result.then(settle, settle);
    await this.world.runUntil(() => isSettled, { withinMs: 120_000 });
    return result;
  }

  /** Repeats `step` in each of `clients` until `main` has ended. */
  async beside<T>(
    clients: number,
    step: (client: number, round: number) => Promise<unknown>,
    main: () => Promise<T>,
  ): Promise<{ result: T; longestStepMs: number }> {
    let isDone = false;
    let longestStepMs = 0;
    const repeat = async (_: unknown, client: number): Promise<void> => {
      for (let round = 0; !isDone; round += 1) {
        const startMs = this.world.now;
        await step(client, round);
        longestStepMs = Math.max(longestStepMs, this.world.now - startMs);
      }
    };
    const ending = main().finally(() => (isDone = true));
    const [result] = await Promise.all([ending, ...Array.from({ length: clients }, repeat)]);
    return { result, longestStepMs };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.world.close();
  }
}
