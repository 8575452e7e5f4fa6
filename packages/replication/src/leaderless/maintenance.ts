/** Background work: heartbeats, rebuilds, view changes, hint delivery and periodic repair. */
import { sleep, type Timer } from '@ds/clock';
import { KvError } from '@ds/kv';
import type { AntiEntropy } from './anti-entropy.ts';
import type { HintedHandoff } from './hinted-handoff.ts';
import type { LocalNode } from './node.ts';
import type { Peers } from './peers.ts';
import { DATA, HINT, INDEX, SCAN_ENTRIES, successor } from './replica.ts';
import type { TombstoneCollector } from './tombstones.ts';

export class Maintenance {
  readonly #node: LocalNode;
  readonly #peers: Peers;
  readonly #antiEntropy: AntiEntropy;
  readonly #hints: HintedHandoff;
  readonly #collector: TombstoneCollector;
  readonly #running = new Set<string>();
  #timer: Timer | undefined;
  #repairAt: number;
  #announced = '';

  constructor(
    node: LocalNode,
    peers: Peers,
    antiEntropy: AntiEntropy,
    hints: HintedHandoff,
    collector: TombstoneCollector,
  ) {
    this.#node = node;
    this.#peers = peers;
    this.#antiEntropy = antiEntropy;
    this.#hints = hints;
    this.#collector = collector;
    const { clock, antiEntropyIntervalMs, random } = node.settings;
    this.#repairAt = clock.monotonic() + antiEntropyIntervalMs * (0.5 + random() / 2);
  }

  start(): void {
    this.#node.listeners.add(() => this.#announce());
    this.#announce();
    this.#schedule();
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /** One round with every reachable node. Throws the first failure after trying all. */
  async repair(): Promise<void> {
    await this.#hints.deliver();
    let round = await this.#exchangeWithAll();
    // What the last peer contributed has yet to reach the first.
    if (round.repaired > 0) round = await this.#exchangeWithAll();
    if (round.errors.length > 0) throw round.errors[0];
    await this.#collector.collect();
  }

  #schedule(): void {
    const { clock, tickMs, antiEntropyIntervalMs } = this.#node.settings;
    this.#timer = clock.setTimer(Math.min(tickMs, antiEntropyIntervalMs), () => {
      this.#schedule();
      this.#tick();
    });
  }

  /** Tells the peers of a new state or membership without waiting for the next heartbeat. */
  #announce(): void {
    const node = this.#node;
    const summary = `${node.state} ${node.replica.generation > 0} ${node.replica.metadata.membership}`;
    if (summary === this.#announced || node.state === 'closed') return;
    this.#announced = summary;
    // A failure is recorded as the peer's problem, and heartbeats try again.
    void Promise.allSettled(
      this.#peers.others().map((id) => this.#peers.call(id, 'ping', null)),
    ).then(() => this.#run('catch-up', () => this.#catchUp()));
  }

  #tick(): void {
    const node = this.#node;
    const { clock, tickMs, antiEntropyIntervalMs } = node.settings;
    node.stopWaiting();
    for (const id of this.#peers.others()) {
      const silent = clock.monotonic() - this.#peers.heardAt(id) >= tickMs;
      if (silent || !this.#peers.isReady(id)) this.#peers.probe(id);
    }
    this.#run('catch-up', () => this.#catchUp());
    if (node.replica.metadata.hints > 0 && node.isMember) {
      this.#run('hints', () => this.#hints.deliver());
    }
    if (node.ready && clock.monotonic() >= this.#repairAt) {
      this.#run('repair', () =>
        this.repair().finally(() => {
          this.#repairAt = clock.monotonic() + antiEntropyIntervalMs;
        }),
      );
    }
  }

  #run(name: string, task: () => Promise<void>): void {
    const node = this.#node;
    if (this.#running.has(name) || !node.usable || node.replica.failure) return;
    if (node.state === 'closed') return;
    this.#running.add(name);
    void task()
      .catch((error) => node.report(error))
      .then(() => this.#running.delete(name));
  }

  async #exchangeWithAll() {
    const round = { copied: new Map<string, boolean>(), repaired: 0, errors: [] as unknown[] };
    for (const id of this.#peers.others()) {
      if (!this.#peers.isReachable(id) || !this.#node.usable) continue;
      try {
        const { ready, repaired } = await this.#antiEntropy.exchange(id);
        round.copied.set(id, ready);
        round.repaired += repaired;
      } catch (error) {
        if (error instanceof KvError && error.code === 'KV_CLOSED') throw error;
        round.errors.push(error);
        this.#node.report(error);
      }
    }
    return round;
  }

  async #catchUp(): Promise<void> {
    const node = this.#node;
    const { placement, membership, replica } = node;
    const target = membership.views.at(-1)!;
    const changing = membership.views.length > 1;
    const receives = changing && target.nodes.includes(node.settings.self);
    if (replica.metadata.rebuilding || (receives && node.built !== placement.id))
      await this.#copy();
    if (changing) await this.#settle();
    if (node.membership.views.length === 1 && replica.metadata.cleaned !== node.placement.id) {
      await this.#removeStrayKeys();
    }
  }

  /** Copies what a rebuild or the newest view requires, and records it if the sources suffice. */
  async #copy(): Promise<void> {
    const node = this.#node;
    const { placement, life, safety, ready } = node;
    const { metadata } = node.replica;
    const { self } = node.settings;
    const { copied } = await this.#exchangeWithAll();
    if (placement !== node.placement || life !== node.life) return;
    const has = (id: string): boolean => copied.has(id);
    const partitions = placement.partitions();
    const rebuilt =
      metadata.rebuilding &&
      partitions.every((homes) => safety.isRebuilt(homes, self, has, (id) => !!copied.get(id)));
    const hasReady = (id: string): boolean => (id === self ? ready || rebuilt : !!copied.get(id));
    const transferred = partitions.every(
      (homes) => !homes.lists.at(-1)!.includes(self) || safety.isTransferred(homes, hasReady),
    );
    if (!transferred || (metadata.rebuilding && !rebuilt)) return;
    node.built = placement.id;
    metadata.rebuilding = false;
    await node.replica.save();
    node.changed();
  }

  /** Retires the older views once every node of the newest has its data. */
  async #settle(): Promise<void> {
    const node = this.#node;
    const { placement } = node;
    const target = node.membership.views.at(-1)!;
    if (!target.nodes.every((id) => this.#peers.isReachable(id))) return;
    const built = await Promise.all(
      target.nodes.map(async (id) =>
        id === node.settings.self
          ? node.built
          : (await this.#peers.call(id, 'ping', null)).result[0],
      ),
    );
    if (placement === node.placement && built.every((id) => id === placement.id)) {
      node.adopt({ ...node.membership, views: [target] });
    }
  }

  /** Deletes the keys that have moved to other replicas, and a removed node's hints. */
  async #removeStrayKeys(): Promise<void> {
    const node = this.#node;
    const { placement, replica } = node;
    const { self, clock } = node.settings;
    await replica.flushed();
    for (const table of node.isMember ? ([INDEX] as const) : ([INDEX, HINT] as const)) {
      for (let gte: Uint8Array = new Uint8Array(0); ; ) {
        if (placement !== node.placement) return;
        const page = { gte, lt: undefined, limit: SCAN_ENTRIES, reverse: false };
        const [pairs, more] = replica.scan(table, page);
        for (const [id] of pairs) {
          if (table === INDEX && placement.homes(id[0]!).all.includes(self)) continue;
          const [from, key] =
            table === INDEX ? ([DATA, id.slice(2)] as const) : ([HINT, id] as const);
          void replica.set(from, key, replica.get(from, key), undefined);
          node.writer = node.randomId();
        }
        await replica.flushed();
        if (!more) break;
        gte = successor(pairs.at(-1)![0]);
        await sleep(clock, 0, node.closing.signal);
      }
    }
    if (placement !== node.placement) return;
    replica.metadata.cleaned = placement.id;
    await replica.save();
  }
}
