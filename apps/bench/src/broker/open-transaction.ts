/**
 * `--open-transaction`: the rate of a queue while a transaction that has added a job stays open.
 * The load alternates with a second server without one, since the transaction affects its whole server.
 */
import { openPostgresBroker } from '@ds/broker/postgres';
import type { RunContext } from '../bench.ts';
import { openPool } from './scaling-pool.ts';
import { withServer } from './server.ts';

const OPEN_MS = 60_000;
const SLICE_MS = 1_000;
const IN_FLIGHT = 64;

async function openLoad(host: string) {
  const pool = await openPool(host);
  const broker = await openPostgresBroker({ pool });
  const queue = await broker.queue<number>('bench');
  const waiting = new Map<number, () => void>();
  let added = 0;
  queue.work(({ data }) => waiting.get(data)?.(), { concurrency: IN_FLIGHT });
  /** Each loop adds a job and waits for its handler. Returns the jobs per second. */
  const slice = async (): Promise<number> => {
    const [startMs, before] = [performance.now(), added];
    const loop = async (): Promise<void> => {
      while (performance.now() < startMs + SLICE_MS) {
        const data = added++;
        await Promise.all([new Promise<void>((run) => waiting.set(data, run)), queue.add(data)]);
        waiting.delete(data);
      }
    };
    await Promise.all(Array.from({ length: IN_FLIGHT }, loop));
    return (added - before) / ((performance.now() - startMs) / 1_000);
  };
  return { pool, queue, slice, close: () => broker.close().then(() => pool.end()) };
}

const mean = (rates: readonly number[]): number => rates.reduce((a, b) => a + b) / rates.length;

async function measure(heldHost: string, controlHost: string): Promise<object> {
  const [held, control] = [await openLoad(heldHost), await openLoad(controlHost)];
  for (const load of [held, control]) await load.slice();
  const transaction = await held.pool.connect();
  await transaction.query('BEGIN');
  await held.queue.add(-1, { transaction });
  const rates = { held: [] as number[], control: [] as number[] };
  for (const endMs = performance.now() + OPEN_MS; performance.now() < endMs;) {
    rates.held.push(await held.slice());
    rates.control.push(await control.slice());
  }
  await transaction.query('COMMIT');
  transaction.release();
  await Promise.all([held.close(), control.close()]);
  const ratioOf = (from: number, to?: number): number =>
    mean(rates.held.slice(from, to)) / mean(rates.control.slice(from, to));
  return {
    heldJobsPerSecond: mean(rates.held),
    controlJobsPerSecond: mean(rates.control),
    ratio: ratioOf(0),
    firstTenSeconds: ratioOf(0, 5),
    lastTenSeconds: ratioOf(-5),
    met: ratioOf(0) >= 0.9,
  };
}

export function openTransaction({ progress }: RunContext): Promise<object> {
  progress('holding a transaction open for a minute');
  return withServer((held) => withServer((control) => measure(held, control)));
}
