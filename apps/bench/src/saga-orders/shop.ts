/** One process of a deployment. It places orders and reports its counters when its parent asks. */
import { countQueries, ownCpuMs } from '../saga/costs.ts';

/** A `web` process lacks the order's code: it only starts, signals and awaits. */
export type Role = 'both' | 'web' | 'worker';

export interface Shop {
  /** Runs one order from its start to its result. */
  place(id: string): Promise<unknown>;
  /** For a library that polls for queued work and for results. */
  pollEvery?(intervalMs: number): Promise<void>;
}

export type OpenShop = (role: Role, url: string) => Promise<Shop>;

export type Command =
  | { readonly do: 'poll'; readonly intervalMs: number }
  | { readonly do: 'begin'; readonly inFlight: number }
  | { readonly do: 'end' | 'sample' };

/** The reply to every command. */
export interface Sample {
  readonly orders: number;
  readonly steps: number;
  readonly queries: number;
  readonly cpuMs: number;
  /** Of the orders that have ended since the last reply. */
  readonly latenciesMs: readonly number[];
}

export const CARDS = ['expired', 'good'] as const;
export const CONNECTIONS = 10;

let steps = 0;

/** An empty step that is counted. */
export function step<Result>(result: Result): () => Promise<Result> {
  return async () => {
    steps += 1;
    return result;
  };
}

export async function serve(open: OpenShop): Promise<void> {
  process.on('disconnect', () => process.exit());
  const [role, url] = process.argv.slice(2) as [Role, string];
  const queries = await countQueries();
  const shop = await open(role, url);

  const latenciesMs: number[] = [];
  let orders = 0;
  let isRunning = false;
  let callers: Promise<void>[] = [];
  async function placeOrders(): Promise<void> {
    while (isRunning) {
      const startMs = performance.now();
      const result = await shop.place(`order-${++orders}`);
      if (result !== 'sent') throw new Error(`the order has ended with ${result}`);
      latenciesMs.push(performance.now() - startMs);
    }
  }

  process.on('message', async (command: Command) => {
    if (command.do === 'poll') await shop.pollEvery?.(command.intervalMs);
    if (command.do === 'begin') {
      isRunning = true;
      callers = Array.from({ length: command.inFlight }, placeOrders);
    }
    if (command.do === 'end') {
      isRunning = false;
      await Promise.all(callers);
    }
    const counters = { orders, steps, queries: queries(), cpuMs: ownCpuMs() };
    process.send!({ ...counters, latenciesMs: latenciesMs.splice(0) } satisfies Sample);
  });
  process.send!('ready');
}
