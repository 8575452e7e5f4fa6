/**
 * Contended orders across three Raft groups of three members each. The members run in this process,
 * each with its own directory and syncs, and exchange messages in memory.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { createRaftGroups } from '@ds/raft/kv';
import { openSharded } from '@ds/shard';
import { nodeFileSystem } from '@ds/storage/node';
import { openLsmStore } from '@ds/storage-lsm';
import { MemoryNetwork } from '@ds/transport/memory';
import { type DistributedTransactions, openTransactions } from '@ds/txn';
import { ORDER_CLIENTS, orderFigures } from './names.ts';
import { FOLDER, PRODUCTS, SECONDS } from './workload.ts';

type Database = DistributedTransactions<'json'>;

const MEMBERS = ['m1', 'm2', 'm3'];
const WARM_UP_MS = 1000;
const STOCK = Array.from({ length: PRODUCTS }, (_, product) => `stock/${product}`);

export async function measureOrders(): Promise<Record<string, number>> {
  const folder = mkdtempSync(join(FOLDER, 'orders-'));
  const network = new MemoryNetwork();
  const hosts = MEMBERS.map((member) =>
    createRaftGroups({
      clusterId: 'orders',
      bootstrap: true,
      transport: network.join(member),
      openStore: openLsmStore,
      fileSystem: nodeFileSystem(),
      directory: join(folder, member),
    }),
  );
  const open = async (group: string) =>
    (await Promise.all(hosts.map((host) => host.open(group, { members: MEMBERS }))))[0]!.kv;
  const [a, b, c] = await Promise.all([open('a'), open('b'), open('c')]);
  const kv = await openSharded({ name: 'shop', map: a, shards: { a, b, c }, by: 'hash' });
  // On a busy machine, the queue of 128 clients can outlast the default timeout.
  const db = await openTransactions({ kv, encoding: 'json', timeoutMs: 120_000 });
  await db.run((tx) => Promise.all(STOCK.map((key) => tx.put(key, 0))));

  let placed = 0;
  async function rateOf(clients: number, durationMs: number): Promise<number> {
    const endMs = performance.now() + durationMs;
    let inTime = 0;
    const client = async (): Promise<void> => {
      while (performance.now() < endMs) {
        await order(db, placed++);
        if (performance.now() <= endMs) inTime += 1;
      }
    };
    await Promise.all(Array.from({ length: clients }, client));
    return (inTime * 1000) / durationMs;
  }

  const rates: number[] = [];
  for (const clients of ORDER_CLIENTS) {
    await rateOf(clients, WARM_UP_MS);
    rates.push(await rateOf(clients, SECONDS * 1000));
  }
  const stock = await db.run((tx) => Promise.all(STOCK.map((key) => tx.get(key))));
  const sold = -stock.reduce((sum, each) => sum + each, 0);
  if (sold !== 2 * placed) throw new Error(`${placed} orders have taken ${sold} items from stock`);
  await db.close();
  await kv.close();
  await Promise.all(hosts.map((host) => host.close()));
  rmSync(folder, { recursive: true });
  return orderFigures(rates);
}

/** Takes two different products from stock, in key order, and records the order. */
function order(db: Database, id: number): Promise<void> {
  const first = Math.floor(Math.random() * PRODUCTS);
  const second = (first + 1 + Math.floor(Math.random() * (PRODUCTS - 1))) % PRODUCTS;
  const products = [Math.min(first, second), Math.max(first, second)];
  return db.run(async (tx) => {
    for (const product of products)
      await tx.put(STOCK[product]!, (await tx.get(STOCK[product]!)) - 1);
    await tx.put(`order/${id}`, products);
  });
}
