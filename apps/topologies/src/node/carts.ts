/** The application, which is the same on every topology: a cart is a JSON array of item ids. */
import { type Ack, type Consistency, jsonKv, type Kv, update } from '@ds/kv';

export interface Levels {
  readonly consistency: Consistency;
  readonly ack: Ack;
}

export class Carts {
  readonly #kv: Kv<number[], string>;
  readonly #levels: Levels;

  constructor(kv: Kv, levels: Levels) {
    this.#kv = jsonKv<number[]>(kv);
    this.#levels = levels;
  }

  async read(
    cart: string,
    signal: AbortSignal,
    consistency: Consistency = this.#levels.consistency,
  ): Promise<number[]> {
    const entry = await this.#kv.get(cart, { consistency, signal });
    return entry ? merge(entry.siblings ?? [entry.value]) : [];
  }

  /** Resolves with whether it met a concurrent write: as siblings, or as a failed compare-and-set. */
  async add(cart: string, item: number, signal: AbortSignal): Promise<boolean> {
    if (this.#kv.guarantees.conflicts === 'last-wins') {
      // `update` rejects such a store, because this read-modify-write can lose updates.
      const items = merge([await this.read(cart, signal), [item]]);
      await this.#kv.put(cart, items, { ack: this.#levels.ack, signal });
      return false;
    }
    let attempts = 0;
    let hadSiblings = false;
    const change = (value: number[] | undefined, siblings: readonly number[][]): number[] => {
      attempts++;
      hadSiblings ||= siblings.length > 1;
      return merge([value ?? [], ...siblings, [item]]);
    };
    await update(this.#kv, cart, change, { ...this.#levels, signal });
    return hadSiblings || attempts > 1;
  }
}

/** The items of stored carts. */
export function itemsOf(values: readonly Uint8Array[]): number[] {
  return merge(values.map((value) => JSON.parse(Buffer.from(value).toString()) as number[]));
}

/** The union. Shoppers only add items; removals would need an observed-remove set. */
function merge(carts: readonly (readonly number[])[]): number[] {
  return [...new Set(carts.flat())].sort((a, b) => a - b);
}
