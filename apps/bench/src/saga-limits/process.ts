/** One process of the deployment. It enqueues jobs and reports its counters when its parent asks. */
import { setTimeout as sleep } from 'node:timers/promises';
import { countQueries } from '../saga/costs.ts';

export interface Queue {
  enqueue(id: string, tenant: string): Promise<unknown>;
}

/** A `web` process lacks the job's code. */
export type OpenQueue = (role: 'web' | 'worker', url: string, order: Order) => Promise<Queue>;

/**
 * By `priority`, all tenants share one queue of `SHARED_LIMIT` places, and `PAID` goes first. In `turns`, they
 * share `CALLS_PER_SECOND`.
 */
export type Order = 'start' | 'priority' | 'turns';

export interface Call {
  readonly tenant: string;
  readonly atMs: number;
}

export type Command =
  | { readonly do: 'enqueue'; readonly count: number; readonly tenants: readonly string[] }
  | { readonly do: 'sample' | 'collect' };

/** The reply to every command. */
export interface Sample {
  readonly steps: number;
  readonly queries: number;
  readonly heapBytes: number;
  /** Empty unless the order is `turns`. */
  readonly calls: readonly Call[];
}

export const LIMIT = 2;
export const SHARED_LIMIT = 6;
export const CALLS_PER_SECOND = 80;
export const PAID = 'acme';
/** The jobs of this tenant wait for a signal that never comes. */
export const BLOCKED = 'blocked';

let steps = 0;
let stepMs = 0;
const calls: Call[] = [];

/** The job's only step. */
export async function work(): Promise<void> {
  if (stepMs > 0) await sleep(stepMs);
  steps += 1;
}

/** The only step under the order `turns`. */
export async function call(tenant: string): Promise<void> {
  calls.push({ tenant, atMs: Date.now() });
}

export async function serve(open: OpenQueue): Promise<void> {
  process.on('disconnect', () => process.exit());
  const [role, url, duration, order] = process.argv.slice(2) as [
    'web' | 'worker',
    string,
    string,
    Order,
  ];
  stepMs = Number(duration);
  const queries = await countQueries();
  const queue = await open(role, url, order);

  let jobs = 0;
  process.on('message', async (command: Command) => {
    if (command.do === 'enqueue') {
      const { count: length, tenants } = command;
      const enqueue = (): Promise<unknown> =>
        queue.enqueue(`job-${++jobs}`, tenants[jobs % tenants.length]!);
      await Promise.all(Array.from({ length }, enqueue));
    }
    if (command.do === 'collect') globalThis.gc!();
    const heapBytes = process.memoryUsage().heapUsed;
    process.send!({ steps, queries: queries(), heapBytes, calls } satisfies Sample);
  });
  process.send!('ready');
}
