/** The calls that a node offers. Arguments and results are JSON, so they can cross processes. */
import type { HybridTimestamp } from '@ds/clock';
import type { ShopNode } from './node.ts';
import type { OrderResults } from './rules.ts';

export interface Note extends HybridTimestamp {
  readonly text: string;
}

export interface OrderRow extends Partial<OrderResults> {
  readonly id: string;
  readonly state: string;
}

const LISTED_ORDERS = 8;

export class Shop {
  readonly #node: ShopNode;

  constructor(node: ShopNode) {
    this.#node = node;
  }

  async leader(): Promise<string | undefined> {
    return this.#node.stock.status().leader;
  }

  async ownerOf(key: string): Promise<string | undefined> {
    return this.#node.ring.view()?.ownerOf(key).node;
  }

  async ring(): Promise<{ epoch: number; nodes: string[] } | undefined> {
    const ring = this.#node.ring.view();
    return ring && { epoch: ring.epoch, nodes: ring.nodes.map(({ id }) => id).sort() };
  }

  retire(id: string): Promise<void> {
    return this.#node.ring.remove(id);
  }

  increment(counter: string): Promise<number> {
    return this.#node.stock.propose(['increment', counter]);
  }

  /** A linearizable read from this node's own LSM tree. */
  async read(counter: string): Promise<number> {
    return (await this.#node.stock.query(counter)) ?? 0;
  }

  readCached(counter: string): Promise<number> {
    return this.#node.cache.fetch(counter, () => this.read(counter));
  }

  /** Once this resolves, `readCached` returns no older value on any node. */
  async incrementCached(counter: string): Promise<number> {
    const value = await this.increment(counter);
    await this.#node.cache.delete(counter);
    return value;
  }

  async loads(): Promise<number> {
    return this.#node.cache.status().loads;
  }

  async admit(user: string): Promise<boolean> {
    return (await this.#node.limiter.decide(user)).allowed;
  }

  /** The note's timestamp exceeds those of all notes that this node has received. */
  async addNote(text: string): Promise<Note> {
    const { board, timestamps } = this.#node;
    for (const { wallMs, logical } of board.value.notes) timestamps.update({ wallMs, logical });
    const note = { text, ...timestamps.now() };
    board.change(({ notes }) => notes.push(note));
    return note;
  }

  async notes(): Promise<readonly Note[]> {
    return this.#node.board.value.notes;
  }

  async placeOrder(id: string): Promise<void> {
    await this.#node.sagas.start(this.#node.order, id, id);
  }

  async placeNextOrder(): Promise<void> {
    await this.placeOrder(`order-${await this.increment('orders')}`);
  }

  /** The last orders of `placeNextOrder`, newest first. */
  async latestOrders(): Promise<OrderRow[]> {
    const last = await this.read('orders');
    const rows: OrderRow[] = [];
    for (let number = last; number > Math.max(0, last - LISTED_ORDERS); number -= 1) {
      const id = `order-${number}`;
      try {
        const { state, ending, results } = await this.#node.sagas.describe(id);
        rows.push({ id, state: ending ?? state, ...(results as Partial<OrderResults>) });
      } catch (error) {
        // Its number was drawn, and its node has not started it yet, or died before it could.
        if (codeOf(error) !== 'SAGA_NOT_FOUND') throw error;
      }
    }
    return rows;
  }

  async awaitsPayment(id: string): Promise<boolean> {
    return (await this.#node.sagas.describe(id)).state === 'waiting';
  }

  pay(id: string, isAccepted: boolean): Promise<void> {
    return this.#node.sagas.signal(id, 'paid', isAccepted);
  }

  /** Waits for the order to end, and reads its history from this node's own B+tree. */
  async outcome(id: string): Promise<OrderResults | 'compensated'> {
    try {
      return (await this.#node.sagas.result(id)) as OrderResults;
    } catch (error) {
      if (codeOf(error) === 'SAGA_COMPENSATED') return 'compensated';
      throw error;
    }
  }
}

export function codeOf(error: unknown): string | undefined {
  return (error as { code?: string } | undefined)?.code;
}

/** Resolves with undefined if a call fails because a node that it needs does not answer. */
export async function unlessUnavailable<T>(call: Promise<T>): Promise<T | undefined> {
  try {
    return await call;
  } catch (error) {
    if (['RATELIMIT_UNAVAILABLE', 'CACHE_NOT_INVALIDATED'].includes(codeOf(error) ?? ''))
      return undefined;
    throw error;
  }
}
