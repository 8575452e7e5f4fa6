/**
 * One seeded run of the demo's three nodes. Callers on every node use all packages, while nodes
 * crash, pause and are partitioned, messages are lost and duplicated, and clocks are skewed.
 * Afterwards every call and every order must end, and the nodes must agree.
 */
import { isDeepStrictEqual } from 'node:util';
import { compareTimestamps, sleep } from '@ds/clock';
import { HashRing } from '@ds/hashring';
import { chaos, drawOne, type NodeEnvironment, skewClocks, World } from '@ds/sim';
import { openNode, type ShopNode } from '../../src/node.ts';
import { LIMIT, NODES, RESERVED } from '../../src/rules.ts';
import { Shop } from '../../src/shop.ts';
import { runUntilSettled } from '../../src/simulated.ts';
import { codeOf, unlessUnavailable } from '../../src/storefront.ts';

export class Violation extends Error {}

/** Replaces parts of a node with faulty ones. */
export type Mutant = (node: ShopNode, host: NodeEnvironment) => Partial<ShopNode>;

export type Counts = Record<
  | 'increments'
  | 'cachedReads'
  | 'invalidations'
  | 'allowed'
  | 'denied'
  | 'notes'
  | 'shipped'
  | 'compensated'
  | 'failovers'
  | 'crashes',
  number
>;

const CHAOS_MS = 2_000;
/** Longer than an election and the lease of a saga worker together. */
const LONG_OUTAGE_MS = 6_000;
const USER = 'ada';
/** Fixed owners keep the limiter's bound exact. ring-scenario.ts changes them under faults. */
const RING = new HashRing({ epoch: 1, nodes: NODES });

export async function runShop(seed: number, mutant?: Mutant): Promise<Counts> {
  const world = new World({ seed });
  const audit = new Audit(world);
  try {
    for (const id of NODES) {
      world.addNode(id, async (host) => {
        const node = await openNode(
          { ...host, directory: 'data', bootstrap: true, onProblem: () => {} },
          RING,
        );
        const shop = new Shop({ ...node, ...mutant?.(node, host) });
        audit.startCallers(shop, host, RING.ownerOf(USER).node);
        return shop;
      });
    }
    // Within the offset that hybrid clocks accept.
    skewClocks(world, { maxOffsetMs: 200, maxDriftPpm: 1_000 });
    const areUp = () => NODES.every((id) => world.node(id).state === 'running');
    await world.runUntil(areUp, { withinMs: 60_000 });
    world.configureNetwork({ loss: 0.03 * world.fork('loss')(), duplicate: 0.02, reorder: 0.02 });
    const faults = {
      crashEveryMs: 1_000,
      downMs: 700,
      pauseEveryMs: 1_500,
      partitionEveryMs: 1_500,
    };
    const nemesis = chaos(world, { nodes: NODES, ...faults });
    await world.runFor(CHAOS_MS);
    nemesis.stop();
    world.configureNetwork({ loss: 0 });
    audit.isCalling = false;
    await world.runUntil(() => areUp() && audit.isIdle(), { withinMs: 60_000 });

    // The outages so far were too short for another node to take over the open orders.
    const absent = drawOne(world.fork('outage'), NODES);
    world.crash(absent);
    await world.runFor(LONG_OUTAGE_MS);
    world.restart(absent);
    await world.runUntil(() => areUp() && audit.isIdle(), { withinMs: 60_000 });
    await runUntilSettled(world, audit.settle());
    return { ...audit.counts, crashes: world.counts().crashes };
  } finally {
    await world.close();
    audit.throwViolation();
  }
}

/** Makes the calls, and checks each result against what the callers have seen. */
class Audit {
  isCalling = true;
  readonly counts = {
    increments: 0,
    cachedReads: 0,
    invalidations: 0,
    allowed: 0,
    denied: 0,
    notes: 0,
    shipped: 0,
    compensated: 0,
    failovers: 0,
  };
  readonly #world: World;
  #violation: Violation | undefined;
  /** The running callers of each node's current incarnation. */
  readonly #callers = new Map<string, number>();
  readonly #tickets = new Set<number>();
  #ticketCalls = 0;
  /** The highest price whose invalidation has been confirmed. */
  #price = 0;
  /** Whether each order's start was acknowledged. */
  readonly #orders = new Map<string, boolean>();
  readonly #notes: { readonly text: string; readonly self: string; readonly boot: number }[] = [];

  constructor(world: World) {
    this.#world = world;
  }

  startCallers(shop: Shop, host: NodeEnvironment, limitOwner: string): void {
    const { self, clock, random } = host;
    const repeat = async (meanPauseMs: number, call: () => Promise<unknown>): Promise<void> => {
      await sleep(clock, meanPauseMs * random());
      while (this.isCalling) {
        await unlessUnavailable(call());
        await sleep(clock, meanPauseMs * (0.5 + random()));
      }
      this.#callers.set(self, this.#callers.get(self)! - 1);
    };
    const callers = [
      repeat(1_200, () => this.#takeTicket(shop)),
      repeat(400, () => this.#readPrice(shop)),
      repeat(1_500, () => this.#raisePrice(shop)),
      repeat(500, () => this.#request(shop, limitOwner)),
      repeat(900, () => this.#addNote(shop, host)),
    ];
    this.#callers.set(self, callers.length + 1);
    void this.#placeOrder(shop, host).then(() =>
      this.#callers.set(self, this.#callers.get(self)! - 1),
    );
  }

  isIdle(): boolean {
    return [...this.#callers.values()].every((count) => count === 0);
  }

  throwViolation(): void {
    if (this.#violation) throw this.#violation;
  }

  /** Ends the open orders, and compares the nodes. */
  async settle(): Promise<void> {
    const shops = NODES.map((id) => this.#world.node<Shop>(id).handle);
    const random = this.#world.fork('settle');
    await Promise.all(
      [...this.#orders.keys()].map((id) => this.#endOrder(drawOne(random, shops), id)),
    );
    for (const shop of shops) {
      const [reserved, tickets] = await Promise.all([shop.read(RESERVED), shop.read('tickets')]);
      const { shipped } = this.counts;
      this.#check(
        reserved === shipped,
        `saga: ${reserved} reservations for ${shipped} shipped orders`,
      );
      this.#check(
        tickets >= Math.max(0, ...this.#tickets),
        'raft: an acknowledged increment was lost',
      );
      this.#check(tickets <= this.#ticketCalls, 'raft: an increment was applied twice');
      await this.#readPrice(shop);
    }
    // A note is only in memory, so it may be lost with the process that wrote it.
    const kept = this.#notes.filter(({ self, boot }) => this.#world.node(self).boot === boot);
    for (let tries = 0; ; tries += 1) {
      const boards = await Promise.all(shops.map((shop) => shop.notes()));
      const isComplete = kept.every(({ text }) => boards[0]!.some((note) => note.text === text));
      if (isComplete && boards.every((board) => isDeepStrictEqual(board, boards[0]))) return;
      if (tries === 300) return this.#check(false, 'crdt: the boards did not converge');
      await new Promise<void>((resolve) => this.#world.after(100, resolve));
    }
  }

  #check(holds: boolean, message: string): void {
    if (!holds) this.#violation ??= new Violation(message);
  }

  async #takeTicket(shop: Shop): Promise<void> {
    const latest = Math.max(0, ...this.#tickets);
    this.#ticketCalls += 1;
    const ticket = await shop.increment('tickets');
    this.#check(ticket > latest && !this.#tickets.has(ticket), `raft: ticket ${ticket} is not new`);
    this.#tickets.add(ticket);
    this.counts.increments += 1;
  }

  async #readPrice(shop: Shop): Promise<void> {
    const confirmed = this.#price;
    const price = await shop.readCached('price');
    this.#check(price >= confirmed, `cache: read ${price} after ${confirmed} was confirmed`);
    this.counts.cachedReads += 1;
  }

  async #raisePrice(shop: Shop): Promise<void> {
    const price = await shop.incrementCached('price');
    this.#price = Math.max(this.#price, price);
    this.counts.invalidations += 1;
  }

  async #request(shop: Shop, owner: string): Promise<void> {
    this.counts[(await shop.admit(USER)) ? 'allowed' : 'denied'] += 1;
    // A restarted owner begins with a full bucket.
    const most = LIMIT.limit * this.#world.node(owner).boot;
    this.#check(this.counts.allowed <= most, `ratelimit: more than ${most} requests were allowed`);
  }

  async #addNote(shop: Shop, { self, boot }: NodeEnvironment): Promise<void> {
    const seen = await shop.notes();
    this.counts.notes += 1;
    const note = await shop.addNote(`note ${this.counts.notes}`);
    this.#notes.push({ text: note.text, self, boot });
    this.#check(
      seen.every((each) => compareTimestamps(each, note) < 0),
      'clock: a note precedes its cause',
    );
  }

  /** An incarnation may place one order. Half are paid right away, and the others after the faults. */
  async #placeOrder(shop: Shop, { clock, random }: NodeEnvironment): Promise<void> {
    await sleep(clock, (random() * CHAOS_MS) / 2);
    if (!this.isCalling || random() < 0.4) return;
    const id = `order-${this.#orders.size}`;
    this.#orders.set(id, false);
    await shop.placeOrder(id);
    this.#orders.set(id, true);
    if (random() < 0.5) await shop.pay(id, random() < 0.6);
  }

  async #endOrder(shop: Shop, id: string): Promise<void> {
    try {
      await shop.pay(id, true);
    } catch (error) {
      if (codeOf(error) === 'SAGA_NOT_FOUND')
        return this.#check(!this.#orders.get(id), `saga: ${id} was lost`);
      // The order has been paid before.
      if (codeOf(error) !== 'SAGA_NOT_POSSIBLE') throw error;
    }
    const outcome = await shop.outcome(id);
    this.counts[outcome === 'compensated' ? 'compensated' : 'shipped'] += 1;
    if (outcome !== 'compensated' && outcome.reserve !== outcome.ship) this.counts.failovers += 1;
  }
}
