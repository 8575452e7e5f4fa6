/** The calls that nodes and web processes both offer. Arguments and results are JSON, so they can cross processes. */
import type { OrderResults } from './rules.ts';
import type { WebParts } from './web.ts';

export class Storefront {
  readonly #parts: WebParts;

  constructor(parts: WebParts) {
    this.#parts = parts;
  }

  async ownerOf(key: string): Promise<string | undefined> {
    return this.#parts.ring.view()?.ownerOf(key).node;
  }

  async ring(): Promise<{ epoch: number; nodes: string[] } | undefined> {
    const ring = this.#parts.ring.view();
    return ring && { epoch: ring.epoch, nodes: ring.nodes.map(({ id }) => id).sort() };
  }

  increment(counter: string): Promise<number> {
    return this.#parts.stock.propose(['increment', counter]);
  }

  /** A linearizable read. A node reads its own LSM tree. */
  async read(counter: string): Promise<number> {
    return (await this.#parts.stock.query(counter)) ?? 0;
  }

  /** Resolves with the values that a watch of `counter` has seen, when it reaches `last`. */
  async watchUntil(counter: string, last: number): Promise<number[]> {
    const seen: number[] = [];
    for await (const value of this.#parts.stock.watch(counter)) {
      seen.push(value ?? 0);
      if ((value ?? 0) >= last) break;
    }
    return seen;
  }

  readCached(counter: string): Promise<number> {
    return this.#parts.cache.fetch(counter, () => this.read(counter));
  }

  /** Once this resolves, `readCached` returns no older value in any process. */
  async incrementCached(counter: string): Promise<number> {
    const value = await this.increment(counter);
    await this.#parts.cache.delete(counter);
    return value;
  }

  async loads(): Promise<number> {
    return this.#parts.cache.status().loads;
  }

  async admit(user: string): Promise<boolean> {
    return (await this.#parts.limiter.decide(user)).allowed;
  }

  /** Any node that is alive runs the order. */
  async placeOrder(id: string): Promise<void> {
    await this.#parts.sagas.startByName('order', id, id);
  }

  async awaitsPayment(id: string): Promise<boolean> {
    return (await this.#parts.sagas.describe(id)).state === 'waiting';
  }

  pay(id: string, isAccepted: boolean): Promise<void> {
    return this.#parts.sagas.signal(id, 'paid', isAccepted);
  }

  /** Waits for the order to end. A node reads its history from its own B+tree. */
  async outcome(id: string): Promise<OrderResults | 'compensated'> {
    try {
      return (await this.#parts.sagas.result(id)) as OrderResults;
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
    const isUnavailable = ['RATELIMIT_UNAVAILABLE', 'CACHE_NOT_INVALIDATED'].includes(
      codeOf(error) ?? '',
    );
    if (isUnavailable) return undefined;
    throw error;
  }
}
