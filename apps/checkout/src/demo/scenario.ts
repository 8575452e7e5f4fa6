/** Places orders while killing processes at random, and then audits the books. */
import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { eitherSignal } from '@ds/internal';
import { audit, type Intervention } from '../audit.ts';
import type { Order } from '../checkout.ts';
import { inSpan } from '../tracing.ts';
import { randomOrder } from './customers.ts';
import { NAMES, type Shop } from './shop.ts';
import type { OrderProgress } from './view-model.ts';

export interface Plan {
  /** Maximum number of orders. */
  readonly orders: number;
  /** No order is placed after this time. @default no limit */
  readonly openMs?: number | undefined;
  /** Mean pause between two orders of one simulated customer. */
  readonly pauseMs: number;
  /** Mean interval between kills, across all processes. */
  readonly killEveryMs: number;
  /** Whether one order at a time is made to park, and is left for a person to resolve. */
  readonly parksAnOrder: boolean;
}

export interface Result {
  readonly orders: number;
  readonly completed: number;
  readonly cancelled: number;
  /** The orders that an operator has abandoned. They keep their goods and their money. */
  readonly abandoned: number;
  readonly deaths: number;
  /** The number of retries of parked sagas. */
  readonly helped: number;
  readonly seconds: number;
  /** The discrepancies that the audit found. */
  readonly faults: readonly string[];
}

const CONCURRENT_CUSTOMERS = 16;
/** Backpressure. A longer backlog would only wait for the coordinator, and delay the end. */
const MAX_UNFINISHED = 500;
const POLL_MS = 300;

export class Scenario {
  readonly orders: Order[] = [];
  /** The ids of the orders whose saga the coordinator has started. */
  readonly started: string[] = [];
  /** Orders that are neither completed nor compensated. */
  unfinished = 0;
  /** The order that is parked until the visitor resolves it. */
  parked: string | undefined;
  /** The orders that were made to park. */
  readonly #jammed: string[] = [];
  readonly #shop: Shop;
  readonly #plan: Plan;
  #helped = 0;
  /** False while orders are being placed. */
  #areAllPlaced = false;
  #isOver = false;

  constructor(shop: Shop, plan: Plan) {
    this.#shop = shop;
    this.#plan = plan;
  }

  /** @param closing stops new orders; those in progress are finished */
  async run(closing: AbortSignal): Promise<Result> {
    const beganAt = performance.now();
    // Every customer listens to this signal while pausing.
    setMaxListeners(0, closing);
    const over = new AbortController();
    const killing = this.#kill(eitherSignal(closing, over.signal));
    const customers = Array.from({ length: CONCURRENT_CUSTOMERS }, () => this.#order(closing));
    const placing = Promise.all([...customers, this.#keepOneParked(closing)]).then(() => {
      this.#areAllPlaced = true;
    });
    try {
      await Promise.all([placing, this.#awaitCompletion()]);
    } finally {
      this.#isOver = true;
      over.abort();
    }
    await killing;
    const books = await this.#shop.books();
    const interventions = await this.#interventions();
    const count = (wanted: string): number =>
      books.orders.filter(({ status }) => status === wanted).length;
    return {
      orders: this.orders.length,
      completed: count('completed'),
      cancelled: count('cancelled'),
      abandoned: [...interventions.values()].filter((each) => each === 'abandoned').length,
      deaths: this.#shop.deaths,
      helped: this.#helped,
      seconds: Math.round((performance.now() - beganAt) / 1_000),
      faults: audit(this.orders, books, interventions),
    };
  }

  async #order(closing: AbortSignal): Promise<void> {
    const { orders, openMs = Number.POSITIVE_INFINITY } = this.#plan;
    const closesAt = performance.now() + openMs;
    while (this.orders.length < orders && performance.now() < closesAt && !closing.aborted) {
      if (this.unfinished >= MAX_UNFINISHED && !this.#isOver) {
        await sleep(100);
        continue;
      }
      await this.#start(this.#nextOrder());
      await pause(2 * Math.random() * this.#plan.pauseMs, closing);
    }
  }

  #nextOrder(): Order {
    const order = randomOrder(this.orders.length);
    this.orders.push(order);
    return order;
  }

  async #start(order: Order): Promise<void> {
    await inSpan('order', { root: true }, () => this.#shop.ask('coordinator', 'start', order));
    this.started.push(order.id);
  }

  /**
   * Places an order whose shipping fails until it is parked. The fault then ends, so that every
   * operator action works. When the order has ended, the next such order follows.
   */
  async #keepOneParked(closing: AbortSignal): Promise<void> {
    const shop = this.#shop;
    const isOpen = (): boolean => this.orders.length < this.#plan.orders && !closing.aborted;
    while (this.#plan.parksAnOrder && isOpen()) {
      const order = this.#nextOrder();
      const { id } = order;
      this.#jammed.push(id);
      await shop.ask('parcels', 'fault', { id, message: 'the label printer is jammed' });
      await this.#start(order);

      // An outage, or a lack of goods or money, can end the order before it reaches shipping.
      for (; isOpen(); await pause(POLL_MS, closing)) {
        const progress = await this.#progressOf(id);
        if (progress.ending !== undefined) break;
        if (this.parked === id || !isParkedAtShipping(progress)) continue;
        await shop.ask('parcels', 'fault', { id });
        this.parked = id;
      }
      await shop.ask('parcels', 'fault', { id });
      this.parked = undefined;
    }
  }

  async #interventions(): Promise<Map<string, Intervention>> {
    const interventions = new Map<string, Intervention>();
    for (const id of this.#jammed) {
      const answer = await this.#shop.ask('coordinator', 'intervention', { id });
      if (answer !== null) interventions.set(id, answer as Intervention);
    }
    return interventions;
  }

  /**
   * Kills a process only if an order has ended since the last kill. Otherwise, on a busy machine,
   * processes could die before making progress and the scenario would never finish.
   */
  async #kill(stop: AbortSignal): Promise<void> {
    let endedBefore = -1;
    while (!stop.aborted) {
      await pause(2 * Math.random() * this.#plan.killEveryMs, stop);
      const ended = this.orders.length - this.unfinished;
      if (stop.aborted || ended === endedBefore) continue;
      endedBefore = ended;
      this.#shop.kill(NAMES[Math.floor(Math.random() * NAMES.length)]!);
    }
  }

  /** Resolves when every order has ended. */
  async #awaitCompletion(): Promise<void> {
    for (;;) {
      const isLast = this.#areAllPlaced;
      const answer = await this.#shop.ask('coordinator', 'unfinished');
      const { unfinished, parked } = answer as { unfinished: number; parked: string[] };
      this.unfinished = unfinished;
      if (isLast && this.unfinished === 0) return;
      // Acts as the operator: retries sagas that were parked during a long outage.
      for (const id of parked) {
        if (!isLast && (await this.#isLeftToVisitor(id))) continue;
        await this.#shop.ask('coordinator', 'retry', { id });
        this.#helped += 1;
      }
      await sleep(POLL_MS);
    }
  }

  async #isLeftToVisitor(id: string): Promise<boolean> {
    return id === this.#jammed.at(-1) && isParkedAtShipping(await this.#progressOf(id));
  }

  async #progressOf(id: string): Promise<OrderProgress> {
    const answer = await this.#shop.ask('coordinator', 'progress', { ids: [id] });
    return (answer as [OrderProgress])[0];
  }
}

function isParkedAtShipping({ steps, ending }: OrderProgress): boolean {
  return ending === undefined && steps.parcel === 'parked';
}

/** Sleeps, but only until `signal` aborts. */
async function pause(ms: number, signal: AbortSignal): Promise<void> {
  try {
    await sleep(ms, undefined, { signal });
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}
