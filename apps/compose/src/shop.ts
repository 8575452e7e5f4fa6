/** The calls that only a node offers. */
import type { HybridTimestamp } from '@ds/clock';
import type { NodeParts } from './node.ts';
import type { OrderResults } from './rules.ts';
import { codeOf, Storefront } from './storefront.ts';

export interface Note extends HybridTimestamp {
  readonly text: string;
}

export interface OrderRow extends Partial<OrderResults> {
  readonly id: string;
  readonly state: string;
}

const LISTED_ORDERS = 8;

export class Shop extends Storefront {
  readonly #node: NodeParts;

  constructor(node: NodeParts) {
    super(node);
    this.#node = node;
  }

  async leader(): Promise<string | undefined> {
    return this.#node.stock.status().leader;
  }

  retire(id: string): Promise<void> {
    return this.#node.ring.remove(id);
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

  /** This node runs the order. */
  override async placeOrder(id: string): Promise<void> {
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
}
