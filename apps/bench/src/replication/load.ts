/** The workload of every contender: closed-loop clients that overwrite 10,000 keys. */
import { percentiles } from '../kv-store/load.ts';
import type { Servers } from '../kv-store/servers.ts';
import { KEYS, keyName } from '../kv-store/store.ts';

export const CLIENTS = 64;
const WARM_UP_MS = 2_500;
const DURATION_MS = 2_000;

export const KEY_BYTES: readonly Uint8Array[] = Array.from({ length: KEYS }, (_, i) =>
  new TextEncoder().encode(keyName(i)),
);

export interface Client {
  /** Writes the key with this index. */
  put(key: number): Promise<unknown>;
  close(): unknown;
}

export interface Subject {
  readonly servers: Pick<Servers, 'cpuUs' | 'check' | 'stop'>;
  connect(client: number): Client | Promise<Client>;
}

type Subjects = Readonly<Record<string, () => Promise<Subject>>>;

/** Measures the subjects of the selected rows, one after the other. */
export async function measure(subjects: Subjects): Promise<Record<string, number>> {
  const figures: Record<string, number> = {};
  const prefixes = (process.env.DS_BENCH_ROWS ?? '').split(',');
  for (const [name, start] of Object.entries(subjects)) {
    if (!prefixes.some((prefix) => name.startsWith(prefix))) continue;
    const { servers, connect } = await start();
    try {
      const clients: Client[] = [];
      for (let i = 0; i < CLIENTS; i += 1) clients.push(await connect(i));
      // The warm-up starts when every client has completed a write.
      await Promise.all(clients.map((client, i) => client.put(i)));
      await run(name, servers, clients, WARM_UP_MS);
      Object.assign(figures, await run(name, servers, clients, DURATION_MS));
      await Promise.all(clients.map((client) => client.close()));
    } finally {
      await servers.stop();
    }
  }
  return figures;
}

async function run(
  name: string,
  servers: Subject['servers'],
  clients: readonly Client[],
  durationMs: number,
): Promise<Record<string, number>> {
  const tookMs: number[] = [];
  const [serverUs, clientUs, startMs] = [servers.cpuUs(), process.cpuUsage(), performance.now()];
  let next = 0;
  await Promise.all(
    clients.map(async (client) => {
      for (let sentMs = performance.now(); sentMs - startMs < durationMs;) {
        await client.put(next++ % KEYS);
        const nowMs = performance.now();
        tookMs.push(nowMs - sentMs);
        sentMs = nowMs;
      }
    }),
  );
  const elapsedMs = performance.now() - startMs;
  const { user, system } = process.cpuUsage(clientUs);
  servers.check();
  return {
    [name]: (tookMs.length * 1_000) / elapsedMs,
    [`${name}: server CPU`]: (servers.cpuUs() - serverUs) / tookMs.length,
    [`${name}: client CPU`]: (user + system) / tookMs.length,
    [`${name}: p99`]: percentiles(tookMs).p99Ms,
  };
}
