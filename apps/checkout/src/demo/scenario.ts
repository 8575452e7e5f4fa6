/** Orders come, processes die, and in the end every book has to be right. */
import { setTimeout as sleep } from 'node:timers/promises';
import { audit } from '../audit.ts';
import type { Order } from '../checkout.ts';
import { randomOrder } from './customers.ts';
import { NAMES, type Shop } from './shop.ts';

export interface Plan {
  /** How many orders come at most. */
  readonly orders: number;
  /** Between one order and the next of the same customer. */
  readonly pauseMs: number;
  /** On average; whichever process it is. */
  readonly killEveryMs: number;
}

export interface Result {
  readonly orders: number;
  readonly completed: number;
  readonly cancelled: number;
  readonly deaths: number;
  /** How often an operator had to help. */
  readonly helped: number;
  readonly seconds: number;
  /** What the audit found: nothing, if all went well. */
  readonly faults: readonly string[];
}

const CONCURRENT_CUSTOMERS = 16;

export class Scenario {
  readonly orders: Order[] = [];
  /** Orders that have neither been completed nor undone. */
  unfinished = 0;
  readonly #shop: Shop;
  readonly #plan: Plan;
  #helped = 0;
  /** Undefined while orders come. */
  #areAllPlaced = false;
  #isOver = false;

  constructor(shop: Shop, plan: Plan) {
    this.#shop = shop;
    this.#plan = plan;
  }

  /** @param closing takes no more orders, and sees those through that have come */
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
    while (this.orders.length < this.#plan.orders && !closing.aborted) {
      const order = randomOrder(this.orders.length);
      this.orders.push(order);
      await this.#shop.ask('coordinator', 'start', order);
      await sleep(2 * Math.random() * this.#plan.pauseMs);
    }
  }

  /**
   * Between two deaths some order ends. On a busy machine processes would else die before they have
   * done anything, and the rehearsal would never be over.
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

  /** Until every order has ended. */
  async #awaitCompletion(): Promise<void> {
    for (;;) {
      const isLast = this.#areAllPlaced;
      const answer = await this.#shop.ask('coordinator', 'unfinished');
      const { running, parked } = answer as { running: number; parked: string[] };
      this.unfinished = running + parked.length;
      if (isLast && this.unfinished === 0) return;
      // What could not be reached for long waits for an operator, who has it tried again.
      for (const id of parked) await this.#shop.ask('coordinator', 'retry', { id });
      this.#helped += parked.length;
      await sleep(300);
    }
  }
}
