/** Places orders while killing processes at random, and then audits the books. */
import { setTimeout as sleep } from 'node:timers/promises';
import { audit } from '../audit.ts';
import type { Order } from '../checkout.ts';
import { inSpan } from '../tracing.ts';
import { randomOrder } from './customers.ts';
import { NAMES, type Shop } from './shop.ts';

export interface Plan {
  /** Maximum number of orders. */
  readonly orders: number;
  /** No order is placed after this time. @default no limit */
  readonly openMs?: number | undefined;
  /** Mean pause between two orders of one simulated customer. */
  readonly pauseMs: number;
  /** Mean interval between kills, across all processes. */
  readonly killEveryMs: number;
}

export interface Result {
  readonly orders: number;
  readonly completed: number;
  readonly cancelled: number;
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

export class Scenario {
  readonly orders: Order[] = [];
  /** The ids of the orders whose saga the coordinator has started. */
  readonly started: string[] = [];
  /** Orders that are neither completed nor compensated. */
  unfinished = 0;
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
    const killing = this.#kill();
    const customers = Array.from({ length: CONCURRENT_CUSTOMERS }, () => this.#order(closing));
    const placing = Promise.all(customers).then(() => {
      this.#areAllPlaced = true;
    });
    try {
      await Promise.all([placing, this.#awaitCompletion()]);
    } finally {
      this.#isOver = true;
    }
    await killing;
    const books = await this.#shop.books();
    const count = (wanted: string): number =>
      books.orders.filter(({ status }) => status === wanted).length;
    return {
      orders: this.orders.length,
      completed: count('completed'),
      cancelled: count('cancelled'),
      deaths: this.#shop.deaths,
      helped: this.#helped,
      seconds: Math.round((performance.now() - beganAt) / 1_000),
      faults: audit(this.orders, books),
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
      const order = randomOrder(this.orders.length);
      this.orders.push(order);
      await inSpan('order', { root: true }, () => this.#shop.ask('coordinator', 'start', order));
      this.started.push(order.id);
      await sleep(2 * Math.random() * this.#plan.pauseMs);
    }
  }

  /**
   * Kills a process only if an order has ended since the last kill. Otherwise, on a busy machine,
   * processes could die before making progress and the scenario would never finish.
   */
  async #kill(): Promise<void> {
    let endedBefore = -1;
    while (!this.#isOver) {
      await sleep(2 * Math.random() * this.#plan.killEveryMs);
      const ended = this.orders.length - this.unfinished;
      if (this.#isOver || ended === endedBefore) continue;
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
      for (const id of parked) await this.#shop.ask('coordinator', 'retry', { id });
      this.#helped += parked.length;
      await sleep(300);
    }
  }
}
