/**
 * CPU per request through the router, and on the same shard directly. The two alternate in short
 * slices within each round, so that drift in the machine's speed affects both.
 */
import { type Kv, openKv } from '@ds/kv';
import { openSharded } from '@ds/shard';
import { MemoryStore } from '@ds/storage/memory';
import type { Row, RunContext } from '../bench.ts';
import { KEYS, VALUE } from '../kv-store/store.ts';
import { costRow } from './load.ts';
import { fill, keyName, withShards } from './shards.ts';

const CLIENTS = 64;
const ROUNDS = 5;
const SLICES = 4;
const NAMES = Array.from({ length: KEYS }, (_, i) => keyName(i));
const REQUESTS = {
  put: (kv: Kv, key: string) => kv.put(key, VALUE),
  get: (kv: Kv, key: string) => kv.get(key),
};

export async function measureCpu({ folder, progress }: RunContext): Promise<Row[]> {
  progress('cost: CPU per request');
  const remote = await withShards(folder, 1, ([shard], servers) =>
    compare('durable remote shard', shard!, 120, () => servers.cpuUs()),
  );
  const shard = await openKv({ store: new MemoryStore() });
  const local = await compare('in-process memory shard', shard, 30);
  await shard.close();
  return [...remote, ...local];
}

async function compare(
  label: string,
  direct: Kv,
  sliceMs: number,
  serverUs?: () => number,
): Promise<Row[]> {
  const routed = await openSharded({
    name: 'bench',
    map: direct,
    shards: { a: direct },
    splitAt: NAMES.filter((_, i) => i > 0 && i % (KEYS / 16) === 0),
  });
  await fill(direct, KEYS, VALUE);
  const cpuUs = (): number => {
    const { user, system } = process.cpuUsage();
    return user + system + (serverUs?.() ?? 0);
  };
  const rows: Row[] = [];
  for (const [operation, request] of Object.entries(REQUESTS)) {
    const pairs: [number, number][] = [];
    // Round 0 warms up.
    for (let round = 0; round <= ROUNDS; round += 1) {
      const [ours, peer] = [routed, direct].map((kv) => ({ kv, us: 0, done: 0 }));
      for (let slice = 0; slice < SLICES; slice += 1) {
        for (const side of slice % 2 ? [ours!, peer!] : [peer!, ours!]) {
          const [startUs, endMs] = [cpuUs(), performance.now() + sliceMs];
          const client = async (): Promise<void> => {
            while (performance.now() < endMs) await request(side.kv, NAMES[side.done++ % KEYS]!);
          };
          await Promise.all(Array.from({ length: CLIENTS }, client));
          side.us += cpuUs() - startUs;
        }
      }
      if (round > 0) pairs.push([ours!.us / ours!.done, peer!.us / peer!.done]);
    }
    const name = `cost: CPU per ${operation}, ${label}`;
    // 10% more CPU is a ratio of 1 / 1.1.
    const target = serverUs ? 'ratio >= 0.909' : null;
    rows.push(costRow({ name, unit: 'us', peerName: 'no router' }, pairs, target));
  }
  await routed.close();
  return rows;
}
