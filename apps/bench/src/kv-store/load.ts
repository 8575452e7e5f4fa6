/**
 * The shared workload: closed-loop clients connected to the leader, where both stores are cheapest.
 */
import { Connection } from './connection.ts';
import { type Interface, keyName, type Store } from './store.ts';

export const CLIENTS = [1, 64, 256] as const;

export interface LoadResult {
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** CPU time per request, summed over the three servers. */
  readonly serverCpuUs: number;
  /** CPU time per request in the client. */
  readonly clientCpuUs: number;
}

export interface Load {
  readonly store: Store;
  readonly via: Interface;
  readonly clients: number;
  readonly request: (key: string) => Buffer;
}

export async function run(
  { store, via, clients, request }: Load,
  durationMs: number,
): Promise<LoadResult> {
  const leader = await untilLed(store);
  const connections = await Promise.all(
    Array.from({ length: clients }, () => Connection.open(via.ports[leader]!, via.protocol())),
  );
  const tookMs: number[] = [];
  const serverUs = store.servers.cpuUs();
  const clientUs = process.cpuUsage();
  const startMs = performance.now();
  let next = 0;
  await Promise.all(
    connections.map(async (connection) => {
      let sentMs = performance.now();
      while (sentMs - startMs < durationMs) {
        await connection.ask(request(keyName(next++)));
        const nowMs = performance.now();
        tookMs.push(nowMs - sentMs);
        sentMs = nowMs;
      }
    }),
  );
  const elapsedMs = performance.now() - startMs;
  const { user, system } = process.cpuUsage(clientUs);
  const done = tookMs.length;
  const result = {
    perSecond: (done * 1_000) / elapsedMs,
    serverCpuUs: (store.servers.cpuUs() - serverUs) / done,
    clientCpuUs: (user + system) / done,
    ...percentiles(tookMs),
  };
  for (const connection of connections) connection.close();
  store.servers.check();
  return result;
}

/** Waits for a leader and returns its index. */
export async function untilLed(store: Store): Promise<number> {
  for (;;) {
    const leader = await store.leader();
    if (leader !== undefined) return leader;
    store.servers.check();
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}

/** By nearest rank. */
export function percentiles(values: readonly number[]): { p50Ms: number; p99Ms: number } {
  const sorted = Float64Array.from(values).sort();
  const at = (rank: number): number => sorted[Math.max(0, Math.ceil(rank * sorted.length) - 1)]!;
  return { p50Ms: at(0.5), p99Ms: at(0.99) };
}
