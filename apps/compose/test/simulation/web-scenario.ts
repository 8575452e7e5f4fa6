/**
 * One seeded run of the demo's nodes under a web tier. Web processes start under new names, pause, are
 * cut off, stop and are killed, while the nodes crash, pause and are partitioned. The ring is the real
 * one, and the options are the shipped defaults. Three things must hold:
 *
 * - cache: no process reads a value that is older than a confirmed deletion.
 * - watch: no watch goes back or repeats itself, and each ends at the latest value.
 * - saga: every order whose start was acknowledged is shipped, and reserves one item.
 */
import { sleep } from '@ds/clock';
import { chaos, drawOne, type NodeEnvironment, skewClocks, World } from '@ds/sim';
import { openNode, type ShopNode } from '../../src/node.ts';
import { NODES, RESERVED } from '../../src/rules.ts';
import { runUntilSettled } from '../../src/simulated.ts';
import { codeOf, Storefront, unlessUnavailable } from '../../src/storefront.ts';
import { openWeb, type WebProcess } from '../../src/web.ts';

export type WebCounts = Record<
  | 'webStarts'
  | 'webKills'
  | 'webStops'
  | 'webPauses'
  | 'webCutOffs'
  | 'webCacheHits'
  | 'webDeletions'
  | 'watchedChanges'
  | 'ordersOfTheDead',
  number
>;

const CHAOS_MS = 12_000;
const MAX_WEB_PROCESSES = 4;
/** Some pauses and cuts outlast a confirmation of the ring, and a lease of the cache. */
const MAX_ABSENCE_MS = 6_000;

/** Resolves with the counts, and rejects with an error whose message begins with the failed check. */
export async function runWebTier(seed: number): Promise<WebCounts> {
  const world = new World({ seed });
  const tier = new WebTier(world);
  const areUp = () => NODES.every((id) => world.node(id).state === 'running');
  try {
    for (const id of NODES) {
      world.addNode(id, (host) =>
        openNode({ ...host, directory: 'data', bootstrap: true, onProblem() {} }),
      );
    }
    skewClocks(world, { maxOffsetMs: 200, maxDriftPpm: 1_000 });
    await world.runUntil(areUp, { withinMs: 60_000 });

    world.configureNetwork({ loss: 0.02 * world.fork('loss')(), duplicate: 0.02, reorder: 0.02 });
    const faults = { crashEveryMs: 6_000, pauseEveryMs: 4_000, partitionEveryMs: 6_000 };
    const nemesis = chaos(world, { nodes: NODES, durationMs: CHAOS_MS, ...faults });
    const random = world.fork('web tier');
    tier.start();
    for (let leftMs = CHAOS_MS; leftMs > 0; leftMs -= 600) {
      tier.disturb(random);
      await world.runFor(600);
    }
    nemesis.stop();
    world.configureNetwork({ loss: 0 });

    tier.isCalling = false;
    await world.runUntil(() => areUp() && tier.isIdle(), { withinMs: 90_000 });
    await tier.settle();
    return tier.counts;
  } finally {
    await world.close();
    tier.throwViolation();
  }
}

interface Web {
  readonly id: string;
  /** The callers that have not returned, and the start itself. */
  running: number;
  /** The last value of its watch. */
  watched: number;
  isAbsent: boolean;
}

class WebTier {
  isCalling = true;
  readonly counts: WebCounts = {
    webStarts: 0,
    webKills: 0,
    webStops: 0,
    webPauses: 0,
    webCutOffs: 0,
    webCacheHits: 0,
    webDeletions: 0,
    watchedChanges: 0,
    ordersOfTheDead: 0,
  };
  readonly #world: World;
  readonly #live = new Set<Web>();
  #violation: Error | undefined;
  /** The highest price whose deletion from the cache has been confirmed. */
  #price = 0;
  /** Each order's process, and whether its start was acknowledged. */
  readonly #orders = new Map<string, { readonly web: Web; isAcknowledged: boolean }>();

  constructor(world: World) {
    this.#world = world;
  }

  start(): void {
    this.counts.webStarts += 1;
    const web = { id: `web-${this.counts.webStarts}`, running: 1, watched: -1, isAbsent: false };
    this.#live.add(web);
    this.#world.addNode(web.id, async (host) => {
      const parts = await openWeb({ ...host, onProblem() {} });
      this.#startCallers(web, parts, host);
      web.running -= 1;
      return parts;
    });
  }

  /** Starts a process, or inflicts one fault on a process. */
  disturb(random: () => number): void {
    const present = [...this.#live].filter((web) => !web.isAbsent);
    const hasRoom = this.#live.size < MAX_WEB_PROCESSES;
    if (hasRoom && (present.length < 2 || random() < 0.4)) this.start();
    else if (present.length >= 2) this.#inflictFault(drawOne(random, present), random);
  }

  #inflictFault(web: Web, random: () => number): void {
    const fault = drawOne(random, ['kill', 'stop', 'pause', 'cut off'] as const);
    if (fault === 'kill' || fault === 'stop') this.#end(web, fault);
    else this.#makeAbsent(web, fault, random() * MAX_ABSENCE_MS);
  }

  #end(web: Web, how: 'kill' | 'stop'): void {
    const world = this.#world;
    const node = world.node<WebProcess>(web.id);
    this.#live.delete(web);
    if (how === 'kill' || node.state !== 'running') {
      this.counts.webKills += 1;
      world.crash(web.id);
      return;
    }

    // As a supervisor does, it kills the process after a grace period.
    this.counts.webStops += 1;
    void node.handle.close();
    world.after(2_000, () => world.crash(web.id));
  }

  #makeAbsent(web: Web, how: 'pause' | 'cut off', forMs: number): void {
    const world = this.#world;
    web.isAbsent = true;
    this.counts[how === 'pause' ? 'webPauses' : 'webCutOffs'] += 1;
    if (how === 'pause') world.pause(web.id);
    else for (const id of NODES) world.block(id, web.id);

    world.after(forMs, () => {
      web.isAbsent = false;
      if (how === 'pause') world.resume(web.id);
      else for (const id of NODES) world.unblock(id, web.id);
    });
  }

  #startCallers(web: Web, parts: WebProcess, { clock, random }: NodeEnvironment): void {
    const front = new Storefront(parts);
    // The calls of a process that is stopping reject. Any other rejection fails the run.
    const unlessStopped = (error: unknown): void => {
      if (this.#live.has(web)) throw error;
    };
    const repeat = async (meanPauseMs: number, call: () => Promise<unknown>): Promise<void> => {
      web.running += 1;
      await sleep(clock, meanPauseMs * random());
      while (this.isCalling && this.#live.has(web)) {
        await unlessUnavailable(call()).catch(unlessStopped);
        await sleep(clock, meanPauseMs * (0.5 + random()));
      }
      web.running -= 1;
    };

    void repeat(200, () => this.#readPrice(front, parts));
    void repeat(2_500, () => this.#raisePrice(front));
    void repeat(700, () => front.increment('visits'));
    void repeat(4_000, () => this.#placeOrder(web, front));
    void this.#watch(web, parts).catch(unlessStopped);
  }

  async #readPrice(front: Storefront, { cache }: WebProcess): Promise<void> {
    const confirmed = this.#price;
    const { hits } = cache.status();
    const price = await front.readCached('price');
    this.#check(price >= confirmed, `cache: read ${price} after ${confirmed} was confirmed`);
    if (cache.status().hits > hits) this.counts.webCacheHits += 1;
  }

  async #raisePrice(front: Storefront): Promise<void> {
    const price = await front.incrementCached('price');
    this.#price = Math.max(this.#price, price);
    this.counts.webDeletions += 1;
  }

  async #watch(web: Web, { stock }: WebProcess): Promise<void> {
    for await (const answer of stock.watch('visits')) {
      const visits = answer ?? 0;
      this.#check(visits > web.watched, `watch: ${web.id} saw ${visits} after ${web.watched}`);
      web.watched = visits;
      this.counts.watchedChanges += 1;
    }
  }

  async #placeOrder(web: Web, front: Storefront): Promise<void> {
    const id = `order-${this.#orders.size}`;
    const order = { web, isAcknowledged: false };
    this.#orders.set(id, order);
    await front.placeOrder(id);
    order.isAcknowledged = true;
  }

  isIdle(): boolean {
    return [...this.#live].every(({ running, isAbsent }) => running === 0 && !isAbsent);
  }

  /** Ends the orders through a new web process, and compares the watches with the state. */
  async settle(): Promise<void> {
    const world = this.#world;
    this.start();
    await world.runUntil(() => this.isIdle(), { withinMs: 60_000 });
    const front = new Storefront(world.node<WebProcess>([...this.#live].at(-1)!.id).handle);

    const ids = [...this.#orders.keys()];
    const shipped = await runUntilSettled(
      world,
      Promise.all(ids.map((id) => this.#ship(front, id))),
    );
    const orders = shipped.filter(Boolean).length;
    const reserved = await runUntilSettled(world, front.read(RESERVED));
    this.#check(reserved === orders, `saga: ${reserved} reservations for ${orders} shipped orders`);

    const visits = await runUntilSettled(world, front.read('visits'));
    const areCurrent = () => [...this.#live].every(({ watched }) => watched === visits);
    this.#check(
      await world.reaches(areCurrent, { withinMs: 15_000 }),
      `watch: one is stuck before ${visits}`,
    );

    const { members } = world.node<ShopNode>('a').handle.stock.status();
    this.#check(members.length === NODES.length, `ring: the members are ${members}`);
  }

  /** Resolves with false if the order was never started. */
  async #ship(front: Storefront, id: string): Promise<boolean> {
    const { web, isAcknowledged } = this.#orders.get(id)!;
    try {
      await front.pay(id, true);
    } catch (error) {
      if (codeOf(error) !== 'SAGA_NOT_FOUND') throw error;
      this.#check(!isAcknowledged, `saga: ${id} was lost`);
      return false;
    }
    this.#check((await front.outcome(id)) !== 'compensated', `saga: ${id} was compensated`);
    if (!this.#live.has(web)) this.counts.ordersOfTheDead += 1;
    return true;
  }

  #check(holds: boolean, message: string): void {
    if (!holds) this.#violation ??= new Error(message);
  }

  throwViolation(): void {
    if (this.#violation) throw this.#violation;
  }
}
