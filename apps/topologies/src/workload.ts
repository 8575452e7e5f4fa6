/**
 * Shoppers who read and edit a few shared carts through every node.
 *
 * The load is open-loop: requests start on a timer, whether or not earlier ones have finished, so
 * an unavailable node is asked as often as a healthy one.
 */
import { type Operation, REQUEST_TIMEOUT_MS } from './history.ts';
import type { Supervisor } from './supervisor.ts';

const CARTS = 12;
/** Shoppers move on to new carts after this many requests, which bounds the size of a cart. */
const REQUESTS_PER_GENERATION = 4_000;

export class Workload {
  /** Finished requests, in order of completion. */
  readonly operations: Operation[] = [];
  readonly #supervisor: Supervisor;
  readonly #inFlight = new Set<Promise<void>>();
  readonly #random = parkMiller();
  #timer: NodeJS.Timeout | undefined;
  #requests = 0;

  constructor(supervisor: Supervisor) {
    this.#supervisor = supervisor;
  }

  /** The carts that are being edited. */
  get carts(): string[] {
    const first = CARTS * Math.floor(this.#requests / REQUESTS_PER_GENERATION);
    return Array.from({ length: CARTS }, (_, index) => `cart/${first + index}`);
  }

  /** @param rate requests per second to each node */
  start(rate: number): void {
    let tick = 0;
    this.#timer = setInterval(() => {
      tick++;
      for (const [index, node] of this.#supervisor.members.entries()) {
        const isWrite = (tick + index) % 2 === 0;
        const request = this.#request(node, isWrite).finally(() => this.#inFlight.delete(request));
        this.#inFlight.add(request);
      }
    }, 1_000 / rate);
  }

  /** Resolves when the requests in flight have finished. */
  async stop(): Promise<void> {
    clearInterval(this.#timer);
    await Promise.all(this.#inFlight);
  }

  async #request(node: string, isWrite: boolean): Promise<void> {
    const child = this.#supervisor.nodes.get(node)!;
    const cart = this.carts[Math.floor(this.#random() * CARTS)]!;
    const item = ++this.#requests;
    const startMs = performance.now();
    // A failure is a result: it is recorded as `ok: false`.
    const finish = (ok: boolean) => ({ node, cart, startMs, endMs: performance.now(), ok });
    if (isWrite) {
      const met = await child.call('add', cart, item, REQUEST_TIMEOUT_MS).catch(() => undefined);
      const metConflict = met ?? false;
      this.operations.push({ type: 'add', ...finish(met !== undefined), item, metConflict });
    } else {
      const items = await child
        .call('read', cart, 'app', REQUEST_TIMEOUT_MS)
        .catch(() => undefined);
      this.operations.push({ type: 'read', ...finish(items !== undefined), items: items ?? [] });
    }
  }
}

/** The Park-Miller generator, so that every run gets the same sequence of requests. */
export function parkMiller(): () => number {
  let state = 1;
  return () => {
    state = (state * 48_271) % 2_147_483_647;
    return state / 2_147_483_647;
  };
}
