/** Single-leader nodes on the in-memory network and a manual clock. */
import { ManualClock } from '@ds/clock/memory';
import { type Kv, textKv } from '@ds/kv';
import { MemoryStore } from '@ds/storage/memory';
import { copyPlain, type Transport } from '@ds/transport';
import { MemoryNetwork } from '@ds/transport/memory';
import { openSingleLeader, type SingleLeader, type SingleLeaderOptions } from '../../src/index.ts';

type Overrides = Partial<SingleLeaderOptions>;

/** Node ids are single letters, so a string lists several. */
export class LeaderCluster {
  readonly clock: ManualClock = new ManualClock();
  readonly network: MemoryNetwork = new MemoryNetwork({ clock: this.clock });
  readonly stores: Map<string, MemoryStore> = new Map();
  /** Delays the messages that these nodes send. */
  readonly delaysMs: Map<string, number> = new Map();
  readonly #running = new Map<string, { kv: SingleLeader; transport: Transport }>();
  readonly #options: Overrides;
  #isOpen = true;
  #seed = 1;

  /** Time advances from now until `close`. */
  constructor(voters: string, options: Overrides) {
    this.#options = { replicas: [...voters], ...options };
    const advance = (): void => {
      if (!this.#isOpen || this.clock.monotonic() > 120_000) return;
      this.clock.advance(2);
      setImmediate(advance);
    };
    setImmediate(advance);
  }

  readonly random = (): number => {
    this.#seed = (this.#seed * 48_271) % 2_147_483_647;
    return this.#seed / 2_147_483_647;
  };

  async start(ids: string, overrides: Overrides = {}): Promise<void> {
    for (const id of ids) {
      const store = this.stores.get(id) ?? new MemoryStore();
      this.stores.set(id, store);
      const transport = this.#join(id);
      const { clock, random } = this;
      const base = {
        cluster: 'test',
        replicas: [],
        transport,
        store,
        clock,
        random,
        timeoutMs: 400,
      };
      const kv = await openSingleLeader({
        ...base,
        bootstrap: true,
        ...this.#options,
        ...overrides,
      });
      this.#running.set(id, { kv, transport });
    }
  }

  #join(id: string): Transport {
    const transport = this.network.join(id);
    const open = transport.channel.bind(transport);
    transport.channel = (name, decode) => {
      const channel = open(name, decode);
      const send = channel.send.bind(channel);
      channel.send = (to, message) => {
        const delayMs = this.delaysMs.get(id);
        if (delayMs === undefined) return send(to, message);
        const copy = copyPlain(message);
        this.clock.setTimer(delayMs, () => void (channel.isClosed() || send(to, copy)));
        return 'queued';
      };
      return channel;
    };
    return transport;
  }

  async stop(ids: string): Promise<void> {
    for (const id of ids) {
      const { kv, transport } = this.#running.get(id)!;
      this.#running.delete(id);
      await transport.close();
      await kv.close();
    }
  }

  node(id: string): SingleLeader {
    return this.#running.get(id)!.kv;
  }

  transport(id: string): Transport {
    return this.#running.get(id)!.transport;
  }

  text(id: string): Kv<string, string> {
    return textKv(this.node(id));
  }

  async read(id: string, key: string): Promise<string | undefined> {
    return (await this.text(id).get(key))?.value;
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.clock.setTimer(delayMs, resolve));
  }

  async until(condition: () => boolean): Promise<void> {
    const deadline = this.clock.monotonic() + 10_000;
    while (!condition()) {
      if (this.clock.monotonic() > deadline) throw new Error(`never reached: ${condition}`);
      await this.sleep(4);
    }
  }

  /** Waits until the nodes have committed the whole log of one leader among them. */
  settle(ids: string = [...this.#running.keys()].join('')): Promise<void> {
    return this.until(() => {
      const all = [...ids].map((id) => this.node(id).status());
      const leader = all.find(({ role }) => role === 'leader');
      return all.every(
        ({ epoch, committed, voting, replicas }, at) =>
          epoch === leader?.epoch &&
          committed === leader.position &&
          voting === replicas.includes(ids[at]!),
      );
    });
  }

  async close(): Promise<void> {
    await this.stop([...this.#running.keys()].join(''));
    this.#isOpen = false;
  }
}
